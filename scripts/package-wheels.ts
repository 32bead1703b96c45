// Builds the wheels for pip: one with the Python client, and one with the server and its Node.js,
// whose files package.ts gathers. A wheel is a zip archive, so building one needs no Python.

import { hash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type Zippable, zipSync } from 'fflate'
import {
  architectures,
  filesIn,
  nameAndSize,
  PackageFailure,
  packages,
  type Target,
  version,
  write,
} from './package-files.ts'
import { publicUrl, readPublicReadme } from './public-url.ts'
import { root } from './steps.ts'

/** A table of pyproject.toml. */
type Table = Readonly<Record<string, string | readonly string[]>>

interface ZipEntry {
  readonly path: string
  readonly data: Uint8Array
  readonly isExecutable: boolean
}

interface Wheel {
  readonly name: string
  readonly platform: string
  /** The lines of METADATA after its name and version. */
  readonly metadata: readonly string[]
  readonly entryPoints: Readonly<Record<string, Table>>
  readonly files: readonly ZipEntry[]
}

const client = join(root, 'clients/python')

/** The fields of `[project]`, each with its header in METADATA if it is copied there. */
const headers: Readonly<Record<string, string>> = {
  name: '',
  dynamic: '',
  readme: '',
  description: 'Summary',
  license: 'License-Expression',
  'license-files': 'License-File',
  'requires-python': 'Requires-Python',
  classifiers: 'Classifier',
}

/** Packs the Python client into the wheel that flit would build from its pyproject.toml. */
export function packClientWheel(folder: string = packages): string {
  const tables = parseProjectTables(readFileSync(join(client, 'pyproject.toml'), 'utf8'))
  const { '': project = {}, 'optional-dependencies': extras = {}, ...groups } = tables
  const metadata = Object.entries(project).flatMap(([field, value]) => {
    const header = headers[field] ?? unknown(field)
    return header === '' ? [] : [value].flat().map((one) => `${header}: ${one}`)
  })
  for (const [extra, needs] of Object.entries(extras)) {
    const lines = [needs].flat().map((need) => `Requires-Dist: ${need} ; extra == "${extra}"`)
    metadata.push(...lines, `Provides-Extra: ${extra}`)
  }
  const readme = readPublicReadme('clients/python/README.md')
  metadata.push('Description-Content-Type: text/markdown', '', readme)
  const groupOf = (table: string): string =>
    table === 'scripts'
      ? 'console_scripts'
      : (/^entry-points\."?([\w.]+)"?$/.exec(table)?.[1] ?? unknown(table))
  const entryPoints = Object.fromEntries(Object.entries(groups).map(([k, v]) => [groupOf(k), v]))
  const files = readZipEntries(join(client, 'src/schedd'), 'schedd', /__pycache__/)
  const wheel = { name: 'schedd-client', platform: 'any', metadata, entryPoints, files }
  return writeWheel(wheel, folder, false)
}

/**
 * pip does not put executables inside a package on the PATH, so a Python entry point execs them.
 */
const launcher = `"""The schedd server, with the Node that it runs on."""

import os
import sys


def run(name):
    program = os.path.join(os.path.dirname(__file__), "home", "bin", name)
    os.execv(program, [program, *sys.argv[1:]])
`

export function packServerWheel(target: Target, commands: readonly string[]): string {
  const named = commands.map((command) => ({ command, name: command.replace('-', '_') }))
  const functions = named.map(({ command, name }) => `\n\ndef ${name}():\n    run("${command}")\n`)
  const scripts = named.map(({ command, name }) => [command, `schedd_server:${name}`] as const)
  const wheel = {
    name: 'schedd-server',
    // The glibc that Node needs.
    platform: `manylinux_2_28_${architectures[target.architecture].triplet.split('-')[0]}`,
    metadata: [
      'Summary: The schedd task scheduler, for development and tests',
      'License-Expression: MIT',
      'License-File: LICENSE',
      'Requires-Python: >=3.15',
      'Description-Content-Type: text/markdown',
      '',
      'This package installs `schedd`, `schedctl` and `schedd-testing`, with their own Node.js.',
      'Applications import `schedd-client`.',
    ],
    entryPoints: { console_scripts: Object.fromEntries(scripts) },
    files: [
      textEntry('schedd_server/__init__.py', launcher + functions.join('')),
      ...readZipEntries(target.home, 'schedd_server/home', /^share\/(?!doc\/schedd\/copyright)/),
    ],
  }
  return writeWheel(wheel, packages, target.isQuick)
}

