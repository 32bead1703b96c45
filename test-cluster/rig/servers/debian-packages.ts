// Downloads Debian packages for tests and unpacks them into the tool cache, without installing
// them. This needs no root access and touches no system service. The result does not depend on
// which other packages the machine has, now or later.

import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { promisify } from 'node:util'
import { findInstalled, type VersionRequirement } from './installed.ts'
import { MissingTool } from './missing-tool.ts'
import { fetchIntoCache, cacheFolder, withFolderLock } from './tool-cache.ts'

const run = promisify(execFile)

export interface Program {
  readonly path: string
  /** The environment variables that the program needs. */
  readonly env: Readonly<Record<string, string>>
}

export interface Unpacked {
  /** The folder that takes the place of `/` for the packages. */
  readonly root: string
  /** The folders in `root` that hold this architecture's libraries. */
  readonly libraries: readonly string[]
  /** The environment variables that the unpacked programs need. */
  readonly env: Readonly<Record<string, string>>
}

const aptTimeoutMs = 300_000
/** Older package lists may name versions that the mirror has dropped. */
const listsAgeMsMax = 3_600_000
/** The C library is never unpacked, because only the machine's own copy matches its loader. */
const cLibrary = 'libc6'

/** Returns a suitable installed program, or else Debian's. Rejects with {@link MissingTool}. */
export async function debianProgram(
  name: string,
  options: VersionRequirement & { readonly package?: string } = {},
): Promise<Program> {
  const own = findInstalled(name, options)
  if (own !== undefined) return { path: own, env: {} }
  const packageName = options.package ?? name
  const { root, env } = await debianPackages([packageName]).catch((error: unknown) => {
    throw error instanceof MissingTool ? new MissingTool(name, error.why) : error
  })
  const places = ['usr/bin', 'usr/sbin', 'bin', 'sbin'].map((folder) => join(root, folder, name))
  const path = places.find((place) => fs.existsSync(place))
  if (path === undefined) throw new Error(`the package ${packageName} has no program ${name}`)
  return { path, env }
}

/** Unpacks the packages and their dependencies. A {@link MissingTool} names the first package. */
export async function debianPackages(names: readonly string[]): Promise<Unpacked> {
  const [tool = ''] = names
  const root = await fetchIntoCache({
    tool,
    key: [release(), process.arch, ...names],
    fetch: (folder) => unpack(names, folder),
    checkFetcher: () => {
      if (findInstalled('apt-get') !== undefined) return
      throw new MissingTool(tool, 'not on PATH, and apt-get is missing')
    },
  })
  const libraries = fs.globSync('{usr/,}lib/*-linux-*', { cwd: root }).map((at) => join(root, at))
  return { root, libraries, env: { LD_LIBRARY_PATH: [...libraries, `${root}/usr/lib`].join(':') } }
}

function release(): string {
  const file = '/etc/os-release'
  const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : ''
  return text.match(/^(ID|VERSION_CODENAME)=.*/gm)?.join() ?? ''
}

async function unpack(names: readonly string[], root: string): Promise<void> {
  const archives = join(root, 'archives')
  fs.mkdirSync(archives, { recursive: true })
  let plan = ''
  await withFolderLock(aptFolder(), async () => {
    plan = await planDownloads(names)
  })
  const needed = [...plan.matchAll(/^'\S+' ([^_\s]+)_/gm)].map(([, name = '']) => name)
  await apt(['download', ...needed.filter((name) => name !== cLibrary)], archives)
  for (const file of fs.readdirSync(archives)) {
    await run('dpkg-deb', ['-x', join(archives, file), root])
  }
  fs.rmSync(archives, { recursive: true })
  fixSymlinks(root)
}

/** Returns a line for each package that a machine with only essential packages would download. */
async function planDownloads(names: readonly string[]): Promise<string> {
  const stamp = join(aptFolder(), 'updated')
  const updatedMs = fs.statSync(stamp, { throwIfNoEntry: false })?.mtimeMs ?? 0
  const isStale = Date.now() - updatedMs > listsAgeMsMax
  if (isStale) {
    for (const name of ['lists', 'archives']) {
      fs.mkdirSync(join(aptFolder(), name, 'partial'), { recursive: true })
    }
    fs.writeFileSync(join(aptFolder(), 'status'), await essentialPackages())
    await apt(['update'], aptFolder())
  }
  const plan = await apt(['install', '--print-uris', '--no-install-recommends', ...names], '/')
  // Mark the lists as fresh only now, because `update` succeeds even if it reached no mirror.
  if (isStale) fs.writeFileSync(stamp, '')
  return plan
}

/** Lists the essential packages, which every machine has, in the format of dpkg's status file. */
async function essentialPackages(): Promise<string> {
  const fields = ['Package', 'Essential', 'Status', 'Version', 'Architecture', 'Multi-Arch']
  const format = `${fields.map((field) => `${field}: \${${field}}\n`).join('')}\n`
  const { stdout } = await run('dpkg-query', ['-W', '-f', format], { maxBuffer: 16 << 20 })
  const stanzas = stdout.split('\n\n').filter((stanza) => stanza.includes('Essential: yes'))
  return `${stanzas.join('\n\n')}\n`
}

/** We keep our own package lists. The system's may be stale, and only root can update them. */
function aptFolder(): string {
  return join(cacheFolder(), 'apt')
}

async function apt(args: readonly string[], cwd: string): Promise<string> {
  const settings = [
    `Dir::State::lists=${join(aptFolder(), 'lists')}`,
    `Dir::State::status=${join(aptFolder(), 'status')}`,
    `Dir::Cache=${aptFolder()}`,
    // Container images turn this index off, and each call then parses the lists again.
    'Dir::Cache::pkgcache=pkgcache.bin',
    'Debug::NoLocking=1',
    'Acquire::Retries=3',
    'Acquire::Languages=none',
    ...(process.getuid?.() === 0 ? ['APT::Sandbox::User=root'] : []),
  ].flatMap((setting) => ['-o', setting])
  const env = { ...process.env, LC_ALL: 'C' }
  const options = { cwd, env, timeout: aptTimeoutMs, maxBuffer: 16 << 20 }
  return (await run('apt-get', ['-qq', ...settings, ...args], options)).stdout
}

/** Redirects symlinks, which assume installation at `/`, to the unpacked files where they exist. */
function fixSymlinks(root: string, folder = root): void {
  // The `recursive` option would follow links out of the root, so recurse by hand.
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const link = join(folder, entry.name)
    if (entry.isDirectory()) fixSymlinks(root, link)
    if (!entry.isSymbolicLink()) continue
    const target = resolve('/', relative(root, folder), fs.readlinkSync(link))
    const isUnpacked = fs.lstatSync(join(root, target), { throwIfNoEntry: false }) !== undefined
    fs.unlinkSync(link)
    fs.symlinkSync(isUnpacked ? relative(folder, join(root, target)) || '.' : target, link)
  }
}
