// Rows of the due index: time and number are in the key, the rest is the value.
// Owns: their bytes, as far as the store does not (storage/keys.ts).

import { Packr } from 'msgpackr'
import { assert } from '#base/assert'
import type { DueRow } from '#machine'
import { keys, type Row } from '#storage'

const packr = new Packr({ useRecords: false, mapsAsObjects: false })

const kinds = ['FIRE', 'LEASE', 'RETENTION', 'SCHEDULE', 'CLAIM'] as const

/** [queue, fairnessKey, weight, [among, atMs, isBetween]?]; '' names nobody. */
type DueExtraFields = [string, string, number, [string, number, number]?]

/** A due row's value; its time and number are in the key. */
export function encodeDueValue(row: DueRow): Uint8Array {
  const { priority, key, extra } = row
  const value = { kind: kinds.indexOf(row.kind), priority, key }
  if (extra === undefined) return keys.encodeDueValue(value)
  const { queue, fairnessKey, weight, turn } = extra
  const fields: DueExtraFields = [queue, fairnessKey, weight]
  if (turn !== undefined) fields.push([turn.among, turn.atMs, turn.isBetween ? 1 : 0])
  return keys.encodeDueValue({ ...value, extra: packr.pack(fields) })
}

export function decodeDueRow(row: Row): DueRow {
  const place = keys.parseKey(row.key)
  assert(place?.type === 'due', 'a row of the due index has a due key')
  const { kind, priority, key, extra } = keys.decodeDueValue(row.value)
  const { dueMs, number } = place
  const named = kinds[kind]
  assert(named !== undefined, 'a stored timer kind is known', () => kind)
  const due: DueRow = { dueMs, number, kind: named, priority, key }
  if (extra === undefined) return due
  const [queue, fairnessKey, weight, turn] = packr.unpack(extra) as DueExtraFields
  const told = { queue, fairnessKey, weight }
  if (turn === undefined) return { ...due, extra: told }
  const [among, atMs, isBetween] = turn
  return { ...due, extra: { ...told, turn: { among, atMs, isBetween: isBetween === 1 } } }
}
