// Parses and formats the resource files that `schedctl export` writes and `schedctl apply` reads.
// The dashboard runs this code in the browser, so it must not depend on Node.js or the API's
// schema.

import { isMap, isSeq, type Node, stringify } from 'yaml'
import { describeDoubt, type Doubt, normalizeName } from './doubts.ts'
import { type Piece, splitList } from './list-pieces.ts'
import { type MeantAt, Source, SourceError, type Value, yamlBytesMax } from './yaml-source.ts'

export { findRefusedDoubts } from './doubts.ts'
export { type MeantAt, SourceError }

type Json = Readonly<Record<string, unknown>>

export interface ParsedResource {
  /** A resource in the API's JSON. */
  readonly value: Value
  readonly doubts: readonly Doubt[]
  /**
   * Describes where a field is in the file, as in `a.yaml:12 schedule nightly:
   * taskTemplate.payload`. The path may be in camelCase or snake_case.
   */
  readonly locationOf: (path: string) => string
}

interface Item {
  readonly file: string
  readonly source: Source
  readonly node: Node
}

const kinds = ['queue', 'calendar', 'connection', 'schedule', 'namespace', 'rule'] as const

/** Parses the resources in a file, in order. Throws a SourceError if the file is malformed. */
export function parseResources(
  { file, text }: { readonly file: string; readonly text: string },
  meantAt: MeantAt,
): ParsedResource[] {
  const pieces = text.length > yamlBytesMax ? splitList(text.replaceAll(/\r\n?/g, '\n')) : undefined
  // Only the last piece's syntax tree stays in memory, so `locationOf` may have to parse again.
  let last: { readonly piece: Piece | undefined; readonly items: readonly Item[] } | undefined
  const itemsOf = (piece: Piece | undefined): readonly Item[] => {
    if (last !== undefined && last.piece === piece) return last.items
    const sources = piece ? Source.parseAll(piece.text, piece) : Source.parseAll(text)
    const items = sources.flatMap((source) =>
      findResourceNodes(source).map((node) => ({ file, source, node })),
    )
    last = { piece, items }
    return items
  }
  return (pieces ?? [undefined]).flatMap((piece) =>
    itemsOf(piece).map((item, at) => ({
      ...readItem(item, meantAt),
      locationOf: (path: string) => formatLocation(itemsOf(piece)[at] as Item, path),
    })),
  )
}

function readItem({ source, node }: Item, meantAt: MeantAt): Omit<ParsedResource, 'locationOf'> {
  const read = (part: Node | null, start: readonly string[]) => {
    const doubts: Doubt[] = []
    const value = source.valueOf(part, start, meantAt, (scalar, path, meant) => {
      const description = describeDoubt(scalar, path, meant)
      if (description !== undefined) doubts.push({ path, line: source.lineOf(scalar), description })
    })
    return { value, doubts }
  }
  const whole = read(node, [])
  const others = whole.doubts.filter(({ path }) => path[0] !== 'keys')
  if (others.length === whole.doubts.length) return whole
  // Each fairness key changes by itself, so its doubts must name it.
  const resource = source.resolveAlias(node)
  const keys = isMap(resource) ? source.membersOf(resource).get('keys')?.value : undefined
  const list = source.resolveAlias(keys ?? null)
  const ofKeys = (isSeq(list) ? list.items : []).flatMap((item) => {
    const { value, doubts } = read(item as Node, ['keys'])
    return doubts.map((doubt) => ({ ...doubt, key: String((value as Json)['key']) }))
  })
  return { value: whole.value, doubts: [...others, ...ofKeys] }
}

const heading = 'resources:\n'

export type DocumentFormat = 'yaml' | 'json' | 'jsonl'

/** Formats resources, given in the API's JSON, as one document with a `resources` list. */
export function formatResourceDocument(
  resources: readonly unknown[],
  format: DocumentFormat,
): string {
  const document = new ResourceDocument(format)
  for (const resource of resources) document.add(resource)
  return document.toString()
}

/** Builds such a document from one resource at a time. */
export class ResourceDocument {
  readonly #format: DocumentFormat
  /** The text of each resource for YAML, and otherwise its value. */
  readonly #items: unknown[] = []

  constructor(format: DocumentFormat) {
    this.#format = format
  }

  add(resource: unknown): void {
    const readable = makePayloadsReadable(resource)
    this.#items.push(this.#format === 'yaml' ? formatYamlItem(readable) : readable)
  }

