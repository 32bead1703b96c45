// Attributes the samples of V8's heap profiler to functions and folders.

import type { HeapProfiler } from 'node:inspector'
import { formatNumber, printColumns } from '../report.ts'

type SampleTree = HeapProfiler.SamplingHeapProfileNode

const foldersShown = 15
const functionsShown = 80

/**
 * Prints who allocates how many bytes for each of `count` tasks. A built-in function, such as
 * `Map.prototype.set`, is listed under its caller, and so is a function that V8 has inlined.
 */
export function printAllocators(title: string, trees: readonly SampleTree[], count: number): void {
  const folders = new Map<string, number>()
  const functions = new Map<string, number>()
  const visit = ({ callFrame, selfSize, children }: SampleTree, caller: string): void => {
    const { url, lineNumber, functionName } = callFrame
    const path = /(node_modules|engine|storage|raft|proto|base|sdk)\/.*/.exec(url)?.[0] ?? url
    const name = url === '' ? caller : `${path}:${lineNumber + 1} ${functionName}`
    const folder = /^(engine|node_modules)\/[^/]+|^[^/:]+/.exec(name)?.[0] ?? name
    folders.set(folder, (folders.get(folder) ?? 0) + selfSize)
    functions.set(name, (functions.get(name) ?? 0) + selfSize)
    for (const child of children) visit(child, name)
  }
  for (const tree of trees) visit(tree, '(native)')
  const listLargest = (bytes: ReadonlyMap<string, number>, shown: number): string[][] =>
    [...bytes]
      .sort(([, a], [, b]) => b - a)
      .slice(0, shown)
      .map(([name, sum]) => [name, formatNumber(Math.round(sum / count))])
  console.log(`\n${title}`)
  printColumns([
    ...listLargest(folders, foldersShown),
    [],
    ...listLargest(functions, functionsShown),
  ])
}