function writeWheel(wheel: Wheel, folder: string, isQuick: boolean): string {
  // Python writes 1.0.0-rc.1 as 1.0.0rc1.
  const release = version.replace(/-(\w+)\.?/, '$1')
  const stem = `${wheel.name.replace('-', '_')}-${release}`
  const tag = `py3-none-${wheel.platform}`
  const info = (name: string, lines: readonly string[]): ZipEntry =>
    textEntry(`${stem}.dist-info/${name}`, `${lines.join('\n').trimEnd()}\n`)
  const entryPoints = Object.entries(wheel.entryPoints).flatMap(([group, table]) => [
    `[${group}]`,
    ...Object.entries(table).map(([name, value]) => `${name}=${String(value)}`),
    '',
  ])
  const identity = ['Metadata-Version: 2.4', `Name: ${wheel.name}`, `Version: ${release}`]
  if (publicUrl !== undefined) identity.push(`Project-URL: Source, ${publicUrl}`)
  const isPure = wheel.platform === 'any'
  const entries = [
    ...wheel.files,
    info('licenses/LICENSE', [readFileSync(join(root, 'LICENSE'), 'utf8')]),
    info('METADATA', [...identity, ...wheel.metadata]),
    info('WHEEL', ['Wheel-Version: 1.0', `Root-Is-Purelib: ${isPure}`, `Tag: ${tag}`]),
    ...(entryPoints.length === 0 ? [] : [info('entry_points.txt', entryPoints)]),
  ]
  const record = entries.map(
    ({ path, data }) => `"${path}",sha256=${hash('sha256', data, 'base64url')},${data.length}`,
  )
  entries.push(info('RECORD', [...record, `${stem}.dist-info/RECORD,,`]))
  const file = join(folder, `${stem}-${tag}.whl`)
  write(file, zip(entries, isQuick ? 0 : 6))
  return nameAndSize(file)
}

/** Builds a zip archive with Unix permissions. The same entries always give the same bytes. */
function zip(entries: readonly ZipEntry[], level: 0 | 6): Uint8Array {
  if (entries.length > 0xffff) throw new PackageFailure('a wheel can hold at most 65,535 files')
  const unix = 3
  const files: Zippable = {}
  for (const { path, data, isExecutable } of entries) {
    const mode = isExecutable ? 0o100755 : 0o100644
    files[path] = [data, { os: unix, attrs: mode << 16 }]
  }
  // The format stores local time, and its dates begin in 1980.
  return zipSync(files, { level, mtime: new Date(1980, 0, 1) })
}

function textEntry(path: string, text: string): ZipEntry {
  return { path, data: Buffer.from(text), isExecutable: false }
}

function readZipEntries(folder: string, under: string, leftOut: RegExp): ZipEntry[] {
  return filesIn(folder)
    .filter((file) => !leftOut.test(file))
    .map((file) => ({
      path: `${under}/${file}`,
      data: readFileSync(join(folder, file)),
      isExecutable: (statSync(join(folder, file)).mode & 0o100) !== 0,
    }))
}

/**
 * Parses `[project]` (under the key '') and its subtables. Only strings and lists of strings are
 * supported.
 */
function parseProjectTables(toml: string): Record<string, Table> {
  const tables: Record<string, Table> = {}
  for (const section of toml.replace(/^\s*#.*$/gm, '').split(/^(?=\[)/m)) {
    const [, name = '', body] = /^\[project(?:\.(.+))?\]\n([^]*)/.exec(section) ?? []
    if (body === undefined) continue
    const pairs = body.split(/^(?=[\w"])/m).filter((pair) => pair.trim() !== '')
    tables[name] = Object.fromEntries(pairs.map(parseTomlPair))
  }
  return tables
}

function parseTomlPair(text: string): [string, Table[string]] {
  const [, key = '', value = ''] = /^"?([\w.-]+)"? = ([^]*)/.exec(text) ?? []
  try {
    return [key, JSON.parse(value.replace(/,\s*\]\s*$/, ']')) as Table[string]]
  } catch {
    return unknown(text.trim())
  }
}

function unknown(part: string): never {
  throw new PackageFailure(`pyproject.toml has "${part}": teach it to scripts/package-wheels.ts`)
}
