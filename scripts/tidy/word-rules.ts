// Checks for the constructs that STYLE.md bans and oxlint has no rule for. The entries of `bans`
// match tokens, so they ignore comments and strings.

import type { Token } from './tokens.ts'
import { type Finding, isProduct, type SourceFile } from './tree.ts'

interface Ban {
  readonly why: string
  holdsIn(file: SourceFile): boolean
  /** `text(0)` is the token in question, `text(-1)` the one before it. */
  found(text: (offset: number) => string): boolean
}

const isPure = ({ path, isTest }: SourceFile): boolean =>
  !isTest && /^(raft\/core|engine\/machine|engine\/dispatch\/lanes)\//.test(path)

// JavaScript lets engines approximate these functions, so two versions of Node.js may disagree.
const inexactMath = /^(pow|expm?1?|log(2|10|1p)?|a?sinh?|a?cosh?|a?tanh?|atan2|cbrt|hypot)$/
const randomSourceNames = /^(random(Bytes|Int|UUID|FillSync|Fill)|getRandomValues|webcrypto)$/

const bans: readonly Ban[] = [
  {
    why: 'lets other code run in the middle of a transition',
    holdsIn: isPure,
    found: (text) => /^(async|await|Promise)$/.test(text(0)),
  },
  {
    why: 'may differ between versions of Node; use integers',
    holdsIn: isPure,
    found: (text) =>
      (text(0) === '**' && !(text(-1) === '2' && /^\d/.test(text(1)))) ||
      (text(-2) === 'Math' && inexactMath.test(text(0))),
  },
  {
    why: 'depends on the locale data of the machine; use base/order.ts',
    holdsIn: isPure,
    found: (text) => /^(localeCompare|toLocale\w*)$/.test(text(0)),
  },
  {
    why: 'reads real time; take a Clock (base/clock.ts)',
    holdsIn: ({ path }) => !/^(bench|test-cluster|cli|scripts|web)\//.test(path),
    found: (text) =>
      text(0) === 'Date' && text(-1) === 'new' && (text(1) !== '(' || text(2) === ')'),
  },
  {
    why: 'cannot be replayed; take the RandomInt of engine/node/process/environment.ts',
    holdsIn: ({ path, isTest }) =>
      !isTest &&
      /^(base|raft|storage|engine|proto)\//.test(path) &&
      !['engine/node/process/environment.ts', 'storage/wal/wal.ts'].includes(path),
    found: (text) => randomSourceNames.test(text(0)),
  },
  {
    // The lint rule unicorn/no-useless-spread is not used for this, because it also refuses
    // `[...set]`, which we need for deleting from a set while looping over it.
    why: 'before an object literal hides misspelt keys from the compiler; write the members out',
    holdsIn: () => true,
    found: (text) => text(0) === '...' && text(1) === '{',
  },
  {
    why: 'stands in a file that has #members; keep to one form',
    holdsIn: ({ tokens }) => tokens.some(({ kind, text }) => kind === 'word' && text[0] === '#'),
    found: (text) => text(0) === 'private' && /^(?!constructor$)\w/.test(text(1)),
  },
]

export function checkWords(file: SourceFile): Finding[] {
  const applicable = bans.filter((ban) => ban.holdsIn(file))
  const findings: Finding[] = []
  for (const [at, token] of file.tokens.entries()) {
    const text = (offset: number): string => codeOf(file.tokens[at + offset])
    const ban = applicable.find((each) => each.found(text))
    if (ban === undefined) continue
    findings.push({ path: file.path, line: token.line, message: `'${token.text}' ${ban.why}` })
  }
  return findings
}

/** Checks that the engine joins a namespace and an id only through qualified-name.ts. */
export function checkJoinedNames({ path, lines }: SourceFile): Finding[] {
  const home = 'engine/machine/qualified-name.ts'
  if (!path.startsWith('engine/') || !isProduct(path) || path === home) return []
  return lines.flatMap((text, at) =>
    /\$\{[\w.]*[nN]amespace\}\//.test(text)
      ? [{ path, line: at + 1, message: `join names with ${home}` }]
      : [],
  )
}

function codeOf(token: Token | undefined): string {
  return token === undefined || token.kind === 'string' || token.kind === 'template'
    ? ''
    : token.text
}
