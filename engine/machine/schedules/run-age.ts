// Computes the default maximum age of a run that blocks later runs. It is retried until the next
// run is due, so one failing run does not stall a frequent schedule for days. The gaps between a
// schedule's times may differ, and therefore each run gets its own age.

import { limits } from '../limits.ts'
import type { TaskDefinition } from '../records/records.ts'
import { isOwn, lifeOf, type ScheduleRecord } from '../records/schedule-records.ts'

/**
 * Builds the definition of a scheduled or catch-up run from its schedule's template. The run is due
 * at `fireAtMs`, which is `lateMs` later than was planned.
 */
export function buildRunDefinition(
  schedule: ScheduleRecord,
  nominalMs: number,
  fireAtMs: number,
  lateMs = 0,
): TaskDefinition {
  const { template, nextNominalMs } = schedule
  const { policy, buffer } = lifeOf(schedule)
  if (policy.retriesUntilNextRun !== true || policy.followsRuns) return { ...template, fireAtMs }
  const waiting = buffer.find((run) => isOwn(run.source) && run.nominalMs > nominalMs)
  const gapMs = (waiting?.nominalMs ?? (nextNominalMs || Infinity)) - nominalMs
  // A late run has only the rest of the gap. In a backlog, where the next run is overdue too, each
  // run gets its whole gap.
  const leftMs = lateMs > policy.graceMs && lateMs < gapMs ? gapMs - lateMs : gapMs
  const maxAgeMs = Math.min(Math.max(leftMs, limits.runAgeMsMin), limits.runAgeMsMax)
  const { retry } = template
  return {
    ...template,
    fireAtMs,
    retry: maxAgeMs === retry.maxAgeMs ? retry : { ...retry, maxAgeMs },
  }
}
