// Says why a node cannot use a backup directory. Under systemd the reason is often invisible from
// the operator's shell, where the same path works.
//   BACKUP-30. A node writes no backup to a file system that its machine has unmounted, and takes
//       no backup for deleted while the whole location is out of reach.

import { access, constants, stat } from 'node:fs/promises'
import type { LocationFault } from './backup-store.ts'
import { isOnLostMount } from './mount-table.ts'

/** The options of the unit that hide directories from the service, whatever ReadWritePaths says. */
const hidingOptions = [
  { option: 'ProtectHome', paths: /^\/(home|root|run\/user)(\/|$)/ },
  { option: 'PrivateTmp', paths: /^\/(var\/)?tmp(\/|$)/ },
] as const

/** Returns the option of the systemd unit that hides this path, if one does. */
export function findHidingOption(path: string): string | undefined {
  return hidingOptions.find(({ paths }) => paths.test(path))?.option
}

/** systemd sets this variable for every service. */
const isService = (): boolean => process.env['INVOCATION_ID'] !== undefined

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error)

export async function findDirectoryFault(path: string): Promise<LocationFault | undefined> {
  const absence = await explainAbsence(path)
  if (absence !== undefined) return { kind: 'absent', message: absence }
  const code = await access(path, constants.W_OK | constants.X_OK).then(() => '', codeOf)
  if (code === '') return undefined
  const sandbox =
    ', or its disk is not mounted; a service can write only to a directory of ReadWritePaths= ' +
    'that was there at its start, so check the mount, and restart the service'
  const message =
    code === 'EROFS'
      ? `${path} is read-only for this node${isService() ? sandbox : '; check its mount'}`
      : `the node's user can not write to ${path} (${code}); check its mount and its owner`
  return { kind: 'readOnly', message }
}

/** Returns why the node does not have the machine's directory of this name, or undefined. */
export async function explainAbsence(path: string): Promise<string | undefined> {
  try {
    if (!(await stat(path)).isDirectory()) return describeMissing(path)
    if (!(await isOnLostMount(path))) return undefined
    return (
      `the disk of ${path} was unmounted or replaced, but this node still holds the old one; ` +
      'mount the right disk, and restart the service'
    )
  } catch (error) {
    const code = codeOf(error)
    const option = isService() ? findHidingOption(path) : undefined
    const hint = option
      ? `; if it exists, the unit's ${option}= hides it, so choose another place`
      : ''
    if (code === 'ENOENT' || code === 'ENOTDIR') return `${describeMissing(path)}${hint}`
    // The service keeps a mount that has gone stale, even after the machine has replaced it.
    const restart = isService() && code !== 'EACCES' ? ', and then restart the service' : ''
    const remedy = (code === 'EACCES' && hint) || `; check its mount and its parents${restart}`
    return `this node can not reach ${path} (${code})${remedy}`
  }
}

const describeMissing = (path: string): string =>
  `${path} is not a directory on this node; create or mount it first`
