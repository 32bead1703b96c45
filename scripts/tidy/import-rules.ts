// Checks each import against a table that says which folders and packages a folder may use.

import { dirname, join, normalize, relative } from 'node:path'
import type { Import } from './imports.ts'
import { type Finding, isProduct, isTestSupport, type Manifest, type SourceFile } from './tree.ts'

interface FolderRule {
  /** The files, or folders with a trailing `/`, that may be imported from outside this folder. */
  readonly mayImport: readonly string[]
  /** The entries of `mayImport` from which only types may be imported. */
  readonly typesOnly?: readonly string[]
  /** Whether Node's modules and packages are allowed. */
  readonly outside: boolean
}

const everything: FolderRule = { mayImport: [''], outside: true }

/** The layers above the pure state machine, lowest first. Each imports only those before it. */
export const engineLayers: readonly string[] = [
  'engine/schedule/',
  'engine/kernel/',
  'engine/catalog/',
  // Every replica queues its due tasks. The rest of dispatch runs only on a leader.
  'engine/dispatch/lanes/',
  'engine/shard/',
  'engine/delivery/',
  'engine/dispatch/',
  'engine/leader/',
  'engine/cluster/',
  'engine/api/',
  'engine/gateway/',
  'engine/operations/',
  'engine/background/',
  'engine/server/',
  'engine/node/',
]

function engineRule(height: number): FolderRule {
  const foundations = [
    'base/',
    'raft/core/index.ts',
    'raft/host/index.ts',
    'raft/host/ports.ts',
    'storage/index.ts',
    'proto/index.ts',
    'proto/field-list.ts',
    'proto/findings.ts',
    'proto/limits.ts',
    'proto/read/text.ts',
    'engine/machine/index.ts',
    // The threads that send webhooks import this file directly, to avoid loading the state machine.
    'engine/machine/qualified-name.ts',
  ]
  return { mayImport: [...foundations, ...engineLayers.slice(0, height)], outside: true }
}

/**
 * The rule of each folder. The longest matching prefix wins. STYLE.md section 3 explains the table.
 */
export const importTable: Readonly<Record<string, FolderRule>> = {
  'base/': { mayImport: [], outside: false },
  'raft/core/': { mayImport: ['base/'], outside: false },
  'engine/machine/': { mayImport: ['base/'], outside: false },
  'raft/host/': { mayImport: ['base/', 'raft/core/index.ts'], outside: true },
  'storage/': {
    mayImport: ['base/', 'raft/host/ports.ts', 'raft/core/index.ts'],
    typesOnly: ['raft/core/index.ts', 'raft/host/ports.ts'],
    outside: true,
  },
  ...Object.fromEntries(engineLayers.map((layer, at) => [layer, engineRule(at)])),
  'engine/testing/': everything,
  'engine/': engineRule(engineLayers.length),
  'proto/': { mayImport: [], outside: true },
  'sdk/': { mayImport: ['proto/'], outside: true },
  'cli/': {
    mayImport: [
      'base/',
      'sdk/index.ts',
      'sdk/client.ts',
      'proto/index.ts',
      'proto/field-list.ts',
      'proto/findings.ts',
      'proto/read/index.ts',
      'proto/read/text.ts',
      'engine/index.ts',
      'engine/kernel/free-ports.ts',
    ],
    outside: true,
  },
  'testkit/': {
    mayImport: [
      'base/',
      'raft/host/ports.ts',
      'storage/index.ts',
      'proto/',
      'engine/',
      'sdk/index.ts',
    ],
    outside: true,
  },
  'examples/': { mayImport: ['sdk/index.ts', 'sdk/receiver/index.ts'], outside: true },
  'web/': {
    mayImport: [
      'proto/gen/types.ts',
      'proto/field-list.ts',
      'proto/read/text.ts',
      'proto/read/time.ts',
      'cli/input/job-input.ts',
      'cli/resource-files/resource-documents.ts',
    ],
    typesOnly: ['proto/gen/types.ts'],
    outside: true,
  },
  'deploy/': { mayImport: [], outside: true },
  'scripts/': { mayImport: [], outside: true },
  'scripts/pages/': everything,
  'clients/go/': { mayImport: ['proto/index.ts'], outside: true },
  'bench/': everything,
  'test-cluster/': everything,
  '': { mayImport: ['scripts/', 'base/'], outside: true },
}

