// How much a task weighs in an answer.
// Owns: the estimate that ends pages early.  Does not: encode. One that is a little short does no
// harm: a page ends a megabyte before the limit of a message (apiLimits.pageBytesMax).

import type { ScheduleRecord, TaskRecord } from '#machine'
import { apiLimits } from '#proto'

/** Its own fields, and one of its attempts. */
const fixedBytes = 512

/** Rough bytes of a task in full view: payload, labels, results. */
export function recordBytes({ definition, attempts }: TaskRecord): number {
  let bytes = fixedBytes + definition.spec.length
  for (const { response, error } of attempts) bytes += fixedBytes + response.length + error.length
  return bytes
}

export function scheduleBytes({ spec, template }: ScheduleRecord): number {
  return fixedBytes + spec.length + template.spec.length
}

/** So many of the first as one message holds, at most `limit` and one at least. */
export function countThatFits<T>(
  items: readonly T[],
  limit: number,
  bytesOf: (item: T) => number,
): number {
  let bytes = 0
  for (const [at, item] of items.entries()) {
    if (at >= limit || bytes >= apiLimits.pageBytesMax) return at
    bytes += bytesOf(item)
  }
  return items.length
}
