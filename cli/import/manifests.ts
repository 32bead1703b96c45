// Repairs Kubernetes manifests that kubectl accepts but a strict YAML parser does not. Line numbers
// are preserved, so that errors still point to the right place.

import { parseDocument } from 'yaml'

/** Each repair parses its document again; this bounds the work on one that is beyond repair. */
const parsedCharsMax = 2_000_000

/**
 * Repairs the CronJobs in the text. All other objects are reduced to their `kind` line, so that
 * syntax errors in them do not matter.
 */
export function repairManifests(text: string): string {
  const documents = text.replaceAll(/\r\n?/g, '\n').split(/(?<=^---(?:[ \t].*)?\n)/m)
  return documents
    .map((document) => {
      if (!/^kind: *\w+ *$/m.test(document)) return document
      if (document.includes('CronJob')) return indentContinuations(document)
      return document.replaceAll(/^(?!kind: *\w+ *$|---).+/gm, '')
    })
    .join('')
}

/**
 * Indents the continuation lines of `[…]`, `{…}` and quoted strings. YAML requires that
 * indentation, but kubectl does not.
 */
function indentContinuations(document: string): string {
  let text = document
  for (let parsedChars = 0; parsedChars < parsedCharsMax; parsedChars += text.length) {
    const { errors } = parseDocument(text, { uniqueKeys: false, prettyErrors: false })
    const error = errors.find(({ code }) => code !== 'MULTIPLE_DOCS')
    if (error === undefined) return text
    const [at] = error.pos
    const isQuoted = error.code === 'MISSING_CHAR' && error.message.includes('quote')
    if (!isQuoted && !error.message.includes('sufficiently indented')) break
    // For a quoted string the error points to the line before the unindented one. For a list it
    // points to the unindented line itself.
    const lineAt = isQuoted ? text.indexOf('\n', at) + 1 : text.lastIndexOf('\n', at) + 1
    const [before, after] = [text.slice(0, lineAt), text.slice(lineAt)]
    if (lineAt === 0 || /^\s*(---|$)/.test(after)) break
    const [indent = ''] = /^[ -]*/.exec(before.trimEnd().split('\n').at(-1) ?? '') ?? []
    text = before + after.replace(/^(\s*\n)? */, `$1${' '.repeat(indent.length + 1)}`)
  }
  return document
}
