// Evaluates schedules: cron, intervals, recurrence rules, time zones and calendars. Time zone data
// can differ between nodes, so this code never runs in the replicated state machine. The leader
// runs it and writes the results to the log.

export type { CalendarUse, PlainCalendar } from './calendar-days.ts'
export { compileSpec, type Evaluator, type SkippedTime } from './evaluator.ts'
export { CronError } from './cron-syntax.ts'
export { describeCronExpression } from './cron-words.ts'
export { validateNewDefinition } from './definition-faults.ts'
export {
  findMissedStarts,
  gainsFirstRunAtStart,
  gainsFirstRunByRounding,
} from './fractional-start.ts'
export { jitterMs, stableJitterMs } from './jitter.ts'
export { comparePeriods } from './periods.ts'
export { findShortMonthGaps } from './short-months.ts'
export { type PlainSpec, SpecError, type SpecViolation } from './spec.ts'
export { Timeline } from './timeline.ts'
export { findImplicitTimeParts } from './unnamed-times.ts'
export { mustKeepPlannedTime } from './zone-rule-changes.ts'
export { tzdataVersion, ZoneError, zoneOf } from './zone.ts'
