// Prints the invariants that are stated in the opening comments of source files, each with its file
// and the tests that cite it. `node scripts/pages/list-invariants.ts LEASE` prints only the
// invariants with that prefix, which this file calls their "part".

import { join } from 'node:path'
import { isTestSupport, readTree, type SourceFile } from '../tidy/tree.ts'

export interface Rule {
  readonly number: string
  readonly text: string
  readonly owner: string
}

// `//   LEASE-1. text`, continued by lines that are indented further.
const opening = /^\/\/ {2,}(?<number>[A-Z]+-\d{1,2})\.? +(?<text>.+)$/
const continuation = /^\/\/ {4,}(?<text>\S.*)$/

/** Parses the invariants in a file's opening comment. */
export function parseInvariants(file: { readonly path: string; readonly text: string }): Rule[] {
  const rules: { number: string; text: string; owner: string }[] = []
  let current: (typeof rules)[number] | undefined
  for (const line of file.text.split('\n')) {
    if (!line.startsWith('//')) break
    const begins = opening.exec(line)?.groups
    const goesOn = continuation.exec(line)?.groups
    if (begins !== undefined) {
      current = { number: begins['number'] ?? '', text: begins['text'] ?? '', owner: file.path }
      rules.push(current)
    } else if (goesOn !== undefined && current !== undefined) {
      current.text += ` ${goesOn['text']}`
    } else current = undefined
  }
  return rules
}

/** Whether a file is a test, or a checker that tests and simulations run after each step. */
function isCheck({ isTest, path }: SourceFile): boolean {
  return isTest || isTestSupport(path) || /\/(invariants|check)\.ts$|\/checkers\//.test(path)
}

export function allRules(files: readonly SourceFile[]): Rule[] {
  const rules = files.filter((file) => !isCheck(file)).flatMap(parseInvariants)
  return rules.sort((a, b) => a.number.localeCompare(b.number, 'en', { numeric: true }))
}

export const partOf = (number: string): string => number.slice(0, number.indexOf('-'))

/** Finds everything in a text that looks like the name of an invariant. */
export const citationsIn = (text: string): string[] => text.match(/\b[A-Z]+-\d{1,2}\b/g) ?? []

export function formatInvariantList(files: readonly SourceFile[], part?: string): string {
  const checks = files
    .filter((file) => isCheck(file) && !file.path.startsWith('scripts/pages/'))
    .map(({ path, text }) => ({ path, cited: new Set(citationsIn(text)) }))
  const entry = ({ number, text, owner }: Rule): string => {
    const citing = checks.filter(({ cited }) => cited.has(number))
    const places = [`stated in ${owner}`, ...citing.map(({ path }) => `cited by ${path}`)]
    return [`${number}. ${text}`, ...places].join('\n    ')
  }
  const rules = allRules(files).filter(
    ({ number }) => part === undefined || partOf(number) === part,
  )
  if (rules.length === 0) throw new Error(`no file states an invariant of the part ${part}`)
  return rules.map(entry).join('\n')
}

if (import.meta.main) {
  const { files } = readTree(join(import.meta.dirname, '../..'))
  process.stdout.write(`${formatInvariantList(files, process.argv[2]?.toUpperCase())}\n`)
}
