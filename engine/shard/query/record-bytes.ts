// Estimates the size of records in a response, to end pages early. A slight underestimate is
// harmless: a page ends well below the message limit (apiLimits.pageBytesMax).

import { contentBytes, logBytes, type ScheduleRecord, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'

/** The estimated size of the fixed fields of a record or an attempt. */
const fixedBytes = 512

/** Estimates the size of a task in the full view, with its payload, labels and results. */
export function recordBytes(task: TaskRecord): number {
  const { attempts, lease } = task
  let bytes = fixedBytes + contentBytes(task) + logBytes(lease?.output)
  bytes += logBytes(task.extra?.snoozed?.output)
  for (const { response, error, output, earlierTarget } of attempts) {
    bytes += fixedBytes + response.length + error.length + logBytes(output)
    bytes += earlierTarget?.length ?? 0
  }
  return bytes
}

export function scheduleBytes({ spec, template }: ScheduleRecord): number {
  return fixedBytes + spec.length + template.spec.length
}

/** How many leading items fit into one message: at least one, at most `limit`. */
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
