// Encodes and decodes the rows of the due index, which stores a shard's timers in order of time.
// The due time and the record's number are in the row's key (storage/state/keys.ts), and the rest
// is in its value.

import { assert } from '#base/assert'
import { Scratch } from '#base/scratch'
import { type DueExtra, type DueRow, timerKinds } from '#machine'
import { keys, type Row } from '#storage'
import { flag, number, oneOf, optional, packr, recordLayout, text } from './layout.ts'

const timerKind = oneOf(timerKinds, 'timer kind')

export const dueExtra = recordLayout<DueExtra>(4, {
  queue: text,
  fairnessKey: text,
  weight: number,
  turn: optional(recordLayout(3, { orderingKey: text, atMs: number, isBetween: flag }), {
    since: 0,
  }),
})

export function encodeDueValue({ kind, priority, key, extra }: DueRow): Uint8Array {
  const value = { kind: timerKind.encode(kind), priority, key }
  if (extra === undefined) return keys.encodeDueValue(value)
  return keys.encodeDueValue({ ...value, extra: packr.pack(dueExtra.encode(extra)) })
}

/** A cache of the value prefixes of rows without `extra`, indexed by kind and then by priority. */
const plainHeads: Uint8Array[][] = timerKinds.map(() => [])

/** Encodes the part of a row's value that precedes the record's key. */
export function encodeDueHead(row: DueRow): Uint8Array {
  if (row.extra !== undefined) return encodeDueValue({ ...row, key: '' })
  const heads = plainHeads[timerKind.encode(row.kind)] as Uint8Array[]
  return (heads[row.priority] ??= new Uint8Array(encodeDueValue({ ...row, key: '' })))
}

export function decodeDueRow(row: Row): DueRow {
  const at = keys.parseKey(row.key)
  assert(at?.type === 'due', 'a row of the due index has a due key')
  const { kind: code, priority, key, extra } = keys.decodeDueValue(row.value)
  const kind = timerKind.decode(code)
  if (extra === undefined) return { dueMs: at.dueMs, number: at.number, kind, priority, key }
  return { dueMs: at.dueMs, number: at.number, kind, priority, key, extra: decodeExtra(extra) }
}

const scratch = new Scratch()

/** msgpackr attaches a view to each buffer that is new to it, which costs more than a copy. */
function decodeExtra(bytes: Uint8Array): DueExtra {
  const copy = scratch.lend(bytes.length)
  copy.set(bytes)
  return dueExtra.decode(packr.unpack(copy))
}
