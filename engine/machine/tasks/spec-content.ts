// Compares the content of two tasks: the target, the payload and its media type. They lie in the
// task's spec, an encoded sched.internal.v1.TaskSpec, beside labels and options that may change
// freely. The state machine only finds the bounds of these fields, and never decodes them.

import type { TaskDefinition } from '../records/records.ts'

/** The field numbers of `target`, `payload` and `content_type`. */
const contentFields: readonly number[] = [4, 5, 6]
const wireTypes = { varint: 0, delimited: 2 } as const

export function hasSameContent(a: TaskDefinition, b: TaskDefinition): boolean {
  if (a.spec === b.spec) return true
  const [ofA, ofB] = [findContent(a.spec), findContent(b.spec)]
  if (ofA === undefined || ofB === undefined) return areEqual(a.spec, b.spec)
  return ofA.every((field, at) => areEqual(field, ofB[at] as Uint8Array))
}

/** Returns views of the content's fields, or undefined if the spec is malformed. */
function findContent(spec: Uint8Array): Uint8Array[] | undefined {
  const fields = contentFields.map(() => spec.subarray(0, 0))
  let at = 0
  const readVarint = (): number => {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = spec[at++] ?? 0
      value += (byte % 128) * scale
      if (byte < 128) return value
    }
  }
  while (at < spec.length) {
    const tag = readVarint()
    const valueOrLength = readVarint()
    if (tag % 8 === wireTypes.varint) continue
    if (tag % 8 !== wireTypes.delimited) return undefined
    const position = contentFields.indexOf(Math.floor(tag / 8))
    if (position >= 0) fields[position] = spec.subarray(at, at + valueOrLength)
    at += valueOrLength
  }
  return at === spec.length ? fields : undefined
}

function areEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at])
}
