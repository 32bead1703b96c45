// Reads Linux's table of mounts, to tell on which file system a path really lies.
//
// A systemd service sees the machine's mounts through copies of its own, which follow the
// originals. ReadWritePaths= adds a further mount on the backup folder, and that keeps the copy of
// the backup disk alive when the operator unmounts the disk. The service then goes on writing to a
// disk that is about to be unplugged, and never sees its replacement. The table has two signs
// of this. The copy no longer has an original, which the table calls its master. And the kernel
// slips the replacement under the copy, so that an older mount lies on a newer one.

import { readFile, realpath, stat } from 'node:fs/promises'

export interface Mount {
  readonly id: string
  readonly parentId: string
  /** The device's major and minor number. All subvolumes of a btrfs have the same. */
  readonly device: string
  readonly mountPoint: string
  readonly hasMaster: boolean
  readonly type: string
  readonly source: string
}

/** Parses the format of /proc/self/mountinfo, which proc(5) describes. */
export function parseMountTable(text: string): Mount[] {
  return text.split('\n').flatMap((line) => {
    const fields = line.split(' ')
    const [id = '', parentId = '', device = '', , mountPoint = ''] = fields
    const separator = fields.indexOf('-', 6)
    if (separator < 0) return []
    const hasMaster = fields.slice(6, separator).some((tag) => tag.startsWith('master:'))
    const [type = '', source = ''] = fields.slice(separator + 1)
    return { id, parentId, device, mountPoint: decodeOctals(mountPoint), hasMaster, type, source }
  })
}

const decodeOctals = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)))

/** Lists the mounts through which a path without links leads. The last one holds its files. */
export function traceMounts(table: readonly Mount[], path: string): Mount[] {
  const ids = new Set(table.map(({ id }) => id))
  // Of two mounts in one parent, the one that is nearer to the root hides the other.
  const above = table
    .filter(({ mountPoint }) => mountPoint === '/' || `${path}/`.startsWith(`${mountPoint}/`))
    .toSorted((a, b) => a.mountPoint.length - b.mountPoint.length)
  const trace: Mount[] = []
  let next = above.find(({ id, parentId }) => id === parentId || !ids.has(parentId))
  while (next !== undefined) {
    const { id } = next
    trace.push(next)
    next = above.find((one) => one.parentId === id && !trace.includes(one))
  }
  return trace
}

interface Sighting {
  /** The number of the first table that had the mount. */
  readonly firstLook: number
  /** A mount that never had a master, as in a container, has not lost one. */
  readonly hadMaster: boolean
}

const keyOf = ({ id, device, mountPoint }: Mount): string => `${id} ${device} ${mountPoint}`

/** Notices the mounts that this process still has, although the machine has unmounted them. */
export class LostMounts {
  #lookCount = 0
  #sightings = new Map<string, Sighting>()

  /** Returns true if the machine now has another file system at the path than this process. */
  isOnLostMount(table: readonly Mount[], path: string): boolean {
    this.#remember(table)
    const trace = traceMounts(table, path)
    const own = trace.at(-1)
    const ofMachine =
      trace.find((mount, at) => this.#isNewer(mount, trace[at + 1] ?? mount)) ??
      trace.findLast((mount) => mount.hasMaster || !this.#sightingOf(mount).hadMaster)
    if (own === undefined || ofMachine === undefined) return false
    // An automounter unmounts an idle share, and mounts the same one again when it is needed.
    return ofMachine.type !== 'autofs' && !isSameFileSystem(own, ofMachine)
  }

  #remember(table: readonly Mount[]): void {
    this.#lookCount += 1
    const entries = table.map((mount): [string, Sighting] => {
      const { firstLook, hadMaster } = this.#sightingOf(mount)
      return [keyOf(mount), { firstLook, hadMaster: hadMaster || mount.hasMaster }]
    })
    this.#sightings = new Map(entries)
  }

  #sightingOf(mount: Mount): Sighting {
    return this.#sightings.get(keyOf(mount)) ?? { firstLook: this.#lookCount, hadMaster: false }
  }

  #isNewer(mount: Mount, other: Mount): boolean {
    return this.#sightingOf(mount).firstLook > this.#sightingOf(other).firstLook
  }
}

/** A network share may get a new device number each time that it is mounted. */
function isSameFileSystem(a: Mount, b: Mount): boolean {
  return a.device === b.device || (a.source === b.source && /^\/\/|:/.test(a.source))
}

/** The table is empty on a system without /proc. */
async function readMountTable(): Promise<Mount[]> {
  return parseMountTable(await readFile('/proc/self/mountinfo', 'utf8').catch(() => ''))
}

const lostMounts = new LostMounts()

/** It notices only the losses that happen after the first call in this process. */
export async function isOnLostMount(path: string): Promise<boolean> {
  return lostMounts.isOnLostMount(await readMountTable(), await realpath(path))
}

/** Returns false if either path cannot be reached. */
export async function areOnOneFileSystem(a: string, b: string): Promise<boolean> {
  const table = await readMountTable()
  const findDevice = async (path: string): Promise<string | number> =>
    traceMounts(table, await realpath(path)).at(-1)?.device ?? (await stat(path)).dev
  try {
    return (await findDevice(a)) === (await findDevice(b))
  } catch {
    return false
  }
}
