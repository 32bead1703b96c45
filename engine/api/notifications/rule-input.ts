// Validates notification rules, and fills in their defaults for the evaluator.

import type { RuleMessage, Severity } from '#engine/catalog/notification-records'
import type { Violations } from '#engine/kernel/violations'
import { durationMs } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import { checkLabels } from '../request/label-input.ts'
import { checkDuration, checkRange, checkText } from '../request/policy-input.ts'
import { checkResourceId } from '../service/checks.ts'

export const ruleLimits = {
  /** The maximum number of channels of one rule. */
  channelsMax: 5,
  /**
   * The maximum number of rules that watch all queues of a namespace. Each such rule checks every
   * queue at every evaluation.
   */
  namespaceRulesMax: 10,
  /** How long a condition holds before its alert fires. */
  fireAfterMsDefault: 60_000,
  /** How long a condition is absent before its alert is resolved. */
  resolveAfterMsDefault: 300_000,
  /** The minimum time between two messages about an alert that is getting worse. */
  groupIntervalMsDefault: 300_000,
  /** The maximum of `fire_after`, `resolve_after` and `group_interval`. */
  waitMsMax: 86_400_000,
  /** The minimum time between reminders of an alert that is still firing. */
  repeatIntervalMsMin: 60_000,
  /** How long a task is due before it is late. */
  lateAfterMsDefault: 300_000,
  /** The longest `late_after` and `repeat_interval`. */
  spanMsMax: 30 * 86_400_000,
  /** The number of failed attempts per minute at which a queue's receivers count as failing. */
  failuresDefault: 5,
  /** The percentage of the queue's attempts that must also have failed. */
  failurePercentDefault: 50,
  /** How long an expired or skipped run counts towards the `missed_runs` condition. */
  missedWithinMs: 3_600_000,
} as const

const conditionFields = [
  'dead_letters',
  'failing_receivers',
  'late_tasks',
  'paused_schedules',
  'missed_runs',
  'low_disks',
  'failing_backups',
  'problems',
]

export function checkRule(v: Violations, rule: RuleMessage): void {
  const at = (field: string) => ({ v, field: `rule.${field}` })
  const { queue, channels, deadLetters, failingReceivers, lateTasks, pausedSchedules } = rule
  const { channelsMax, waitMsMax, repeatIntervalMsMin, spanMsMax } = ruleLimits
  checkText(at('description'), rule.description, apiLimits.descriptionCharsMax)
  checkLabels(rule.labels, { violations: v, path: 'rule.', nowMs: 0 })
  if (queue !== '') checkResourceId(v, 'rule.queue', queue)
  if (channels.length === 0 || channels.length > channelsMax) {
    v.add('rule.channels', `must name 1 to ${channelsMax} channels`)
  }
  for (const [position, channel] of channels.slice(0, channelsMax).entries()) {
    const field = `rule.channels[${position}]`
    checkResourceId(v, field, channel)
    if (channels.indexOf(channel) < position) v.add(field, 'is a duplicate; name each channel once')
  }
  const ofTasks = deadLetters ?? failingReceivers ?? lateTasks ?? pausedSchedules ?? rule.missedRuns
  if (!ofTasks && !rule.lowDisks && !rule.failingBackups && !rule.problems) {
    v.add('rule', `watches nothing: set at least one of ${conditionFields.join(', ')}`)
  }
  const counts = { min: 0, max: apiLimits.deadLetterCountMax }
  checkRange(at('dead_letters.min_count'), deadLetters?.minCount, counts)
  checkRange(at('failing_receivers.min_failures'), failingReceivers?.minFailures, counts)
  checkRange(at('failing_backups.min_failures'), rule.failingBackups?.minFailures, counts)
  const percent = { min: 0, max: 100 }
  checkRange(at('failing_receivers.min_percent'), failingReceivers?.minPercent, percent)
  checkDuration(at('late_tasks.late_after'), lateTasks?.lateAfter, { min: 1_000, max: spanMsMax })
  const waits = { min: 0, max: waitMsMax }
  checkDuration(at('fire_after'), rule.fireAfter, waits)
  checkDuration(at('resolve_after'), rule.resolveAfter, waits)
  checkDuration(at('group_interval'), rule.groupInterval, waits)
  if (durationMs(rule.repeatInterval) !== 0) {
    const repeats = { min: repeatIntervalMsMin, max: spanMsMax }
    checkDuration(at('repeat_interval'), rule.repeatInterval, repeats)
  }
  if (typeof rule.problems?.minSeverity === 'number')
    v.add('rule.problems.min_severity', 'must be WARNING, ERROR or CRITICAL')
  if (typeof rule.problems?.scope === 'number')
    v.add('rule.problems.scope', 'must be NAMESPACE, CLUSTER or ALL')
  if (typeof rule.severity !== 'string') {
    v.add('rule.severity', 'must be INFO, WARNING, ERROR or CRITICAL')
  }
}

/** The part of a rule that decides when, and to whom, an alert is sent. */
export interface AlertPolicy {
  readonly queue: string
  readonly channels: readonly string[]
  readonly severity: Severity
  readonly fireAfterMs: number
  readonly resolveAfterMs: number
  readonly groupIntervalMs: number
  readonly repeatIntervalMs: number
}

export function buildAlertPolicy(rule: RuleMessage): AlertPolicy {
  const severity = rule.severity.replace('ALERT_SEVERITY_', '').replace('UNSPECIFIED', 'ERROR')
  return {
    queue: rule.queue,
    channels: rule.channels,
    severity: severity.toLowerCase() as Severity,
    fireAfterMs: durationMs(rule.fireAfter) ?? ruleLimits.fireAfterMsDefault,
    resolveAfterMs: durationMs(rule.resolveAfter) ?? ruleLimits.resolveAfterMsDefault,
    groupIntervalMs: durationMs(rule.groupInterval) ?? ruleLimits.groupIntervalMsDefault,
    repeatIntervalMs: durationMs(rule.repeatInterval) || Infinity,
  }
}
