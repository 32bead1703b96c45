// Adds missing platform packages to package-lock.json. A package with binaries lists one optional
// dependency per platform. npm omits those that the configured registry lacks, and `npm ci` then
// refuses the lock file.
//
// After every change of dependencies, run `npm install` and then `node scripts/lock-file.ts`.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root, type StepResult } from './steps.ts'

export interface LockEntry {
  readonly version: string
  readonly integrity?: string
  readonly dev?: boolean
  readonly optional?: boolean
  readonly os?: readonly string[]
  readonly cpu?: readonly string[]
  readonly libc?: readonly string[]
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

interface LockFile {
  readonly packages: Readonly<Record<string, LockEntry>>
}

/** Returns entries for the optional dependencies that the lock file lacks, keyed by their path. */
export function findMissingEntries(lock: LockFile): Record<string, LockEntry> {
  const missing: Record<string, LockEntry> = {}
  for (const [path, entry] of Object.entries(lock.packages)) {
    for (const [name, version] of Object.entries(entry.optionalDependencies ?? {})) {
      const own = `${path}/node_modules/${name}`
      const hoisted = `node_modules/${name}`
      if (lock.packages[own] !== undefined || lock.packages[hoisted] !== undefined) continue
      const dev = entry.dev === true ? { dev: true } : {}
      missing[hoisted] = { version, ...parsePlatform(name), ...dev, optional: true }
    }
  }
  return missing
}

/**
 * Checks that the lock file is complete, and has an integrity hash for each package that we
 * install.
 */
export function checkLockFile(): StepResult {
  const lock = readLock()
  const missing = Object.keys(findMissingEntries(lock)).map((path) => `${path} is missing`)
  const unproven = Object.entries(lock.packages)
    .filter(([path, entry]) => path !== '' && entry.integrity === undefined && isForUs(entry))
    .map(([path]) => `${path} has no integrity`)
  const problems = [...missing, ...unproven]
  if (problems.length === 0)
    return { ok: true, note: `${Object.keys(lock.packages).length} packages` }
  const remedy =
    'Lock anew without node_modules and package-lock.json, then node scripts/lock-file.ts'
  return { ok: false, output: `package-lock.json\n  ${problems.join('\n  ')}\n${remedy}` }
}

/** Whether a package is installed on one of our platforms: Linux with glibc, or macOS. */
function isForUs(entry: LockEntry): boolean {
  const has = (list: readonly string[] | undefined, value: string): boolean =>
    list === undefined || list.includes(value)
  const isForSystem =
    has(entry.os, 'darwin') || (has(entry.os, 'linux') && has(entry.libc, 'glibc'))
  return isForSystem && (has(entry.cpu, 'x64') || has(entry.cpu, 'arm64'))
}

const systems = ['android', 'darwin', 'freebsd', 'linux', 'openharmony', 'win32', 'aix', 'sunos']
const processors = ['arm64', 'arm', 'ia32', 'ppc64', 'riscv64', 's390x', 'x64', 'loong64']

/**
 * Derives a package's platform from its name. Without one, npm would try to install it everywhere.
 */
function parsePlatform(name: string): Pick<LockEntry, 'os' | 'cpu' | 'libc'> {
  const words = name.split(/[-/]/).map((word) => (word.startsWith('armv') ? 'arm' : word))
  const os = words.filter((word) => systems.includes(word))
  const cpu = words.filter((word) => processors.includes(word))
  if (os.length === 0 || cpu.length === 0) throw new Error(`${name} names no platform known here`)
  const libc = words.some((word) => word.startsWith('musl')) ? { libc: ['musl'] } : {}
  return { os, cpu, ...libc }
}

function readLock(): LockFile {
  return JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as LockFile
}

function completeLockFile(): void {
  const lock = readLock()
  const missing = findMissingEntries(lock)
  const packages = Object.entries({ ...lock.packages, ...missing }).sort(([a], [b]) =>
    a < b ? -1 : 1,
  )
  const text = JSON.stringify({ ...lock, packages: Object.fromEntries(packages) }, null, 2)
  writeFileSync(join(root, 'package-lock.json'), `${text}\n`)
  console.log(`package-lock.json: ${Object.keys(missing).length} packages added`)
}

if (import.meta.main) completeLockFile()
