// Durations and cron expressions in English, for the answers about schedules and the forecast.

import { setBounded } from '#engine/kernel/caches'
import { CronError, cronWords } from '#engine/schedule/index'

export function spanWords(ms: number): string {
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

/** A page of schedules mostly has few expressions, and parsing one is slow. */
const said = new Map<string, string>()
const saidMax = 1_000

/** Undefined: it is no valid expression, or has `H` and no schedule's `key`. */
export function tryCronWords(text: string, key: string): string | undefined {
  try {
    const words = said.get(text) ?? cronWords(text, key)
    if (!hasHash(text)) setBounded(said, text, words, saidMax)
    return words
  } catch (error) {
    if (error instanceof CronError) return undefined
    throw error
  }
}
