// Validates a ScheduleFilter and compiles it to a predicate, for lists, counts and bulk operations.

import { parseSelector } from '#engine/kernel/label-selector'
import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import { type RowFilter, scheduleMatches } from '#engine/shard/query/schedule-rows'
import type { ScheduleRecord } from '#machine'
import type { MessageOutputs } from '#proto'
import { checkTargetFilter } from '../tasks/reads/filter-input.ts'
import { type TimesContext, tryCompileTimes } from './schedule-calls.ts'
import { nextRunMs } from './schedule-output.ts'

type Filter = MessageOutputs['ScheduleFilter'] | null
export type Match = (schedule: ScheduleRecord) => boolean

export function compileScheduleFilter(context: TimesContext, v: Violations, filter: Filter): Match {
  if (filter === null) return () => true
  const nowMs = context.clock.wallMs()
  const fromMs = timestampMs(filter.nextRunFrom)
  const untilMs = timestampMs(filter.nextRunUntil)
  const overdueMs = durationMs(filter.overdueBy)
  const ofRows = buildRowFilter(v, filter)
  if (overdueMs !== undefined && overdueMs < 0) v.add('filter.overdue_by', 'must not be negative')
  const checks: Match[] = []
  if (Object.keys(ofRows).length > 0) checks.push((one) => scheduleMatches(ofRows, one))
  if (fromMs !== undefined || untilMs !== undefined) {
    checks.push((schedule) => {
      const nextMs = nextRunMs(schedule, tryCompileTimes(context, schedule), nowMs)
      return nextMs !== 0 && nextMs >= (fromMs ?? 0) && nextMs < (untilMs ?? Infinity)
    })
  }
  if (overdueMs !== undefined) {
    checks.push(({ paused, nextNominalMs }) => {
      return !paused && nextNominalMs !== 0 && nextNominalMs < nowMs - overdueMs
    })
  }
  return (schedule) => checks.every((check) => check(schedule))
}

/**
 * Returns whether the filter depends on the next run time. The shards' search index lacks that
 * time, so such a filter has to be evaluated on the full schedule.
 */
export function asksForNextRun(filter: Filter): boolean {
  return (filter?.nextRunFrom ?? filter?.nextRunUntil ?? filter?.overdueBy ?? null) !== null
}

/**
 * Builds the filter for the rows of the shards' search index. It covers every condition except
 * those on the next run time.
 */
export function buildRowFilter(v: Violations, filter: Filter): RowFilter {
  if (filter === null) return {}
  const { states, scheduleIdPrefix, scheduleIdContains, queues, target } = filter
  const labels = parseSelector(v, 'filter.label_selector', filter.labelSelector)
  const failuresMin = filter.minConsecutiveFailures
  if (failuresMin < 0) v.add('filter.min_consecutive_failures', 'must not be negative')
  checkTargetFilter({ v, field: 'filter.target' }, target)
  // An enum value that the schema does not know arrives as a number.
  const names = states.map((state: string | number) => String(state).replace('SCHEDULE_STATE_', ''))
  return {
    ...(states.length > 0 && { states: names }),
    ...(scheduleIdPrefix !== '' && { idPrefix: scheduleIdPrefix }),
    ...(scheduleIdContains !== '' && { idContains: scheduleIdContains.toLowerCase() }),
    ...(queues.length > 0 && { queues }),
    ...(target !== '' && { target }),
    ...(labels.length > 0 && { labels }),
    ...(failuresMin > 0 && { failuresMin }),
  }
}
