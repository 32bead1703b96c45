// Finds import cycles among files and among folders. Dynamic imports count. In product code type
// imports count too, because a cycle of types leaves no order in which to read the files.

import { basename, dirname } from 'node:path'
import { folderOf, resolveImport } from './import-rules.ts'
import { type Finding, isProduct, isTestSupport, type SourceFile, type Tree } from './tree.ts'

type Graph = ReadonlyMap<string, Iterable<string>>

export function findCycles(tree: Tree): Finding[] {
  return findGraphCycles(
    new Map(tree.files.map((file) => [file.path, listImportedFiles(file, tree)])),
  )
}

/**
 * A folder's `index.ts` or `main.ts` stands above its subfolders, so it counts as its own node. The
 * state machine counts as one folder, because its subjects act on each other: a schedule creates
 * tasks, and a task's end advances its schedule. Its files still have no cycles.
 */
export function findFolderCycles(tree: Tree): Finding[] {
  const nodeOf = (path: string): string => {
    if (path.startsWith('engine/machine/')) return 'engine/machine/'
    return ['index.ts', 'main.ts'].includes(basename(path)) ? path : `${dirname(path)}/`
  }
  const files = tree.files.filter(({ path }) => isProduct(path))
  return findCyclesAmong({ ...tree, files }, nodeOf)
}

/**
 * Finds cycles among the folders of the import table. The table alone does not prevent them,
 * because several folders of test rigs and tools may import everything.
 */
export function findLayerCycles(tree: Tree): Finding[] {
  const files = tree.files.filter(({ path, isTest }) => !isTest && !isTestSupport(path))
  return findCyclesAmong({ ...tree, files }, folderOf)
}

/** Finds cycles after merging all files for which `nodeOf` returns the same name. */
function findCyclesAmong(tree: Tree, nodeOf: (path: string) => string): Finding[] {
  const graph = new Map<string, Set<string>>()
  for (const file of tree.files) {
    const from = nodeOf(file.path)
    const targets = graph.getOrInsert(from, new Set())
    for (const target of listImportedFiles(file, tree)) targets.add(nodeOf(target))
    targets.delete(from)
  }
  return findGraphCycles(graph)
}

function listImportedFiles(file: SourceFile, { manifest }: Tree): string[] {
  return file.imports
    .filter(({ typeOnly }) => !typeOnly || isProduct(file.path))
    .flatMap(({ specifier }) => resolveImport(file.path, specifier, manifest) ?? [])
}

function findGraphCycles(graph: Graph): Finding[] {
  const findings: Finding[] = []
  const done = new Set<string>()
  const path: string[] = []
  function visit(node: string): void {
    const seenAt = path.indexOf(node)
    if (seenAt !== -1) {
      const cycle = [...path.slice(seenAt), node].join(' → ')
      findings.push({ path: node, line: 1, message: `import cycle: ${cycle}` })
      return
    }
    if (done.has(node)) return
    done.add(node)
    path.push(node)
    for (const next of graph.get(node) ?? []) visit(next)
    path.pop()
  }
  for (const node of graph.keys()) visit(node)
  return findings
}
