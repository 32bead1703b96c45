// How long lines may be, how files are named and how they begin. The formatter breaks neither
// comments nor strings, so the length of lines needs a rule of its own.

import type { Finding, SourceFile } from './tree.ts'

const lineLengthMax = 100

export function checkLineLengths(file: SourceFile): Finding[] {
  return file.lines.flatMap((text, i) => {
    const length = text.length
    if (length <= lineLengthMax) return []
    // The formatter never breaks the line that holds a test's title.
    if (file.isTest && /^\s*(test|describe)\(['"`]/.test(text)) return []
    const message = `the line has ${length} characters, ${lineLengthMax} are allowed`
    return [{ path: file.path, line: i + 1, message }]
  })
}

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