const folders = Object.keys(importTable).sort((a, b) => b.length - a.length)

// These folders may import other folders by relative paths. The SDK has to, because it is installed
// without the root package and its subpath imports.
const relativeAcrossFolders = ['sdk/', 'test-cluster/', 'bench/', 'scripts/pages/', '']

export function folderOf(path: string): string {
  return folders.find((folder) => path.startsWith(folder)) ?? ''
}

/**
 * Resolves an import to a path from the repository's root. Returns undefined for npm packages and
 * Node's own modules.
 */
export function resolveImport(
  from: string,
  specifier: string,
  manifest: Pick<Manifest, 'imports'>,
): string | undefined {
  if (specifier.startsWith('.')) return normalize(join(dirname(from), specifier))
  if (!specifier.startsWith('#')) return undefined
  for (const [pattern, target] of Object.entries(manifest.imports)) {
    const star = pattern.indexOf('*')
    if (star === -1 && pattern === specifier) return normalize(target)
    if (star === -1 || !specifier.startsWith(pattern.slice(0, star))) continue
    return normalize(target.replace('*', specifier.slice(star)))
  }
  return specifier
}

/**
 * Checks one file against the import table. Tests may import from any folder, but must still follow
 * the rules on relative and subpath imports.
 */
export function checkImports(file: SourceFile, manifest: Manifest): Finding[] {
  return file.imports.flatMap((statement) => {
    const message = findImportViolation(file, statement, manifest)
    return message === undefined ? [] : [{ path: file.path, line: statement.line, message }]
  })
}

function findImportViolation(
  file: SourceFile,
  statement: Import,
  manifest: Manifest,
): string | undefined {
  const { specifier } = statement
  const folder = folderOf(file.path)
  const rule = importTable[folder] ?? everything
  const target = resolveImport(file.path, specifier, manifest)
  const isForTests = file.isTest || isTestSupport(file.path)
  if (target === undefined) {
    return isForTests ? undefined : checkPackageImport(statement, rule, file, manifest)
  }
  if (isProduct(file.path) && isTestSupport(target)) return `${target} is for tests only`
  const toFolder = folderOf(target)
  if (toFolder === folder) return checkSameFolderImport(specifier, file.path, target)
  if (specifier.startsWith('.') && !relativeAcrossFolders.includes(folder)) {
    return `'${specifier}' leaves ${folder}; across folders use the imports of package.json`
  }
  if (isForTests) return undefined
  const isBench = toFolder === 'bench/'
  if (isBench) return 'nobody imports bench'
  if (!rule.mayImport.some((allowed) => target.startsWith(allowed))) {
    return `${folder || 'the root'} may not import ${target}; see the layers in ARCHITECTURE.md`
  }
  if (!statement.typeOnly && rule.typesOnly?.includes(target) === true) {
    return `${folder} may import only types of ${target}: write "import type"`
  }
  return undefined
}

function checkSameFolderImport(
  specifier: string,
  path: string,
  target: string,
): string | undefined {
  if (specifier.startsWith('../../')) return `'${specifier}' climbs more than one folder`
  const isNear = !relative(dirname(path), target).startsWith('../../')
  if (specifier.startsWith('#') && folderOf(path) !== '' && isNear)
    return `'${specifier}' is this folder: write it relative`
  return undefined
}

function checkPackageImport(
  statement: Import,
  rule: FolderRule,
  file: SourceFile,
  manifest: Manifest,
): string | undefined {
  const { specifier } = statement
  if (!rule.outside)
    return `'${specifier}': this folder imports neither Node's modules nor packages`
  if (specifier.startsWith('node:')) return undefined
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
  const isShipped = !/^(scripts|bench|test-cluster|examples|proto\/generate)/.test(file.path)
  if (!isShipped || statement.dynamic || statement.typeOnly) return undefined
  if (manifest.dependencies[name] !== undefined) return undefined
  return `'${name}' is not a dependency in package.json (Node's own modules begin with node:)`
}
