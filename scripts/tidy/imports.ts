// Extracts a file's imports from its tokens. import-rules.ts resolves and checks them.

import type { Token } from './tokens.ts'

export interface Import {
  readonly specifier: string
  readonly line: number
  /** Whether this is an `import type` or `export type`, which does not exist at run time. */
  readonly typeOnly: boolean
  /** Whether this is an `import('…')` expression. */
  readonly dynamic: boolean
}

export function parseImports(tokens: readonly Token[]): Import[] {
  const imports: Import[] = []
  for (let i = 0; i < tokens.length; i += 1) {
    const found = importAt(tokens, i)
    if (found !== undefined) imports.push(found)
  }
  return imports
}

function importAt(tokens: readonly Token[], at: number): Import | undefined {
  const word = tokens[at] as Token
  if (word.kind !== 'word' || tokens[at - 1]?.text === '.') return undefined
  if (word.text === 'import') {
    const next = tokens[at + 1]
    if (next?.text === '(') return dynamicImport(tokens, at)
    if (next?.kind === 'string') return toImport(word, next, false, false)
    return fromClause(tokens, at)
  }
  return word.text === 'export' ? fromClause(tokens, at) : undefined
}

function dynamicImport(tokens: readonly Token[], at: number): Import | undefined {
  const argument = tokens[at + 2]
  const isType = tokens[at - 1]?.text === ':' || tokens[at - 1]?.text === 'typeof'
  if (argument?.kind !== 'string') return undefined
  return toImport(tokens[at] as Token, argument, isType, true)
}

/**
 * Parses a statement such as `import type { a, b as c } from 'x'` or `export * as d from 'x'`. Any
 * token before `from` other than a word, brace, comma or star means that it is not an import.
 */
function fromClause(tokens: readonly Token[], at: number): Import | undefined {
  const typeOnly = tokens[at + 1]?.text === 'type' && tokens[at + 2]?.text !== 'from'
  for (let i = at + 1; i < tokens.length; i += 1) {
    const token = tokens[i] as Token
    if (token.text === 'from' && tokens[i + 1]?.kind === 'string') {
      return toImport(tokens[at] as Token, tokens[i + 1] as Token, typeOnly, false)
    }
    if (token.kind !== 'word' && !['{', '}', ',', '*'].includes(token.text)) return undefined
  }
  return undefined
}

function toImport(word: Token, source: Token, typeOnly: boolean, dynamic: boolean): Import {
  return { specifier: source.text, line: word.line, typeOnly, dynamic }
}
