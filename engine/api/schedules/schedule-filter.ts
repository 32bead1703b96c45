// Validates a ScheduleFilter and compiles it to a predicate, for lists, counts and bulk operations.

import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { targetOf } from '#engine/shard/query/failure-cause'
import { idOf, lifeOf, type ScheduleRecord } from '#machine'
import type { MessageOutputs } from '#proto'
import { checkTargetFilter } from '../tasks/filter-input.ts'
import { type TimesContext, tryTimesOf } from './schedule-calls.ts'
import { nextRunMs, stateOf } from './schedule-output.ts'

type Filter = MessageOutputs['ScheduleFilter'] | null
export type Match = (schedule: ScheduleRecord) => boolean

export function scheduleMatcher(context: TimesContext, v: Violations, filter: Filter): Match {
  if (filter === null) return () => true
  const nowMs = context.clock.wallMs()
  const { states, scheduleIdPrefix, queues, target, minConsecutiveFailures } = filter
  const selector = parseSelector(v, 'filter.label_selector', filter.labelSelector)
  const fromMs = timestampMs(filter.nextRunFrom)
  const untilMs = timestampMs(filter.nextRunUntil)
  const overdueMs = durationMs(filter.overdueBy)
  if (minConsecutiveFailures < 0) v.add('filter.min_consecutive_failures', 'must not be negative')
  if (overdueMs !== undefined && overdueMs < 0) v.add('filter.overdue_by', 'must not be negative')
  checkTargetFilter({ v, field: 'filter.target' }, target)
  const checks: Match[] = []
  if (states.length > 0) checks.push((schedule) => states.includes(stateOf(schedule)))
  if (scheduleIdPrefix !== '') checks.push(({ key }) => idOf(key).startsWith(scheduleIdPrefix))
  if (queues.length > 0) checks.push(({ template }) => queues.includes(template.queue))
  if (target !== '') checks.push(({ template }) => targetOf(decodeSpec(template.spec)) === target)
  if (selector.length > 0) {
    checks.push(({ spec }) => labelsMatch(selector, decodeSchedule(spec).message.labels))
  }
  if (minConsecutiveFailures > 0) {
    checks.push((schedule) => lifeOf(schedule).failuresInRow >= minConsecutiveFailures)
  }
  if (fromMs !== undefined || untilMs !== undefined) {
    checks.push((schedule) => {
      const nextMs = nextRunMs(schedule, tryTimesOf(context, schedule))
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
