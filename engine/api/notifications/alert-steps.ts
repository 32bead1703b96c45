// The life of one alert, as pure functions of what a round has found. Time is an argument.
//
//   (none) ──met for fire_after──▶ firing ──absent for resolve_after──▶ cleared ──told──▶ (none)
//                                    └──────the rule stops watching───▶ closed ───told──▶ (none)
//
//   NOTIFY-1. Only rounds that read everything count towards resolving an alert.
//   NOTIFY-2. An ended alert is kept until each of its channels has been told or is deleted, or
//       until the condition fires again. A channel gets the latest message, not a backlog.

import type { Alert, Condition, Delivery } from '#engine/catalog/notification-records'
import { type Finding, subjectsNamedMax } from './findings.ts'
import type { AlertPolicy } from './rule-input.ts'

/** How long a condition has been met, or absent. A new leader starts again, which only delays. */
export interface Streak {
  readonly isMet: boolean
  readonly forMs: number
  /** Monotonic; undefined: the last round could not tell. */
  readonly seenMs: number | undefined
}

export function nextStreak(before: Streak | undefined, found: Finding, nowMs: number): Streak {
  const isMet = found.subjectCount > 0
  if (!isMet && !found.isComplete) return { isMet: false, forMs: 0, ...before, seenMs: undefined }
  const forMs = before?.isMet === isMet ? before.forMs + nowMs - (before.seenMs ?? nowMs) : 0
  return { isMet, forMs, seenMs: nowMs }
}

export interface Step {
  readonly condition: Condition
  readonly policy: AlertPolicy
  readonly found: Finding
  readonly streak: Streak
  /** Wall clock. */
  readonly nowMs: number
}

export function nextAlert(before: Alert | undefined, step: Step): Alert | undefined {
  const { policy, found, streak, nowMs } = step
  const isMet = found.subjectCount > 0
  if (before?.status !== 'firing') {
    return isMet && streak.forMs >= policy.fireAfterMs ? fired(before, step) : before
  }
  if (before.queue !== policy.queue) return closed(before, nowMs)
  const alert = { ...before, deliveries: deliveriesFor(policy.channels, before.deliveries) }
  if (!isMet) {
    const isOver = found.isComplete && streak.forMs >= policy.resolveAfterMs
    return isOver ? revised({ ...alert, status: 'cleared' }, nowMs) : alert
  }
  const quietMs = nowMs - alert.revisedMs
  const isUpdate = quietMs >= policy.groupIntervalMs && hasGrown(alert, found)
  const isDue = isUpdate || quietMs >= policy.repeatIntervalMs
  return isDue ? revised({ ...alert, ...contentOf(step) }, nowMs) : alert
}

/** For an alert that no rule watches any more. */
export function closed(alert: Alert, nowMs: number): Alert {
  return alert.status === 'firing' ? revised({ ...alert, status: 'closed' }, nowMs) : alert
}

/** Drops what is settled (NOTIFY-2); undefined: nothing is left of the alert. */
export function pruned(alert: Alert, exists: (channel: string) => boolean): Alert | undefined {
  const isOpen = alert.status === 'firing'
  const deliveries = alert.deliveries.filter(
    ({ channel, isSent, isRemoved }) => (isOpen && !isRemoved) || (!isSent && exists(channel)),
  )
  return isOpen || deliveries.length > 0 ? { ...alert, deliveries } : undefined
}

function fired(before: Alert | undefined, step: Step): Alert {
  const { condition, policy, nowMs } = step
  return {
    condition,
    queue: policy.queue,
    status: 'firing',
    ...contentOf(step),
    startedMs: nowMs,
    revision: (before?.revision ?? 0) + 1,
    revisedMs: nowMs,
    deliveries: deliveriesFor(policy.channels, before?.deliveries ?? []),
  }
}

function contentOf({ policy, found: { subjects, subjectCount, weight } }: Step) {
  return { severity: policy.severity, subjects, subjectCount, weight }
}

function revised(alert: Alert, nowMs: number): Alert {
  const deliveries = alert.deliveries.map(unsent)
  return { ...alert, revision: alert.revision + 1, revisedMs: nowMs, deliveries }
}

function hasGrown(alert: Alert, found: Finding): boolean {
  if (found.subjectCount > alert.subjectCount) return true
  // Old losses keep an alert open, and must not hide a flood of new ones.
  const isOfLosses = alert.condition === 'DEAD_LETTERS' || alert.condition === 'MISSED_RUNS'
  if (isOfLosses && found.weight >= 2 * alert.weight) return true
  // In a list that was cut, a new name may only have changed its rank.
  if (alert.subjectCount > subjectsNamedMax) return false
  return found.subjects.some(({ id }) => !alert.subjects.some((known) => known.id === id))
}

/** A channel that joins is told of the alert, and one that leaves is told that it is closed. */
function deliveriesFor(channels: readonly string[], before: readonly Delivery[]): Delivery[] {
  const known = before.map((delivery) => {
    const isRemoved = !channels.includes(delivery.channel)
    return isRemoved === delivery.isRemoved ? delivery : { ...unsent(delivery), isRemoved }
  })
  const added = channels
    .filter((channel) => !before.some((delivery) => delivery.channel === channel))
    .map((channel) => ({ channel, isSent: false, isRemoved: false, error: '', failingSinceMs: 0 }))
  return [...known, ...added]
}

function unsent(delivery: Delivery): Delivery {
  return delivery.isSent ? { ...delivery, isSent: false, error: '' } : delivery
}
