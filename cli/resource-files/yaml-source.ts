// Parses YAML or JSON and tracks the line of each value. Resolves anchors and merge keys, and keeps
// the source text where a string is expected (`version: 1.10`).

import {
  type Alias,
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
import { parseJsonNodes } from './json-nodes.ts'
import { Aliases } from './yaml-aliases.ts'

/** An integer of a payload that a number cannot hold is a `JSON.rawJSON` object. */
export type Value =
  null | boolean | number | string | readonly Value[] | { readonly [name: string]: Value }

/** The type expected at a path, which decides whether `1.10` is a number or a string. */
export type MeantAt = (path: readonly string[]) => 'text' | 'json' | 'value'

type OnScalar = (scalar: Scalar, path: readonly string[], meant: ReturnType<MeantAt>) => void

export class SourceError extends Error {
  readonly line: number

  constructor(line: number, why: string) {
    super(why)
    this.line = line
  }
}

/** At these size limits, parsing a file already takes one or two GiB of memory. */
export const yamlBytesMax = 8 << 20
const jsonBytesMax = 32 << 20

/**
 * Matches what programs print for values that JSON cannot express. YAML would read them as strings.
 */
const notJson = /^(NaN|-?Infinity|undefined|None)$/

export interface SourceOptions {
  /**
   * If this is set, a repeated key is reported here and its last value wins. Otherwise it is an
   * error.
   */
  readonly onRepeatedKey?: (line: number, name: string) => void
  /** If the text is a piece of a large file, this is the line of that file at which it begins. */
  readonly firstLine?: number
}

/** The state that all documents of one file share. */
interface SourceFile extends SourceOptions {
  readonly lineAt: (offset: number) => number
  readonly aliases: Aliases
  readonly looksLikeJson: boolean
}

/** One parsed document of a file. Its methods throw a SourceError for invalid content. */
export class Source {
  readonly root: Node
  private readonly file: SourceFile

  private constructor(file: SourceFile, root: Node) {
    this.file = file
    this.root = root
  }

  /** Parses all documents in a text. Empty ones, such as after a trailing `---`, are skipped. */
  static parseAll(written: string, options: SourceOptions = {}): Source[] {
    checkSize(written, jsonBytesMax, 'split it into several files')
    // In YAML a lone carriage return ends a line too, but the parser only handles CRLF.
    const text = written.replaceAll(/\r\n?/g, '\n')
    const lines = new LineCounter()
    lines.addNewLine(0)
    for (const { index } of text.matchAll(/\n/g)) lines.addNewLine(index + 1)
    const lineAt = (offset: number): number =>
      lines.linePos(offset).line + (options.firstLine ?? 1) - 1
    const aliases = new Aliases((node, why) => {
      throw new SourceError(lineAt(node.range?.[0] ?? 0), why)
    })
    const file = { ...options, lineAt, aliases, looksLikeJson: /^[\s[]*\{\s*"/.test(text) }
    const json = parseJsonNodes(text)
    if (json !== undefined) aliases.addDocument(json)
    const roots = json === undefined ? parseYamlRoots(text, file) : [json]
    return roots.map((root) => new Source(file, root))
  }

  lineOf(node: Node | null | undefined): number {
    return this.file.lineAt(node?.range?.[0] ?? 0)
  }

  /** Follows an alias. */
  resolveAlias(node: Node | null): Node | null {
    if (!isAlias(node)) return node
    if (this.file.firstLine !== undefined) {
      const why = `a file of over ${yamlBytesMax >> 20} MiB cannot have aliases: split it`
      throw new SourceError(this.lineOf(node), `${why}; ${starHint(node)}`)
    }
    const found = this.file.aliases.targetOf(node)
    if (found !== undefined) return found
    throw new SourceError(
      this.lineOf(node),
      `there is no anchor &${node.source}; ${starHint(node)}`,
    )
  }

  /** The members of a map; its own override the merged ones (`<<`). */
  membersOf(map: YAMLMap): Map<string, Pair<Node, Node | null>> {
    const own = new Map<string, Pair<Node, Node | null>>()
    let merge: Pair<Node, Node | null> | undefined
    for (const pair of map.items as Pair<Node, Node | null>[]) {
      const { key } = pair
      const name = isScalar(key) ? (key.source ?? String(key.value)) : String(key)
      if (isMergeKey(key) ? merge !== undefined : own.has(name)) this.handleRepeatedKey(key, name)
      if (isMergeKey(key)) merge = pair
      else own.set(name, pair)
    }
    return merge === undefined ? own : new Map([...this.listMergedMembers(merge), ...own])
  }

  valueOf(
    node: Node | null,
    path: readonly string[],
    meantAt: MeantAt,
    onScalar?: OnScalar,
  ): Value {
    const found = this.resolveAlias(node)
    if (isSeq(found))
      return found.items.map((item) => this.valueOf(item as Node, path, meantAt, onScalar))
    if (isMap(found)) {
      const members = [...this.membersOf(found)].map(([name, { value }]) => [
        name,
        this.valueOf(value, [...path, name], meantAt, onScalar),
      ])
      return Object.fromEntries(members) as Value
    }
    if (!isScalar(found)) return null
    const meant = meantAt(path)
    if (meant === 'json' && this.isInvalidInJson(found)) {
      const why = `JSON has no ${found.source}: write null, or put it in quotes`
      throw new SourceError(this.lineOf(node), why)
    }
    onScalar?.(found, path, meant)
    const value = convertScalar(found, meant)
    if (value !== undefined) return value
    const why = `${found.source} would be rounded as a number: put it in quotes`
    throw new SourceError(this.lineOf(node), why)
  }

  private isInvalidInJson({ value, type, source = '' }: Scalar): boolean {
    if (typeof value === 'number') return !Number.isFinite(value)
    return this.file.looksLikeJson && type === 'PLAIN' && notJson.test(source)
  }

  private handleRepeatedKey(key: Node, name: string): void {
    const { onRepeatedKey } = this.file
    if (onRepeatedKey !== undefined) return onRepeatedKey(this.lineOf(key), name)
    throw new SourceError(this.lineOf(key), `Map keys must be unique: "${name}" is there twice`)
  }

  private listMergedMembers({
    key,
    value,
  }: Pair<Node, Node | null>): [string, Pair<Node, Node | null>][] {
    const found = this.resolveAlias(value)
    const parts = isSeq(found)
      ? found.items.map((item) => this.resolveAlias(item as Node))
      : [found]
    // The first of several merged maps wins.
    return parts.toReversed().flatMap((part) => {
      if (isMap(part)) return [...this.membersOf(part)]
      throw new SourceError(this.lineOf(key), '"<<" can only merge maps')
    })
  }
}

function checkSize(text: string, bytesMax: number, remedy: string): void {
  if (text.length <= bytesMax) return
  throw new SourceError(1, `it is larger than ${bytesMax >> 20} MiB: ${remedy}`)
}

function parseYamlRoots(text: string, { lineAt, aliases }: SourceFile): Node[] {
  checkSize(text, yamlBytesMax, `split it, or give valid JSON of up to ${jsonBytesMax >> 20} MiB`)
  // The parser's check for duplicate keys takes quadratic time, so `membersOf` checks instead.
  const documents = parseAllDocuments(text, { prettyErrors: false, uniqueKeys: false })
  // Input without documents yields an empty array-like object.
  return (Array.isArray(documents) ? documents : []).flatMap(({ contents, errors, warnings }) => {
    // Check the depth before reporting parse errors. For a document that is too deep, the parser
    // only says "Maximum call stack size exceeded".
    aliases.addDocument(contents)
    const [wrong] = [...errors, ...warnings]
    if (wrong !== undefined) {
      const line = lineAt(wrong.pos[0])
      throw new SourceError(line, wrong.message + hintFor(text.split('\n')[line - lineAt(0)] ?? ''))
    }
    const isNothing = isScalar(contents) && contents.value === null && !contents.source
    return contents === null || isNothing ? [] : [contents]
  })
}

const isMergeKey = (key: Node): boolean =>
  isScalar(key) && key.type === 'PLAIN' && key.source === '<<'

/**
 * Converts a scalar to the expected type. Returns undefined for an integer that would lose digits:
 * a long hexadecimal one, which is usually an address or a hash.
 */
function convertScalar({ value, source }: Scalar, meant: ReturnType<MeantAt>): Value | undefined {
  // A label without a value is an empty string; an explicit "null" is not.
  if (value === null && !source && meant === 'text') return ''
  if (typeof value === 'string' || value === null || value === undefined) return value ?? null
  const typed = source ?? JSON.stringify(value)
  if (meant === 'text') return typed
  if (typeof value !== 'number') return typeof value === 'boolean' ? value : typed
  if (Number.isSafeInteger(value)) return value
  if (meant === 'json' && /^0[xo]/.test(typed)) return undefined
  if (!/^[-+]?\d+$/.test(typed)) return value
  // ProtoJSON writes 64-bit fields as strings, with all their digits.
  if (meant !== 'json') return typed
  return JSON.rawJSON(String(BigInt(typed))) as unknown as Value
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
