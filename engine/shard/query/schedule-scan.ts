// Pages through a shard's schedules in key order, unfiltered. The caller must flush first.

import { keyPrefix, type ScheduleRecord } from '#machine'
import { apiLimits } from '#proto'
import { keys } from '#storage'
import { decodeSchedule } from '../codec/record-codec.ts'
import { scheduleBytes } from './record-bytes.ts'
import type { TaskSource } from './task-scan.ts'

export interface ScheduleQuery {
  /** The namespace to list, or '' for all. In that case `afterId` has the form `namespace/id`. */
  readonly namespace: string
  /** The id after which the page begins, or '' for the first page. */
  readonly afterId: string
  readonly limit: number
}

export async function scanSchedules(
  { group, store, machine }: TaskSource,
  { namespace, afterId, limit }: ScheduleQuery,
): Promise<{ readonly schedules: ScheduleRecord[]; readonly nextAfterId: string | undefined }> {
  const prefix = namespace === '' ? '' : keyPrefix(namespace)
  const bounds = afterId === '' ? { prefix } : { prefix, after: `${prefix}${afterId}` }
  const schedules: ScheduleRecord[] = []
  let bytes = 0
  // The scan may need more than `limit` rows, because a schedule that was deleted since the flush
  // still has one. A page that is not full would be taken for the last.
  const range = { ...keys.scheduleRange(group, bounds), firstPageRows: limit }
  for await (const page of store.scan({ ...range, priority: 'scan' })) {
    for (const row of page) {
      const stored = decodeSchedule(row.value)
      const { key } = stored
      // The machine may have a newer record, or know of a deletion. For any other schedule it would
      // only read this row again, and evict a record that is due soon to cache it.
      const isInMemory = machine.ahead.isInMemory('schedule', key)
      const schedule = isInMemory ? machine.readSchedule(key) : stored
      if (schedule !== undefined) {
        schedules.push(schedule)
        bytes += scheduleBytes(schedule)
      }
      const isFull = schedules.length >= limit || bytes >= apiLimits.pageBytesMax
      if (isFull) return { schedules, nextAfterId: key.slice(prefix.length) }
    }
  }
  return { schedules, nextAfterId: undefined }
}

export async function countSchedules(
  { group, store }: TaskSource,
  { namespace }: Pick<ScheduleQuery, 'namespace'>,
): Promise<number> {
  let count = 0
  const range = keys.scheduleRange(group, { prefix: keyPrefix(namespace) })
  for await (const page of store.scan({ ...range, priority: 'scan' })) count += page.length
  return count
}
