// Writes the notes of a forecast, which explain its assumptions and gaps to the user.

import { countLimits } from '#engine/leader/forecast/queue-plan'
import type { ShardForecast } from '#engine/leader/forecast/shard-forecast'
import type { Span } from '#engine/kernel/time-span'
import { idOf, namespaceOf } from '#machine'
import type { ForecastRequest } from './forecast-input.ts'
import type { Prediction } from './prediction.ts'

/** A note is added if a shard last read its schedules longer ago than this. */
const planAgeNotedMs = 5_000
const namesMax = 5

export function isLowerBound({ untilMs }: Span, parts: readonly ShardForecast[]): boolean {
  return parts.some(({ countedUntilMs }) => countedUntilMs < untilMs)
}

export function buildForecastNotes(
  request: ForecastRequest,
  parts: readonly ShardForecast[],
  { limits, overdueCount, latePeriods }: Prediction,
): string[] {
  const notes: string[] = []
  const isMeasured = limits[0]?.basis === 'MEASURED'
  const approximateCount = parts.reduce((sum, part) => sum + part.approximateCount, 0)
  const planAgeMs = Math.max(...parts.map((part) => part.planAgeMs))
  const unmeasured = limits
    .filter(({ lacksDuration }) => lacksDuration)
    .map(({ scope }) => idOf(scope) || namespaceOf(scope))
  if (isLowerBound(request, parts)) {
    notes.push(
      'Counting is not finished, so more may be due. Ask again in a moment, or for a shorter ' +
        'period or one queue.',
    )
  }
  if (!isMeasured) {
    notes.push(
      'The capacity of the cluster is not measured yet, and is taken as unlimited. It is ' +
        'measured while a large backlog drains, and forgotten when all nodes have restarted.',
    )
  } else if (request.namespace !== '' || request.queue !== '') {
    notes.push('Other namespaces and queues share the cluster; their load is not included.')
  }
  if (unmeasured.length > 0) {
    notes.push(
      `The concurrency limit of ${formatNames(unmeasured)} is left out until an attempt there ` +
        'has ended and shows how long one takes.',
    )
  }
  const hosts = latePeriods.flatMap((one) => (one.isPaused ? [] : (one.capacity.host ?? [])))
  if (hosts.length > 0) {
    const names = formatNames([...new Set(hosts)])
    notes.push(
      `The connections to ${names} are the limit, if the coming tasks call ` +
        'the same hosts as the recent ones. "schedctl target limit --connections" raises it.',
    )
  }
  const sampled = [...new Set(parts.flatMap((part) => part.sampledQueues ?? []))].sort()
  if (sampled.length > 0) {
    const names = formatNames(sampled.map(idOf))
    notes.push(
      `The tasks of the large queues (${names}) are counted from a sample ` +
        `of 1 in ${countLimits.sampleEvery}. Their sum is exact; a queue's count of 100,000 ` +
        'may be off by 5 %, and a count of 10,000 by 16 %.',
    )
  }
  if (overdueCount > 0) {
    notes.push(
      'Tasks that are due already are assumed to start now, even if they wait for a worker or a ' +
        'receiver that is down.',
    )
  }
  if (parts.some((part) => part.hasBlockedTasks)) {
    notes.push('Tasks that wait for their children or predecessors count only once those are over.')
  }
  if (approximateCount > 0) {
    const schedules = approximateCount === 1 ? '1 schedule' : `${approximateCount} schedules`
    notes.push(`The later runs of ${schedules} are estimated from the first ones.`)
  }
  if (planAgeMs > planAgeNotedMs) {
    notes.push(`Changes to schedules in the last ${Math.ceil(planAgeMs / 1_000)} s may be missing.`)
  }
  return notes
}

function formatNames(names: readonly string[]): string {
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : ''
  return `${names.slice(0, namesMax).join(', ')}${more}`
}
