// Parses YAML or JSON and tracks the line of each value. Resolves anchors and merge keys, and keeps
// the source text where a string is expected (`version: 1.10`).

import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseAllDocuments,
  type Scalar,
  type YAMLMap,
} from 'yaml'

export type Value =
  | null
  | boolean
  | number
  | string
  | readonly Value[]
  | { readonly [name: string]: Value }

/** The type expected at a path, which decides whether `1.10` is a number or a string. */
export type MeantAt = (path: readonly string[]) => 'text' | 'json' | 'value'

export class SourceError extends Error {
  readonly line: number

  constructor(line: number, why: string) {
    super(why)
    this.line = line
  }
}

/** Bounds alias expansion: a few lines can expand to more than fits in memory. */
const valuesMax = 5_000_000

/** One document of a text. Throws a SourceError. */
export class Source {
  private readonly lines: LineCounter
  private readonly document: Document
  private left = valuesMax

  private constructor(lines: LineCounter, document: Document) {
    this.lines = lines
    this.document = document
  }

  /** Skips empty documents, such as the one after a trailing `---`. */
  static allOf(written: string): Source[] {
    // In YAML a lone carriage return ends a line too, but the parser only handles CRLF.
    const text = written.replaceAll(/\r\n?/g, '\n')
    const lines = new LineCounter()
    const documents = parseAllDocuments(text, { lineCounter: lines, prettyErrors: false })
    // Input without documents yields an empty array-like object.
    return (Array.isArray(documents) ? documents : []).flatMap((document) => {
      const [wrong] = [...document.errors, ...document.warnings]
      if (wrong !== undefined) {
        const { line } = lines.linePos(wrong.pos[0])
        throw new SourceError(line, wrong.message + hintFor(text.split('\n')[line - 1] ?? ''))
      }
      const { contents } = document
      const isNothing = isScalar(contents) && contents.value === null && !contents.source
      return contents === null || isNothing ? [] : [new Source(lines, document)]
    })
  }

  get root(): Node {
    return this.document.contents as Node
  }

  lineOf(node: Node | null | undefined): number {
    return this.lines.linePos(node?.range?.[0] ?? 0).line
  }

  /** Follows an alias. */
  resolved(node: Node | null): Node | null {
    if (!isAlias(node)) return node
    const found = node.resolve(this.document)
    if (found !== undefined) return found
    throw new SourceError(
      this.lineOf(node),
      `there is no anchor &${node.source}; ${starHint(node)}`,
    )
  }

  /** The members of a map; its own override the merged ones (`<<`). */
  membersOf(map: YAMLMap): Map<string, Pair<Node, Node | null>> {
    const merged: [string, Pair<Node, Node | null>][] = []
    const own: [string, Pair<Node, Node | null>][] = []
    for (const pair of map.items as Pair<Node, Node | null>[]) {
      const { key } = pair
      if (isMergeKey(key)) merged.push(...this.mergedBy(pair))
      else own.push([isScalar(key) ? (key.source ?? String(key.value)) : String(key), pair])
    }
    return new Map([...merged, ...own])
  }

  valueOf(node: Node | null, path: readonly string[], meantAt: MeantAt): Value {
    this.left -= 1
    if (this.left < 0) throw new SourceError(this.lineOf(node), 'its aliases expand too far')
    const found = this.resolved(node)
    if (isSeq(found)) return found.items.map((item) => this.valueOf(item as Node, path, meantAt))
    if (isMap(found)) {
      const members = [...this.membersOf(found)].map(([name, { value }]) => [
        name,
        this.valueOf(value, [...path, name], meantAt),
      ])
      return Object.fromEntries(members) as Value
    }
    if (!isScalar(found)) return null
    const value = scalarOf(found, meantAt(path))
    if (value !== undefined) return value
    const why = `${found.source} has more digits than a number in JSON keeps: put it in quotes`
    throw new SourceError(this.lineOf(node), why)
  }

  private mergedBy({ key, value }: Pair<Node, Node | null>): [string, Pair<Node, Node | null>][] {
    const found = this.resolved(value)
    const parts = isSeq(found) ? found.items.map((item) => this.resolved(item as Node)) : [found]
    // The first of several merged maps wins.
    return parts.toReversed().flatMap((part) => {
      if (isMap(part)) return [...this.membersOf(part)]
      throw new SourceError(this.lineOf(key), '"<<" can only merge maps')
    })
  }
}

const isMergeKey = (key: Node): boolean =>
  isScalar(key) && key.type === 'PLAIN' && key.source === '<<'

/** Undefined: a number that JSON cannot hold. */
function scalarOf({ value, source }: Scalar, meant: ReturnType<MeantAt>): Value | undefined {
  // A label without a value is an empty string; an explicit "null" is not.
  if (value === null && !source && meant === 'text') return ''
  if (typeof value === 'string' || value === null || value === undefined) return value ?? null
  const typed = source ?? JSON.stringify(value)
  if (meant === 'text') return typed
  if (typeof value !== 'number') return typeof value === 'boolean' ? value : typed
  const isWhole = /^[-+]?\d+$/.test(typed)
  if (!isWhole || Number.isSafeInteger(value)) return value
  // ProtoJSON writes 64-bit fields as strings, with all their digits.
  return meant === 'json' ? undefined : typed
}

// ------------------------------------------------------------------------------------------- hints

/** Hints for the most common mistakes, appended to the parser's own message. */
function hintFor(line: string): string {
  if (line.trimStart().startsWith('```')) return '; leave out the lines with ```'
  if (/^\s*\/[/*]/.test(line)) return '; comments begin with "#"'
  if (/[\u00A0\u2007\u202F]/.test(line)) return '; it has a no-break space: type a blank instead'
  // These characters have a special meaning at the start of a YAML value.
  const value = /(?:^|[-:[,]\s+|\[)([*@%`&!][^#]*?)\s*$/.exec(line)?.[1]
  return value === undefined ? '' : `; put the value in quotes: "${value.replace(/[\]},]+$/, '')}"`
}

function starHint({ source }: Alias): string {
  return `if "*${source}…" is the value itself, put it in quotes`
}
