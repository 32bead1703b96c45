// Gathers the npm dependencies for the release packages of one CPU architecture. It
// uses the versions in package-lock.json, downloads the binaries for other architectures, and
// leaves out the files that are never loaded.

import { hash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import {
  type Architecture,
  architectures,
  copy,
  filesIn,
  PackageFailure,
  readJson,
  runTool,
  type Target,
} from './package-files.ts'
import { root, runCommand } from './steps.ts'

export interface Locked {
  readonly version: string
  readonly integrity?: string
  readonly license?: string
  readonly dev?: boolean
  readonly os?: string | readonly string[]
  readonly cpu?: string | readonly string[]
  readonly libc?: string | readonly string[]
}

/** The packages of the lock file, keyed by their path in `node_modules`. */
export type Lock = Readonly<Record<string, Locked>>

export function readLock(): Lock {
  return (readJson(join(root, 'package-lock.json')) as { readonly packages: Lock }).packages
}

/**
 * Strips symbols, which make up a sixth of the Node.js binary. The dynamic symbols, which native
 * stack traces use, are kept. Returns a note if stripping failed.
 */
export async function strip(files: readonly string[], architecture: Architecture): Promise<string> {
  const tool = `${architectures[architecture].triplet}-strip`
  const { code } = await runCommand(tool, ['--strip-unneeded', ...files])
  return code === 0 ? '' : `, with symbols: no working ${tool}`
}

export async function gatherDependencies(target: Target): Promise<string> {
  const wanted = Object.entries(selectShippedPackages(readLock(), target.architecture))
  for (const [path, locked] of wanted) {
    const from = await findOrFetchPackage(path, locked, target)
    copy(from, join(target.home, path), (file) =>
      isLoaded(parsePackageName(path), relative(from, file), target.architecture),
    )
  }
  const modules = join(target.home, 'node_modules')
  const files = filesIn(modules).map((file) => join(modules, file))
  for (const file of files) chmodSync(file, 0o644)
  const addons = files.filter((file) => file.endsWith('.node'))
  return `${wanted.length} packages${await strip(addons, target.architecture)}`
}

/** Selects the production dependencies for Linux with glibc, except types and esbuild. */
export function selectShippedPackages(lock: Lock, architecture: Architecture): Lock {
  const allows = (list: Locked['os'], value: string): boolean =>
    [list ?? value].flat().includes(value)
  return Object.fromEntries(
    Object.entries(lock).filter(
      ([path, { dev, os, cpu, libc }]) =>
        path !== '' &&
        !dev &&
        !/\/(@types\/|undici-types$|@esbuild\/|esbuild$)/.test(path) &&
        allows(os, 'linux') &&
        allows(cpu, architecture) &&
        allows(libc, 'glibc'),
    ),
  )
}

export const parsePackageName = (path: string): string => path.replace(/^.*node_modules\//, '')

const notices = /(^|\/)(licen[cs]e|notice|copying)[^/]*$/i
const notLoaded = [
  // A nested node_modules is skipped, because its packages have their own entries in the lock file.
  /^(node_modules|tests?|docs?|examples?|bench(marks?)?|coverage)$/,
  /(^|\/)\.[^/]+$/,
  /\.([cm]?ts|map|md|markdown|html|sh|tsbuildinfo|cc|cpp|h|gypi?)$/,
  /\.(musl|abi\d+\.glibc)\.node$/,
]
/**
 * Patterns for `package:file` that match builds for bundlers and browsers, and unneeded sources
 * such as LevelDB's.
 */
const otherBuilds = [
  /^@opentelemetry\/[^:]+:build\/(esm|esnext)$/,
  /^@(aws-sdk|smithy)\/[^:]+:dist-(es|types)$/,
  /^(protobufjs:dist|luxon:src|yaml:browser|zod:src|classic-level:deps)$/,
]

/**
 * Whether to ship a file or folder of the package `name`. Rejecting a folder drops all its
 * contents.
 */
function isLoaded(name: string, file: string, architecture: Architecture): boolean {
  if (notices.test(file)) return true
  if (/^prebuilds\/[^/]+$/.test(file)) return file === `prebuilds/linux-${architecture}`
  return (
    !notLoaded.some((pattern) => pattern.test(file)) &&
    !otherBuilds.some((pattern) => pattern.test(`${name}:${file}`))
  )
}

/**
 * Returns a package's folder, after downloading and verifying the package if it is not installed.
 * npm installs only the binaries for this machine's architecture.
 */
async function findOrFetchPackage(path: string, locked: Locked, target: Target): Promise<string> {
  if (existsSync(join(root, path))) return join(root, path)
  const folder = mkdtempSync(join(target.scratch, 'npm-'))
  const release = `${parsePackageName(path)}@${locked.version}`
  // A script of `npm pack --dry-run` inherits that setting.
  const options = ['--prefer-offline', '--dry-run=false', '--pack-destination', folder]
  await runTool('npm', ['pack', release, ...options])
  const archive = join(folder, readdirSync(folder)[0] ?? '')
  const integrity = `sha512-${hash('sha512', readFileSync(archive), 'base64')}`
  if (integrity !== locked.integrity) {
    throw new PackageFailure(
      `${release} has the hash ${integrity}, not the pinned ${locked.integrity}: ` +
        'unless you changed its version, do not trust the registry that sent it',
    )
  }
  const unpacked = join(folder, 'package')
  mkdirSync(unpacked)
  await runTool('tar', ['-xzf', archive, '--strip-components=1', '-C', unpacked])
  return unpacked
}
