// Reads single fields (target, labels, payload length) from an encoded task spec. A full decode
// costs 1.4 µs for a small task and copies the payload. Malformed bytes yield empty values.

interface SearchedPart {
  /** As `target` of a filter names it. */
  readonly target: string
  readonly labels: readonly (readonly [key: string, value: string])[]
}

const nothing: SearchedPart = { target: '', labels: [] }

/** Field numbers of sched.internal.v1.TaskSpec and its nested messages. */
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
  return unlessMalformed(nothing, () => {
    let target: string | undefined
    const labels: (readonly [string, string])[] = []
    const at = beginning(spec)
    while (nextField(spec, at)) {
      if (at.field === fields.target) target ??= targetNameOf(spec, at)
      else if (at.field === fields.labels) labels.push(entryOf(cut(spec, at)))
    }
    return { target: target ?? '', labels }
  })
}

/** Where an attempt goes: a broker connection or a webhook URL. The other is ''. */
export function addressOf(spec: Uint8Array): { readonly connection: string; readonly url: string } {
  return unlessMalformed({ connection: '', url: '' }, () => {
    const target = fieldOf(spec, fields.target)
    return { connection: connectionIn(target), url: urlIn(target) }
  })
}

/** '': the target is not a broker. */
export function connectionOf(spec: Uint8Array): string {
  return unlessMalformed('', () => {
    const at = beginning(spec)
    const isBroker = enter(spec, at, fields.target) && enter(spec, at, fields.queue)
    return isBroker && enter(spec, at, fields.connection) ? textOf(rest(spec, at)) : ''
  })
}

/** Bytes of the payload in a spec. */
export function payloadLengthOf(spec: Uint8Array): number {
  return unlessMalformed(0, () => {
    const at = beginning(spec)
    return enter(spec, at, fields.payload) ? at.end - at.position : 0
  })
}

/** Caches the last target: consecutive tasks mostly share it, and parsing costs ten times more. */
let lastTarget: Uint8Array = new Uint8Array(0)
let lastName = ''

/** A connection or a host; '' : neither. */
function targetNameOf(spec: Uint8Array, at: Cursor): string {
  if (!holds(spec, at, lastTarget)) {
    const target = cut(spec, at)
    lastName = connectionIn(target) || hostOf(urlIn(target))
    lastTarget = new Uint8Array(target) // a copy: `slice` of a Buffer is none
  }
  return lastName
}

function connectionIn(target: Uint8Array | undefined): string {
  return textOf(fieldOf(fieldOf(target, fields.queue), fields.connection))
}

function urlIn(target: Uint8Array | undefined): string {
  return textOf(fieldOf(fieldOf(target, fields.webhook), fields.url))
}

function entryOf(bytes: Uint8Array): readonly [string, string] {
  return [textOf(fieldOf(bytes, fields.mapKey)), textOf(fieldOf(bytes, fields.mapValue))]
}

const hostsMax = 10_000
/** The part of a URL before its path: a cache key with few distinct values. */
const originPattern = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i
const hosts = new Map<string, string>()

/** Cached, because parsing a URL costs as much as all other index terms together. */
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

class MalformedSpec extends Error {}

function unlessMalformed<T>(otherwise: T, read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (error instanceof MalformedSpec) return otherwise
    throw error
  }
}

/** The location of a length-delimited field in a message. */
interface Cursor {
  field: number
  from: number
  /** Where it ends, and where the search for the next one begins. */
  position: number
  /** The end of the message. */
  end: number
}

function beginning({ length }: Uint8Array): Cursor {
  return { field: 0, from: 0, position: 0, end: length }
}

/** Advances to the next length-delimited field; false: there is none. */
function nextField(bytes: Uint8Array, at: Cursor): boolean {
  while (at.position < at.end) {
    const tag = readVarint(bytes, at)
    const wireType = tag & 7
    if (wireType === 0) readVarint(bytes, at)
    else if (wireType === 1) at.position += 8
    else if (wireType === 5) at.position += 4
    else if (wireType !== 2) throw new MalformedSpec()
    else {
      const length = readVarint(bytes, at)
      at.field = tag >>> 3
      at.from = at.position
      at.position += length
      if (at.position > at.end) throw new MalformedSpec()
      return true
    }
  }
  return false
}

/** The first field of this number; undefined: the message, if there is one, has none. */
function fieldOf(bytes: Uint8Array | undefined, wanted: number): Uint8Array | undefined {
  if (bytes === undefined) return undefined
  const at = beginning(bytes)
  return enter(bytes, at, wanted) ? rest(bytes, at) : undefined
}

/** Narrows the cursor to the first field of this number, without making a view; false: none. */
function enter(bytes: Uint8Array, at: Cursor, wanted: number): boolean {
  while (nextField(bytes, at)) {
    if (at.field !== wanted) continue
    at.end = at.position
    at.position = at.from
    return true
  }
  return false
}

/** Whether the field at the cursor has these bytes. */
function holds(bytes: Uint8Array, { from, position }: Cursor, expected: Uint8Array): boolean {
  if (position - from !== expected.length) return false
  for (let at = 0; at < expected.length; at += 1)
    if (bytes[from + at] !== expected[at]) return false
  return true
}

function rest(bytes: Uint8Array, { position, end }: Cursor): Uint8Array {
  return bytes.subarray(position, end)
}

function cut(bytes: Uint8Array, { from, position }: Cursor): Uint8Array {
  return bytes.subarray(from, position)
}

function textOf(bytes: Uint8Array | undefined): string {
  if (bytes === undefined) return ''
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
}

function readVarint(bytes: Uint8Array, at: Cursor): number {
  let value = 0
  for (let shift = 0; shift < 70; shift += 7) {
    const byte = bytes[at.position]
    if (byte === undefined || at.position >= at.end) throw new MalformedSpec()
    at.position += 1
    // Only skipped fields hold larger values, so the high bits do not matter.
    if (shift < 28) value |= (byte & 0x7f) << shift
    if (byte < 0x80) return value >>> 0
  }
  throw new MalformedSpec()
}
