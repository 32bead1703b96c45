// Finds and compares a task's content: the target, the payload and its media type. They lie in the
// task's spec, an encoded sched.internal.v1.TaskSpec, beside labels and options that may change
// freely. The state machine only finds the bounds of these fields, and never decodes them.

import { compareBytes } from '#base/order'
import type { TaskDefinition } from '../records/records.ts'

const specTags = { target: 0x22, payload: 0x2a, contentType: 0x32 } as const
/** Maps the tags of a webhook and of a broker's message to the tags of their headers. */
const headerTags: ReadonlyMap<number, number> = new Map([
  [0x0a, 0x1a],
  [0x12, 0x82],
])
const wireTypes = { varint: 0, delimited: 2 } as const
const noBytes = new Uint8Array(0)

interface Field {
  /** The field's number times eight, plus its wire type. */
  readonly tag: number
  readonly value: Uint8Array
  /** The field with its tag and its length. */
  readonly whole: Uint8Array
}

export function hasSameContent(a: TaskDefinition, b: TaskDefinition): boolean {
  if (a.spec === b.spec) return true
  if (!splitFields(a.spec) || !splitFields(b.spec)) return compareBytes(a.spec, b.spec) === 0
  return Object.values(specTags).every(
    (tag) => compareBytes(findValue(a.spec, tag), findValue(b.spec, tag)) === 0,
  )
}

export function readPayload(spec: Uint8Array): Uint8Array {
  return findValue(spec, specTags.payload)
}

/** Copies the encoded sched.v1.Target without its headers, which often hold tokens. */
export function copyTargetWithoutHeaders(spec: Uint8Array): Uint8Array {
  const [kind] = splitFields(findValue(spec, specTags.target)) ?? []
  if (kind === undefined) return noBytes
  const kept = (splitFields(kind.value) ?? [])
    .filter(({ tag }) => tag !== headerTags.get(kind.tag))
    .flatMap(({ whole }) => [...whole])
  return Uint8Array.from([...encodeVarint(kind.tag), ...encodeVarint(kept.length), ...kept])
}

function findValue(message: Uint8Array, wanted: number): Uint8Array {
  return splitFields(message)?.findLast(({ tag }) => tag === wanted)?.value ?? noBytes
}

/** Returns views of the message's fields, or undefined if it is malformed. */
function splitFields(message: Uint8Array): Field[] | undefined {
  const fields: Field[] = []
  let at = 0
  const readVarint = (): number => {
    let value = 0
    for (let shift = 0; ; shift += 7) {
      const byte = message[at] ?? 0
      at += 1
      // Tags and lengths fit into 28 bits, and other numbers are only skipped.
      if (shift < 28) value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
  }
  while (at < message.length) {
    const from = at
    const tag = readVarint()
    const isDelimited = (tag & 7) === wireTypes.delimited
    if (!isDelimited && (tag & 7) !== wireTypes.varint) return undefined
    const valueOrLength = readVarint()
    const length = isDelimited ? valueOrLength : 0
    at += length
    if (at > message.length) return undefined
    fields.push({
      tag,
      value: message.subarray(at - length, at),
      whole: message.subarray(from, at),
    })
  }
  return fields
}

function encodeVarint(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...encodeVarint(value >>> 7)]
}
