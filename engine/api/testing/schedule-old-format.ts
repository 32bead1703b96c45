// Encodes a schedule in the format of the earliest builds, which still exists on disks. Tests use
// it to check that schedule-spec.ts can read that format.

import { Packr } from 'msgpackr'

const packr = new Packr({ useRecords: false })

export function encodeOldSchedule(of: {
  readonly everyMs: number
  readonly description: string
}): Uint8Array {
  const intervals = [[of.everyMs, 'EPOCH', 0]]
  const times = [[], intervals, [], [], [], null, null, 'UTC', 'SHIFT_FORWARD', 'FIRST']
  return packr.pack([1, times, 0, of.description, {}, {}])
}
