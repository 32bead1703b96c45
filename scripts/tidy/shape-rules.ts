// Checks how files are named, and how they begin.

import type { Finding, SourceFile } from './tree.ts'

const emptyNames = /(^|[/-])(utils?|common|helpers?|misc|shared)(?=[./-]|$)/i

export function checkName({ path }: SourceFile): Finding[] {
  const empty = emptyNames.exec(path)?.[2]
  if (empty === undefined) return []
  return [{ path, line: 1, message: `'${empty}' says nothing: name what the file owns` }]
}

/**
 * Checks that a file begins with a comment. The test runner's `Run:` line does not
 * count, because it does not describe the file.
 */
export function checkOpening({ path, text, isTest }: SourceFile): Finding[] {
  if (/^(#!.*\n)?\s*\/[/*](?! Run:)/.test(text)) return []
  const says = isTest ? 'what it checks, or what its failure means' : 'what it is for'
  return [{ path, line: 1, message: `a file begins with a comment that says ${says}` }]
}
