// The state machine of an alert, as pure functions that take the time as an argument. The evaluator
// checks each condition of a notification rule in periodic rounds, and calls these functions with
// the result. A channel is a destination for messages, such as Slack or email.
//
//   (none) ──met for fire_after──▶ firing ──absent for resolve_after──▶ cleared ──sent──▶ (none)
//                                    └──────the rule stops watching───▶ closed ───sent──▶ (none)
//
//   NOTIFY-1. Only rounds with complete data from all shards count towards resolving an alert.
//   NOTIFY-2. An ended alert is kept until each of its channels has been notified or deleted, or
//       until the condition fires again. A channel gets only the latest message, not a backlog.

import type { Alert, Condition, Delivery } from '#engine/catalog/notification-records'
import { type Evaluation, subjectsNamedMax } from './conditions.ts'
import type { AlertPolicy } from '#engine/api/notifications/rule-input'

/**
 * How long a condition has been continuously met, or continuously absent. A new leader counts from
 * zero, which at worst delays firing or resolving.
 */
export interface Streak {
  readonly isMet: boolean
  readonly forMs: number
  /** The monotonic time of the last round, or undefined if that round was inconclusive. */
  readonly seenMs: number | undefined
}

export function nextStreak(before: Streak | undefined, found: Evaluation, nowMs: number): Streak {
  const isMet = found.subjectCount > 0
  if (!isMet && !found.isComplete) return { isMet: false, forMs: 0, ...before, seenMs: undefined }
  const forMs = before?.isMet === isMet ? before.forMs + nowMs - (before.seenMs ?? nowMs) : 0
  return { isMet, forMs, seenMs: nowMs }
}

export interface Step {
  readonly condition: Condition
  readonly policy: AlertPolicy
  readonly found: Evaluation
  readonly streak: Streak
  /** The current wall-clock time. */
  readonly nowMs: number
}

export function nextAlert(before: Alert | undefined, step: Step): Alert | undefined {
  const { policy, found, streak, nowMs } = step
  const isMet = found.subjectCount > 0
  if (before?.status !== 'firing') {
    return isMet && streak.forMs >= policy.fireAfterMs ? fireAlert(before, step) : before
  }
  if (before.queue !== policy.queue) return closeAlert(before, nowMs)
  const alert = { ...before, deliveries: reconcileDeliveries(policy.channels, before.deliveries) }
  if (!isMet) {
    const isOver = found.isComplete && streak.forMs >= policy.resolveAfterMs
    return isOver ? reviseAlert({ ...alert, status: 'cleared' }, nowMs) : alert
  }
  const quietMs = nowMs - alert.revisedMs
  const isUpdate = quietMs >= policy.groupIntervalMs && hasGrown(alert, found)
  const isDue = isUpdate || quietMs >= policy.repeatIntervalMs
  return isDue ? reviseAlert({ ...alert, ...buildAlertContent(step) }, nowMs) : alert
}

/** Closes an alert whose condition is no longer watched by its rule. */
export function closeAlert(alert: Alert, nowMs: number): Alert {
  return alert.status === 'firing' ? reviseAlert({ ...alert, status: 'closed' }, nowMs) : alert
}

/**
 * Removes the deliveries that need no further message (NOTIFY-2). Returns undefined if the alert
 * has ended and has no delivery left.
 */
export function pruneAlert(alert: Alert, exists: (channel: string) => boolean): Alert | undefined {
  const isOpen = alert.status === 'firing'
  const deliveries = alert.deliveries.filter(
    ({ channel, isSent, isRemoved }) => (isOpen && !isRemoved) || (!isSent && exists(channel)),
  )
  return isOpen || deliveries.length > 0 ? { ...alert, deliveries } : undefined
}

function fireAlert(before: Alert | undefined, step: Step): Alert {
  const { condition, policy, nowMs } = step
  return {
    condition,
    queue: policy.queue,
    status: 'firing',
    ...buildAlertContent(step),
    startedMs: nowMs,
    revision: (before?.revision ?? 0) + 1,
    revisedMs: nowMs,
    deliveries: reconcileDeliveries(policy.channels, before?.deliveries ?? []),
  }
}

function buildAlertContent({ policy, found }: Step) {
  const { subjects, subjectCount, weight, newestMs = 0 } = found
  const content = { severity: policy.severity, subjects, subjectCount, weight }
  return newestMs === 0 ? content : { ...content, newestMs }
}

function reviseAlert(alert: Alert, nowMs: number): Alert {
  const deliveries = alert.deliveries.map(markUnsent)
  return { ...alert, revision: alert.revision + 1, revisedMs: nowMs, deliveries }
}

function hasGrown(alert: Alert, found: Evaluation): boolean {
  if (found.subjectCount > alert.subjectCount) return true
  // Old dead letters can keep an alert open for months, so each new one counts as growth. Their
  // number would not show it if old ones go at the same time.
  if ((found.newestMs ?? 0) > (alert.newestMs ?? alert.revisedMs)) return true
  // Missed runs keep an alert open too, which could hide a flood of new ones. So a doubling also
  // counts, as it does for dead letters that were undeleted.
  const isOfLosses = alert.condition === 'DEAD_LETTERS' || alert.condition === 'MISSED_RUNS'
  if (isOfLosses && found.weight >= 2 * alert.weight) return true
  // The severity has risen, as when a disk that was low is now full.
  if (['LOW_DISKS', 'PROBLEMS'].includes(alert.condition) && found.weight > alert.weight)
    return true
  // The list of subjects is truncated, so a name that is new in it may only have moved up in rank.
  if (alert.subjectCount > subjectsNamedMax) return false
  return found.subjects.some(({ id }) => !alert.subjects.some((known) => known.id === id))
}

/**
 * Updates an alert's deliveries to match the rule's current channels. An added channel will be sent
 * the alert, and a removed channel will be sent a message that closes it.
 */
function reconcileDeliveries(channels: readonly string[], before: readonly Delivery[]): Delivery[] {
  const known = before.map((delivery) => {
    const isRemoved = !channels.includes(delivery.channel)
    return isRemoved === delivery.isRemoved ? delivery : { ...markUnsent(delivery), isRemoved }
  })
  const added = channels
    .filter((channel) => !before.some((delivery) => delivery.channel === channel))
    .map((channel) => ({ channel, isSent: false, isRemoved: false, error: '', failingSinceMs: 0 }))
  return [...known, ...added]
}

function markUnsent(delivery: Delivery): Delivery {
  return delivery.isSent ? { ...delivery, isSent: false, error: '' } : delivery
}
