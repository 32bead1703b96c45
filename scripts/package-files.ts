// File and archive helpers for building the release packages. They are reproducible: the same
// sources give the same bytes.

import { hash } from 'node:crypto'
import {
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { root, runCommand, type Step } from './steps.ts'

/** The supported CPU architectures, keyed by their names in Node.js. */
export const architectures = {
  x64: { debian: 'amd64', triplet: 'x86_64-linux-gnu' },
  arm64: { debian: 'arm64', triplet: 'aarch64-linux-gnu' },
} as const

export type Architecture = keyof typeof architectures

/** The folders and settings for building the packages of one architecture. */
export interface Target {
  readonly architecture: Architecture
  /** The folder that becomes the tarball's contents, and `/usr/lib/schedd` when it is installed. */
  readonly home: string
  /** A folder for intermediate files, which is deleted at the end. */
  readonly scratch: string
  /** Whether to leave the large archives uncompressed, as tests do. */
  readonly isQuick: boolean
}

// Tests override these folders so that no other build empties theirs
// (test-cluster/operations/packages/built.ts).
export const dist: string = process.env['SCHEDD_DIST'] || join(root, 'dist')
export const packages: string = process.env['SCHEDD_PACKAGES'] || join(dist, 'packages')
export const { version } = readJson(join(root, 'package.json')) as { readonly version: string }

/** Everything in the packages has this date. */
export const dateSeconds: number = Number(process.env['SOURCE_DATE_EPOCH'] ?? 1_767_225_600)

/** An expected failure of a packaging step. Its message tells the user what to do. */
export class PackageFailure extends Error {}

/** Returns what the tool printed. `from` is the Debian package that has the tool. */
export async function runTool(
  tool: string,
  args: readonly string[],
  from: string = tool,
): Promise<string> {
  const { code, output } = await runCommand('env', [
    `SOURCE_DATE_EPOCH=${dateSeconds}`,
    'LC_ALL=C',
    tool,
    ...args,
  ])
  if (code === 127) throw new PackageFailure(`${tool} is missing: install the package "${from}"`)
  if (code !== 0) throw new PackageFailure(`${tool} failed:\n${output}`)
  return output
}

/** Runs tar with a fixed order, time, mode and owner, so that the archive is reproducible. */
export async function tar(args: readonly string[], owner = 0): Promise<void> {
  const owners = [`--owner=${owner}`, `--group=${owner}`, '--numeric-owner']
  await runTool('tar', [
    '--sort=name',
    `--mtime=@${dateSeconds}`,
    '--mode=u=rwX,go=rX',
    ...owners,
    ...args,
  ])
}

/** Packs the folder `name` of the target's scratch folder into a gzip file. */
export async function tarGzip(file: string, name: string, target: Target): Promise<void> {
  const contents = ['-C', target.scratch, name]
  if (!target.isQuick) return await tar(['-I', 'gzip -6', '-cf', file, ...contents])
  // The program gzip has no level 0.
  await tar(['-cf', file, ...contents])
  writeFileSync(file, gzipSync(readFileSync(file), { level: 0 }))
}

export function copy(from: string, to: string, filter = (_file: string): boolean => true): void {
  mkdirSync(dirname(to), { recursive: true })
  cpSync(from, to, { recursive: true, verbatimSymlinks: true, filter })
}

export function write(file: string, content: string | Uint8Array, mode = 0o644): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content, { mode })
}

/** Lists all regular files under a folder, as sorted relative paths. */
export function filesIn(folder: string): string[] {
  return globSync(['**/*', '**/.*'], { cwd: folder, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort()
}

export function nameAndSize(file: string): string {
  return `${basename(file)}, ${Math.ceil(statSync(file).size / (1 << 20))} MiB`
}

export function readJson(file: string): unknown {
  return JSON.parse(readFileSync(file, 'utf8'))
}

/** Wraps a function as a step. The text that `run` returns is printed after the step's name. */
export function step(
  name: string,
  run: () => Promise<string> | string,
  again = 'npm run package',
): Step {
  return {
    name,
    again,
    run: async () => {
      try {
        return { ok: true, note: await run() }
      } catch (error) {
        if (error instanceof PackageFailure) return { ok: false, output: error.message }
        throw error
      }
    },
  }
}

export function writeChecksums(): string {
  const files = readdirSync(packages).filter((name) => name.startsWith('schedd'))
  const lines = files
    .sort()
    .map((name) => `${hash('sha256', readFileSync(join(packages, name)))}  ${name}\n`)
  write(join(packages, 'SHA256SUMS'), lines.join(''))
  return 'SHA256SUMS'
}
