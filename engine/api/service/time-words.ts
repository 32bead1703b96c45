// Describes durations and cron expressions in English, for use in API responses.

import { setBounded } from '#engine/kernel/caches'
import { CronError, describeCronExpression } from '#engine/schedule/index'

export function describeDuration(ms: number): string {
  const units = [
    ['day', 86_400_000],
    ['hour', 3_600_000],
    ['minute', 60_000],
    ['second', 1_000],
    ['millisecond', 1],
  ] as const
  const parts: string[] = []
  let left = ms
  for (const [name, size] of units) {
    const count = Math.floor(left / size)
    left -= count * size
    if (count > 0) parts.push(`${count} ${name}${count === 1 ? '' : 's'}`)
  }
  return parts.length === 0 ? '0 seconds' : parts.join(' ')
}

export const hasHash = (cron: string): boolean => /(?:^|\s)H/i.test(cron)

/** Caches descriptions, because parsing is slow and many schedules share the same expression. */
const descriptionCache = new Map<string, string>()
const descriptionCacheMax = 1_000

/**
 * Describes a cron expression. Returns undefined if it is invalid, or if it contains `H` and `key`
 * is empty. `H` stands for a value that is derived from a hash of the schedule's key.
 */
export function tryDescribeCron(text: string, key: string): string | undefined {
  try {
    const words = descriptionCache.get(text) ?? describeCronExpression(text, key)
    if (!hasHash(text)) setBounded(descriptionCache, text, words, descriptionCacheMax)
    return words
  } catch (error) {
    if (error instanceof CronError) return undefined
    throw error
  }
}
