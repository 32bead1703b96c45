// What is searched for in the spec of a task, read out of its bytes.
// Owns: finding the few fields that facets need.  Does not: decode specs
// (shard/codec/task-spec.ts), which costs 1.4 µs for a small task and copies the payload. Bytes
// that are no spec have none of them.

interface SearchedPart {
  /** As `target` of a filter names it. */
  readonly target: string
  readonly labels: readonly (readonly [key: string, value: string])[]
}

const nothing: SearchedPart = { target: '', labels: [] }

/** Numbers of sched.internal.v1.TaskSpec and of what it contains. */
const fields = {
  target: 4,
  payload: 5,
  labels: 10,
  webhook: 1,
  url: 1,
  queue: 2,
  connection: 1,
  mapKey: 1,
  mapValue: 2,
} as const

export function searchedPart(spec: Uint8Array): SearchedPart {
  return soundly(nothing, () => {
    const target = partOf(spec, fields.target)
    const labels: (readonly [string, string])[] = []
    const at = beginning()
    while (moveOn(spec, at)) if (at.field === fields.labels) labels.push(entryOf(cut(spec, at)))
    return { target: placeOf(target), labels }
  })
}

/** Where an attempt goes: a broker's connection, or a URL. */
export interface Address {
  /** '' : it is no message. */
  readonly connection: string
  /** '' : it is no webhook. */
  readonly url: string
}

export function addressOf(spec: Uint8Array): Address {
  return soundly({ connection: '', url: '' }, () => {
    const target = partOf(spec, fields.target)
    return { connection: connectionIn(target), url: urlIn(target) }
  })
}

/** Of a message; '' : it is none. */
export function connectionOf(spec: Uint8Array): string {
  return soundly('', () => connectionIn(partOf(spec, fields.target)))
}

/** Bytes of the payload in a spec. */
export function payloadLengthOf(spec: Uint8Array): number {
  return soundly(0, () => partOf(spec, fields.payload)?.length ?? 0)
}

/** Tasks that come together mostly go to one place: reading its name costs ten times as much. */
let lastTarget: Uint8Array = new Uint8Array(0)
let lastPlace = ''

/** A connection or a host; '' : neither. */
function placeOf(target: Uint8Array | undefined): string {
  if (target === undefined) return ''
  if (!isSame(target, lastTarget)) {
    lastPlace = connectionIn(target) || hostOf(urlIn(target))
    lastTarget = new Uint8Array(target) // a copy: `slice` of a Buffer is none
  }
  return lastPlace
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at += 1) if (a[at] !== b[at]) return false
  return true
}

function connectionIn(target: Uint8Array | undefined): string {
  return textOf(partOf(partOf(target, fields.queue), fields.connection))
}

function urlIn(target: Uint8Array | undefined): string {
  return textOf(partOf(partOf(target, fields.webhook), fields.url))
}

function entryOf(bytes: Uint8Array): readonly [string, string] {
  return [textOf(partOf(bytes, fields.mapKey)), textOf(partOf(bytes, fields.mapValue))]
}

// ------------------------------------------------------------------------- hosts, parsed once each

const hostsMax = 10_000
/** Everything up to the path: few of them, whatever the paths are. */
const originPattern = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i
const hosts = new Map<string, string>()

/** Parsing a URL costs as much as the rest of the facets. */
function hostOf(url: string): string {
  const origin = originPattern.exec(url)?.[0]
  if (origin === undefined) return ''
  const found = hosts.get(origin)
  if (found !== undefined) return found
  if (hosts.size >= hostsMax) hosts.clear()
  const host = URL.canParse(origin) ? new URL(origin).host : ''
  hosts.set(origin, host)
  return host
}

// ------------------------------------------------------- the length-delimited fields of a message

class NoSpec extends Error {}

function soundly<T>(otherwise: T, read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (error instanceof NoSpec) return otherwise
    throw error
  }
}

/** A length-delimited field of a message: where it lies. */
interface Place {
  field: number
  from: number
  /** Where it ends, and where the search for the next one begins. */
  position: number
}

function beginning(): Place {
  return { field: 0, from: 0, position: 0 }
}

/** To the next length-delimited field; false: there is none. */
function moveOn(bytes: Uint8Array, at: Place): boolean {
  while (at.position < bytes.length) {
    const tag = readVarint(bytes, at)
    const wireType = tag & 7
    if (wireType === 0) readVarint(bytes, at)
    else if (wireType === 1) at.position += 8
    else if (wireType === 5) at.position += 4
    else if (wireType !== 2) throw new NoSpec()
    else {
      const length = readVarint(bytes, at)
      at.field = tag >>> 3
      at.from = at.position
      at.position += length
      if (at.position > bytes.length) throw new NoSpec()
      return true
    }
  }
  return false
}

/** The first field of this number; undefined: the message, if there is one, has none. */
function partOf(bytes: Uint8Array | undefined, wanted: number): Uint8Array | undefined {
  if (bytes === undefined) return undefined
  const at = beginning()
  while (moveOn(bytes, at)) if (at.field === wanted) return cut(bytes, at)
  return undefined
}

function cut(bytes: Uint8Array, { from, position }: Place): Uint8Array {
  return bytes.subarray(from, position)
}

function textOf(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return ''
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}

function readVarint(bytes: Uint8Array, at: { position: number }): number {
  let value = 0
  for (let shift = 0; shift < 70; shift += 7) {
    const byte = bytes[at.position]
    if (byte === undefined) throw new NoSpec()
    at.position += 1
    // Beyond 32 bits only skipped values are: their size does not matter.
    if (shift < 28) value |= (byte & 0x7f) << shift
    if (byte < 0x80) return value >>> 0
  }
  throw new NoSpec()
}
