// Hashes of strings and requests. The results are stored, so the algorithms must never change.

/** A 53-bit hash of a text: two 32-bit FNV-1a lanes, finished by murmur3's mixer. Never 0. */
export function hash53(text: string): number {
  let a = 0x811c9dc5
  let b = 0x9747b28c
  for (let i = 0; i < text.length; i += 1) {
    const c = text.charCodeAt(i)
    a = Math.imul(a ^ c, 0x01000193)
    b = Math.imul(b ^ (c + 0x9e37), 0x5bd1e995)
  }
  const high = mix(a) & 0x1fffff
  const low = mix(b ^ a) >>> 0
  const hash = high * 0x100000000 + low
  return hash === 0 ? 1 : hash
}

/**
 * A 21-bit hash of message content: different content collides once in two million cases. It
 * ignores the order of map keys, which clients do not control, and timestamps, which a retrying
 * client may recompute from the current time.
 */
export function hashContent(...parts: readonly unknown[]): number {
  let bits = contentSeed
  for (const part of parts) bits = hashValue(bits, part)
  return finishContent(bits)
}

/** `holder` is the name of the field that holds the field's message, or the list of them. */
export type IsOmitted = (holder: string, name: string, value: unknown) => boolean

/** Returns what `hashContent` would for a copy of the message without the omitted fields. */
export function hashContentExcept(holder: string, message: object, isOmitted: IsOmitted): number {
  return finishContent(hashValue(contentSeed, message, holder, isOmitted))
}

const contentSeed = 0x811c9dc5 | 0
const finishContent = (bits: number): number => mix(bits) & 0x1fffff

function hashValue(bits: number, value: unknown, holder = '', isOmitted?: IsOmitted): number {
  if (typeof value === 'string') return hashScalar(bits, 'string', value)
  if (typeof value !== 'object' || value === null) {
    return hashScalar(bits, typeof value, String(value))
  }
  if (value instanceof Uint8Array) return hashBytes(bits, value)
  let h = Math.imul(bits ^ 0x7b, 0x01000193)
  const parts = value as Readonly<Record<string, unknown>>
  const isList = Array.isArray(value)
  for (const key of listHashedKeys(parts)) {
    const part = parts[key]
    if (isOmitted?.(holder, key, part) === true) continue
    h = hashValue(hashScalar(h, 'string', key), part, isList ? holder : key, isOmitted)
  }
  return h
}

/** Hashes the text `${type} ${text}` without building it. */
function hashScalar(bits: number, type: string, text: string): number {
  const h = Math.imul(bits ^ (type.length + 1 + text.length), 0x01000193)
  return hashText(Math.imul(hashText(h, type) ^ 0x20, 0x01000193), text)
}

function hashText(bits: number, text: string): number {
  let h = bits | 0
  for (let i = 0; i < text.length; i += 1) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193)
  return h
}

function hashBytes(bits: number, bytes: Uint8Array): number {
  const { length } = bytes
  let h = Math.imul(bits ^ length, 0x01000193)
  for (let i = 0; i < length; i += 1) h = Math.imul(h ^ (bytes[i] ?? 0), 0x01000193)
  return h
}

/**
 * The size of the cache of sorted keys. Messages of one type have the same keys, so each type is
 * sorted only once.
 */
const ordersMax = 1_000
const orders = new Map<string, { readonly of: readonly string[]; readonly order: string[] }>()

/** Returns the keys that are hashed, in canonical order. */
function listHashedKeys(value: object): readonly string[] {
  const of = Object.keys(value)
  const first = of[0]
  if (first === undefined || Array.isArray(value)) return of
  const known = orders.get(first)
  if (known !== undefined && isSameList(known.of, of)) return known.order
  const order = of.filter((key) => !/Time$|^until$/.test(key)).sort()
  if (orders.size >= ordersMax) orders.clear()
  orders.set(first, { of, order })
  return order
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false
  return true
}

function mix(value: number): number {
  let h = value
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}
