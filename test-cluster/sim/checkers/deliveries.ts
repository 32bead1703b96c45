// Checks each delivery in the simulation against what clients requested, using the simulation's
// true time. No task is sent early, fencing tokens increase, at-most-once tasks are not repeated,
// and updates and cancellations take effect. endings.ts checks the final states.

import { definitionsAt, type History, type TaskStory } from '../history.ts'
import { epochMs } from '../machine-clock.ts'
import type { Arrival } from '../receivers.ts'
import { CallbackChecker } from './callbacks.ts'
import type { OccurrenceChecker } from './occurrences.ts'
import type { Violated } from './raft-log.ts'
import type { StartChecker } from './starts.ts'

export interface DeliveryContext {
  readonly history: History
  readonly starts: Pick<StartChecker, 'arrived'>
  readonly occurrences: Pick<OccurrenceChecker, 'arrived'>
  readonly callbacks: Pick<CallbackChecker, 'arrived'>
  /** Returns how far healthy clocks may be ahead of the true time. */
  readonly aheadMsMax: () => number
}

export class DeliveryChecker {
  readonly byTask = new Map<string, Arrival[]>()
  private readonly sim: DeliveryContext
  private readonly violated: Violated

  constructor(sim: DeliveryContext, violated: Violated) {
    this.sim = sim
    this.violated = violated
  }

  arrived(arrival: Arrival): void {
    const { key } = arrival
    const before = this.byTask.get(key) ?? []
    this.byTask.set(key, [...before, arrival])
    this.checkOrder(before, arrival)
    if (CallbackChecker.isCallbackKey(key)) {
      this.sim.callbacks.arrived(arrival)
      return
    }
    if (arrival.scheduleId !== '') {
      this.checkOccurrence(arrival)
      return
    }
    const story = this.sim.history.storyOf(key, arrival.body)
    if (story === undefined || story.writes[0]?.outcome === 'refused') {
      this.violated(`${key} arrived, and nobody made it`)
      return
    }
    this.checkDefinition(story, arrival)
    this.checkEnd(story, arrival)
    this.sim.starts.arrived(story, arrival)
    // Each redrive of a dead letter allows one more attempt.
    const tries =
      1 +
      story.writes.filter(
        ({ type, outcome, invokedMs }) =>
          type === 'redrive' && outcome !== 'refused' && invokedMs <= arrival.sentMs,
      ).length
    if (story.atMostOnce && before.length >= tries) {
      this.violated(`${key} is at most once and arrived ${before.length + 1} times`)
    }
  }

  private checkDefinition(story: TaskStory, arrival: Arrival): void {
    const { key, body, sentMs, attempt } = arrival
    const allowed = definitionsAt(story, sentMs, attempt)
    const meant = allowed.find((definition) => definition.body === body)
    if (meant === undefined) {
      const bodies = allowed.map((definition) => definition.body).join(' or ')
      this.violated(`${key}: attempt ${attempt} carried ${body}, and it is ${bodies} by now`)
      return
    }
    if (allowed.length === 1 && attempt > 0) this.sim.history.saw('one definition')
    const saysMs = arrival.scheduledMs - epochMs
    // A "run now" request does not set the body, so it fits any definition that may be in force.
    const fits = allowed.filter(
      ({ body: other, dueMs, isNow }) => isNow === true || (other === body && dueMs === saysMs),
    )
    if (fits.length === 0) {
      this.violated(`${key} says it is due at ${saysMs}, not ${meant.dueMs}`)
      return
    }
    this.checkTime(arrival, Math.min(...fits.map(({ dueMs }) => dueMs)))
  }

  private checkTime(arrival: Arrival, dueMs: number): void {
    const earlyMs = dueMs - arrival.sentMs
    const allowedMs = this.sim.aheadMsMax()
    if (earlyMs <= allowedMs) return
    this.violated(
      `${arrival.key} was sent ${earlyMs.toFixed(3)} ms early ` +
        `(clocks allow ${allowedMs.toFixed(3)})`,
    )
  }

  /** Checks that no new attempt is sent after a cancellation or deletion was acknowledged. */
  private checkEnd(story: TaskStory, arrival: Arrival): void {
    for (const { type, outcome, isBulk, answeredMs, inFlightAttempt } of story.writes) {
      if ((type !== 'cancel' && type !== 'delete') || outcome !== 'done' || isBulk === true)
        continue
      if (answeredMs > arrival.sentMs || arrival.attempt <= inFlightAttempt) continue
      const what = type === 'cancel' ? 'cancellation' : 'deletion'
      this.violated(
        `${story.key}: attempt ${arrival.attempt} was sent after its ${what} was ` +
          `acknowledged, which named ${inFlightAttempt || 'no attempt'} as under way`,
      )
    }
  }

  private checkOccurrence(arrival: Arrival): void {
    const { key, scheduledMs } = arrival
    const scheduleKey = key.slice(0, key.lastIndexOf('@'))
    const story = this.sim.history.schedules.get(scheduleKey)
    if (story === undefined) {
      this.violated(`${key} arrived, and nobody made its schedule`)
      return
    }
    this.sim.occurrences.arrived(story, arrival)
    this.checkTime(arrival, scheduledMs - epochMs)
  }

  /** Attempts and tokens of a task only grow, in the order in which they were sent. */
  private checkOrder(before: readonly Arrival[], arrival: Arrival): void {
    for (const other of before) {
      const [first, second] = other.sentMs <= arrival.sentMs ? [other, arrival] : [arrival, other]
      if (second.attempt > first.attempt && second.token > first.token) continue
      this.violated(
        `${arrival.key}: attempt ${second.attempt} with token ${second.token} was sent after ` +
          `attempt ${first.attempt} with token ${first.token}`,
      )
    }
  }

  /**
   * Called when an executor sends an attempt under `token`. If a replica has already applied a
   * newer grant, the executor is using a lease that it has lost.
   */
  sent(key: string, token: number, newest: number): void {
    if (newest <= token) return
    this.violated(`${key} was sent under token ${token} after token ${newest} was granted`)
  }
}