  toString(): string {
    const [format, resources] = [this.#format, this.#items]
    if (format !== 'yaml') return JSON.stringify({ resources }, null, format === 'json' ? 2 : 0)
    return resources.length === 0 ? 'resources: []' : (heading + resources.join('')).trimEnd()
  }
}

function formatYamlItem(resource: unknown): string {
  // The library's syntax tree for all resources of a large cluster would take a GiB. Equal objects
  // do not become YAML aliases, so that users can edit each one separately.
  // Without `directives: false`, it would search each tree for tags, of which there are none.
  const options = { lineWidth: 0, aliasDuplicateObjects: false, directives: false }
  return stringify({ resources: [resource] }, options).slice(heading.length)
}

/** A document is a list, has a `resources` key, or is a single resource. */
function findResourceNodes(source: Source): readonly Node[] {
  const { root } = source
  if (isSeq(root)) return root.items as Node[]
  const refuse = (why: string, at: Node = root): never => {
    throw new SourceError(source.lineOf(at), why)
  }
  if (!isMap(root)) return refuse('a document must be a list or have "resources"')
  const members = source.membersOf(root)
  const isOne = [...members.keys()].some((name) => (kinds as readonly string[]).includes(name))
  const resources = members.get('resources')
  if (isOne && resources === undefined) return [root]
  if (resources === undefined) return refuse('a document must be a list or have "resources"')
  // `x-…` keys hold the user's YAML anchors.
  const other = [...members].find(([name]) => name !== 'resources' && !name.startsWith('x-'))
  if (other !== undefined) refuse(`"${other[0]}" is next to "resources", not in it`, other[1].key)
  const list = source.resolveAlias(resources.value)
  if (isSeq(list)) return list.items as Node[]
  return list === null
    ? []
    : refuse('"resources" is not a list: start each item with "-"', resources.key)
}

/**
 * Formats the location of a field for an error message. If the field is missing, the line is that
 * of its nearest existing parent. Names are spelled as in the file.
 */
function formatLocation({ file, source, node }: Item, path: string): string {
  const steps = splitPath(path)
  const names: string[] = []
  let at: Node | null = node
  let within: Node | null = source.resolveAlias(node)
  for (const step of steps) {
    const member = isMap(within)
      ? [...source.membersOf(within)].find(([name]) => normalizeName(name) === normalizeName(step))
      : undefined
    const item = isSeq(within) ? (within.items[Number(step)] as Node | undefined) : undefined
    names.push(member?.[0] ?? camelCase(step))
    at = member?.[1].key ?? item ?? at
    const next = member === undefined ? item : member[1].value
    within = next === undefined ? null : source.resolveAlias(next)
  }
  const kind = findResourceKind({ source, node })
  const what =
    kind === undefined ? '' : ` ${kind} ${findResourceId({ source, node }, kind)}`.trimEnd()
  const rest = (names[0] === kind ? names.slice(1) : names).reduce(appendToPath, '')
  return `${file}:${source.lineOf(at)}${what}${rest === '' ? '' : `: ${rest}`}`
}

function findResourceKind({ source, node }: Pick<Item, 'source' | 'node'>): string | undefined {
  const found = source.resolveAlias(node)
  return isMap(found) ? kinds.find((kind) => source.membersOf(found).has(kind)) : undefined
}

/** Splits a path such as `a.b[0]["c.d"]` into `a`, `b`, `0` and `c.d`. */
function splitPath(path: string): string[] {
  return [...path.matchAll(/\["((?:[^"\\]|\\.)*)"\]|([^.[\]]+)/g)].map(
    ([, key, name]) => key ?? name ?? '',
  )
}

function appendToPath(path: string, name: string): string {
  if (/^\d+$/.test(name)) return `${path}[${name}]`
  return path === '' ? name : `${path}.${name}`
}

function findResourceId({ source, node }: Pick<Item, 'source' | 'node'>, kind: string): string {
  const member = (of: Node | null | undefined, name: string): Node | null | undefined => {
    const found = source.resolveAlias(of ?? null)
    return isMap(found) ? source.membersOf(found).get(name)?.value : undefined
  }
  const names = kind === 'namespace' ? ['namespace'] : [`${kind}Id`, `${kind}_id`]
  const written = names.map((name) => member(member(node, kind), name)).find(Boolean)
  const id = source.valueOf(written ?? null, [], () => 'text')
  return typeof id === 'string' ? id : ''
}

export const camelCase = (name: string): string =>
  name.replaceAll(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())

function makePayloadsReadable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(makePayloadsReadable)
  if (typeof value !== 'object' || value === null) return value
  const json = value as Json
  const { payload } = json
  const members = Object.entries(json).map(([name, part]) =>
    name === 'payload' && typeof payload === 'string'
      ? readablePayload(payload, json)
      : [name, makePayloadsReadable(part)],
  )
  return Object.fromEntries(members) as unknown
}

/**
 * Chooses how to write a base64 payload. It becomes text or JSON only if `apply` would read that
 * back as exactly the same bytes and content type.
 */
function readablePayload(payload: string, { contentType }: Json): [string, unknown] {
  // Append a space to base64 that consists only of letters. Without a content type, `apply` would
  // otherwise mistake it for plain text.
  if (contentType === undefined) return ['payload', payload.replace(/^[A-Za-z]+$/, '$& ')]
  const text = decodeBase64Text(payload)
  if (text === undefined) return ['payload', payload]
  const json = parseLosslessJson(text)
  return json === undefined ? ['payloadText', text] : ['payloadJson', json]
}

/** Decodes base64 as UTF-8, or returns undefined if the bytes are not valid UTF-8. */
function decodeBase64Text(base64: string): string | undefined {
  const bytes = Uint8Array.fromBase64(base64)
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/** Parses a JSON object or list, or returns undefined if that would lose whitespace or digits. */
function parseLosslessJson(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text)
    const isSame = typeof value === 'object' && value !== null && JSON.stringify(value) === text
    return isSame ? value : undefined
  } catch {
    return undefined
  }
}
