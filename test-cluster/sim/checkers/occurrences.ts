// Checks schedules in the simulation against a naive evaluation that shares no code with
// engine/schedule. Every occurrence must have exactly one task, which ran or was skipped for a
// valid reason, and there must be no other tasks. Where a client's change has an unknown outcome or
// time, both results are accepted.

import type { TaskRecord } from '#machine'
import type { History } from '../history.ts'
import { epochMs } from '../machine-clock.ts'
import type { Arrival } from '../receivers.ts'
import {
  type DefinitionChange,
  firstSecond,
  hasSecond,
  nameOfRun,
  type ScheduleStory,
  trueMsOf,
} from '../schedule-story.ts'
import { isEnd } from '../workload/wire.ts'
import type { Violated } from './raft-log.ts'

export interface OccurrenceContext {
  readonly history: History
  readonly recordOf: (key: string) => TaskRecord | undefined
  /** A whole second before which no schedule was created. */
  readonly beganMs: number
  /** The maximum clock error of a node that serves a call. */
  readonly slackMs: number
}

type Certainty = 'yes' | 'no' | 'maybe'

/** From this many consecutive skipped occurrences on, they share one record. */
const rangeMin = 33

export class OccurrenceChecker {
  private readonly sim: OccurrenceContext
  private readonly violated: Violated

  constructor(sim: OccurrenceContext, violated: Violated) {
    this.sim = sim
    this.violated = violated
  }

  // The following methods compute what is expected.

  /** Returns the definitions that may be in force at a time, oldest first. */
  possibleAt(story: ScheduleStory, trueMs: number): DefinitionChange[] {
    const { slackMs } = this.sim
    const possible: DefinitionChange[] = []
    for (const change of story.definitions) {
      if (change.outcome === 'refused' || trueMs <= change.invokedMs - slackMs) continue
      const isSure = change.outcome === 'done' && trueMs > change.answeredMs + slackMs
      if (isSure) possible.length = 0
      possible.push(change)
    }
    return possible
  }

  /** Returns whether the schedule should have an occurrence at this time. */
  hasOccurrenceAt(story: ScheduleStory, trueMs: number): Certainty {
    const { slackMs } = this.sim
    const { deletion } = story
    const [created] = story.definitions
    if (created === undefined || trueMs <= created.invokedMs - slackMs) return 'no'
    const isGone = deletion?.outcome === 'done' && trueMs > deletion.answeredMs + slackMs
    if (isGone) return 'no'
    const second = Math.floor((trueMs + epochMs) / 1_000)
    const isWhole = (trueMs + epochMs) % 1_000 === 0
    const words = this.possibleAt(story, trueMs).map(
      ({ rule }) => isWhole && hasSecond(rule, second),
    )
    if (!words.includes(true)) return 'no'
    // Deleting a schedule drops the occurrences whose tasks it had not created yet.
    if (deletion !== undefined && deletion.outcome !== 'refused') return 'maybe'
    const isSureToBe = created.outcome === 'done' && trueMs > created.answeredMs + slackMs
    return isSureToBe && !words.includes(false) ? 'yes' : 'maybe'
  }

  /** Returns whether the schedule was paused at this time, with no later catch-up. */
  isPaused(story: ScheduleStory, trueMs: number): Certainty {
    const { slackMs } = this.sim
    let word: Certainty = 'no'
    for (const { type, invokedMs, answeredMs, outcome } of story.pauses) {
      if (outcome === 'refused' || trueMs <= invokedMs - slackMs) continue
      const isSure = outcome === 'done' && trueMs > answeredMs + slackMs
      if (isSure) word = type === 'pause' ? 'yes' : 'no'
      else word = 'maybe'
    }
    if (word === 'no') return word
    // A resume with catch-up treats the whole pause as missed, so its occurrences may still run.
    const next = story.pauses.find(
      ({ type, outcome, answeredMs }) =>
        type === 'resume' && outcome !== 'refused' && answeredMs + slackMs >= trueMs,
    )
    return next?.catchUp === true ? 'maybe' : word
  }

  // The following methods check the stored records.

  /**
   * Describes a run up to `untilMs` that is missing or unfinished, or returns '' if there is none.
   */
  describeUnfinished(story: ScheduleStory, untilMs: number): string {
    for (const trigger of story.triggers) {
      const record = trigger.key === '' ? undefined : this.sim.recordOf(trigger.key)
      if (record !== undefined && !isEnd(record.state)) return `${trigger.key} is ${record.state}`
    }
    for (let ms = this.firstMs(story); ms <= untilMs; ms += 1_000) {
      if (this.hasOccurrenceAt(story, ms) !== 'no') {
        const name = nameOfRun(story.key, ms)
        const record = this.sim.recordOf(name) ?? this.findSkippedRange(story, ms, untilMs)
        const isOwed =
          this.hasOccurrenceAt(story, ms) === 'yes' && this.isPaused(story, ms) !== 'yes'
        if (record === undefined && isOwed) return `${name} has not come`
        if (record !== undefined && !isEnd(record.state)) return `${name} is ${record.state}`
      }
      story.checkedMs = ms
    }
    return ''
  }

  private firstMs(story: ScheduleStory): number {
    const fromMs = Math.max(story.definitions[0]?.invokedMs ?? 0, story.checkedMs + 1)
    return trueMsOf(firstSecond(fromMs))
  }

  /** Finds the shared record for a range of skipped occurrences that includes this time. */
  private findSkippedRange(
    story: ScheduleStory,
    trueMs: number,
    untilMs: number,
  ): TaskRecord | undefined {
    const fromMs = story.definitions[0]?.invokedMs ?? 0
    for (let lastMs = trueMs; lastMs <= untilMs; lastMs += 1_000) {
      const most = Math.ceil((lastMs - fromMs) / 1_000) + 1
      for (let count = rangeMin; count <= most; count += 1) {
        const record = this.sim.recordOf(`${nameOfRun(story.key, lastMs)}~skipped-${count}`)
        const firstMs = (record?.origin?.run?.firstMissedMs ?? Infinity) - epochMs
        if (firstMs <= trueMs) return record
      }
    }
    return undefined
  }

  /** Checks every second of the simulation, once it has ended. */
  judge(story: ScheduleStory, untilMs: number): void {
    for (let ms = this.sim.beganMs; ms <= untilMs; ms += 1_000) {
      this.judgeTime(story, ms, untilMs)
    }
    for (const { key, outcome } of story.triggers) {
      if (outcome !== 'done') continue
      this.sim.history.saw('triggered run')
      if (this.sim.recordOf(key) === undefined) this.violated(`${key} was triggered, and is lost`)
    }
    this.judgeBeforeDeletion(story, untilMs)
    this.judgeBackfills(story)
    this.judgeOverlap(story, untilMs)
  }

  /**
   * A deletion excuses only the last occurrences. A schedule handles its times in order, so every
   * occurrence before its last regular run must have a record.
   */
  private judgeBeforeDeletion(story: ScheduleStory, untilMs: number): void {
    if (story.deletion === undefined) return
    const undeleted = { ...story, deletion: undefined }
    let hasLaterRun = false
    for (let ms = trueMsOf(firstSecond(untilMs)); ms >= this.sim.beganMs; ms -= 1_000) {
      const record = this.sim.recordOf(nameOfRun(story.key, ms))
      hasLaterRun ||= record?.origin?.run?.source === 'SCHEDULE'
      if (record === undefined && hasLaterRun) this.judgeTime(undeleted, ms, untilMs)
    }
  }

  private judgeTime(story: ScheduleStory, trueMs: number, untilMs: number): void {
    const { history, recordOf } = this.sim
    const name = nameOfRun(story.key, trueMs)
    const word = this.hasOccurrenceAt(story, trueMs)
    const paused = this.isPaused(story, trueMs)
    const record =
      recordOf(name) ?? (word === 'yes' ? this.findSkippedRange(story, trueMs, untilMs) : undefined)
    // A run that is triggered exactly on a whole second has the name of an occurrence.
    const isTriggered = story.triggers.some(({ key }) => key === name)
    const isExtra = isTriggered || this.isBackfilled(story, trueMs, 'maybe')
    if (record === undefined) {
      if (word === 'yes' && paused !== 'yes') this.violated(`${name} is missing`)
      return
    }
    if (word === 'no' && !isExtra) {
      this.violated(`${name} is ${record.state}, and its schedule has no such time`)
      return
    }
    if (word === 'yes') history.saw('occurrence')
    if (record.state !== 'SKIPPED') {
      const source = record.origin?.run?.source
      const isOwn = source === 'SCHEDULE' || source === 'CATCHUP'
      if (paused === 'yes' && isOwn) this.violated(`${name} ran, and its schedule was paused then`)
      return
    }
    const reason = record.origin?.run?.skipReason ?? 'NONE'
    history.saw(`skipped ${reason}`)
    const fits = this.reasonFits(story, reason, paused)
    if (!fits)
      this.violated(`${name} is skipped for ${reason}, which its schedule gives no reason for`)
  }

  private reasonFits(story: ScheduleStory, reason: string, paused: Certainty): boolean {
    const { overlap, catchup } = story
    switch (reason) {
      case 'PAUSED':
        return paused !== 'no'
      case 'OVERLAP':
        // Only the newest occurrence waits for backfilled runs (SCHEDULE-40).
        if (overlap === 'TERMINATE_OTHER') return story.backfills.length > 0
        return overlap === 'SKIP' || overlap === 'CANCEL_OTHER'
      case 'BUFFER_FULL':
        return overlap === 'BUFFER_ONE'
      case 'CATCHUP_POLICY':
        return catchup !== 'ALL'
      case 'SCHEDULE_ENDED':
        return story.deletion !== undefined
      default:
        // No simulated outage is long enough to reach the catch-up window or limit.
        return false
    }
  }

  private isBackfilled(story: ScheduleStory, trueMs: number, least: 'maybe' | 'yes'): boolean {
    return story.backfills.some(({ fromMs, untilMs, outcome }) => {
      if (outcome === 'refused' || (least === 'yes' && outcome !== 'done')) return false
      return trueMs >= fromMs && trueMs < untilMs
    })
  }

  /** Checks that every occurrence in a backfill's range ran, even if it had been skipped before. */
  private judgeBackfills(story: ScheduleStory): void {
    for (const { fromMs, untilMs, outcome, invokedMs, answeredMs } of story.backfills) {
      if (outcome !== 'done') continue
      const before = this.possibleAt(story, invokedMs - this.sim.slackMs)
      const after = this.possibleAt(story, answeredMs + this.sim.slackMs + 1)
      const [only] = after
      if (after.length !== 1 || before.length !== 1 || before[0] !== only || only === undefined) {
        continue
      }
      for (let ms = trueMsOf(firstSecond(fromMs)); ms < untilMs; ms += 1_000) {
        if (!hasSecond(only.rule, Math.floor((ms + epochMs) / 1_000))) continue
        const name = nameOfRun(story.key, ms)
        const record = this.sim.recordOf(name)
        this.sim.history.saw('backfilled run')
        // A backfill leaves a buffered occurrence alone, and that may still be skipped later.
        if (record?.state === 'SKIPPED' && this.wasSkippedWhileBuffered(story, record, invokedMs))
          continue
        if (record === undefined || record.state === 'SKIPPED') {
          this.violated(`${name} is ${record?.state ?? 'missing'}, and a backfill was to run it`)
        }
      }
    }
  }

  private wasSkippedWhileBuffered(
    { overlap, deletion }: ScheduleStory,
    record: TaskRecord,
    backfillMs: number,
  ): boolean {
    const reason = record.origin?.run?.skipReason
    if (reason === 'SCHEDULE_ENDED') return deletion !== undefined
    if (reason === 'BUFFER_FULL') return overlap === 'BUFFER_ONE'
    // An occurrence that waits for backfilled runs gives way to the next (SCHEDULE-20, SCHEDULE-40).
    const isSkippedSince = record.createdAtMs - epochMs >= backfillMs - this.sim.slackMs
    const mayHaveWaited =
      overlap === 'CANCEL_OTHER' ||
      ((overlap === 'SKIP' || overlap === 'TERMINATE_OTHER') && isSkippedSince)
    return reason === 'OVERLAP' && mayHaveWaited
  }

  /**
   * Checks that, unless overlap is allowed, a run starts only after the previous run's last
   * attempt.
   */
  private judgeOverlap(story: ScheduleStory, untilMs: number): void {
    const { overlap, catchup, triggers, backfills } = story
    if (overlap === 'ALLOW_ALL' || triggers.length > 0 || backfills.length > 0) return
    const runs: { name: string; first: number; last: number }[] = []
    const fromMs = story.definitions[0]?.invokedMs ?? 0
    for (let ms = trueMsOf(firstSecond(fromMs)); ms <= untilMs; ms += 1_000) {
      const name = nameOfRun(story.key, ms)
      const attempts = this.sim.recordOf(name)?.attempts ?? []
      if (attempts.length === 0) continue
      this.sim.history.saw('overlap')
      runs.push({ name, first: attempts[0]?.token ?? 0, last: attempts.at(-1)?.token ?? 0 })
    }
    // An occurrence that replaces a run starts ahead of the missed occurrences that are waiting.
    if (catchup === 'ALL' && overlap.endsWith('_OTHER')) runs.sort((a, b) => a.first - b.first)
    for (const [at, { name, first }] of runs.entries()) {
      const before = runs[at - 1]
      if (before === undefined || first > before.last) continue
      this.violated(
        `${name} began at entry ${first}, and ${before.name} at ${before.last}: ${overlap}`,
      )
    }
  }

  // --------------------------------------------------------------------------------- deliveries

  /** Checks the scheduled time and the payload of a delivered occurrence. */
  arrived(story: ScheduleStory, arrival: Arrival): void {
    const { key, body, sentMs } = arrival
    const nominalMs = arrival.scheduledMs - epochMs
    if (this.hasOccurrenceAt(story, nominalMs) === 'no' && !this.isExtraRun(story, arrival)) {
      this.violated(`${key} is at ${nominalMs}, and its schedule has no such time`)
    }
    const atOnce = this.possibleAt(story, nominalMs)
    const later = story.definitions.filter(
      ({ invokedMs, outcome }) =>
        outcome !== 'refused' && invokedMs <= sentMs && invokedMs >= nominalMs - this.sim.slackMs,
    )
    const isExtra = this.isExtraRun(story, arrival)
    const allowed = [...atOnce, ...later, ...(isExtra ? story.definitions : [])]
    this.sim.history.saw('occurrence arrived')
    if (allowed.some((definition) => definition.body === body)) return
    const bodies = allowed.map((definition) => definition.body).join(' or ')
    this.violated(`${key} carried ${body}, and its schedule says ${bodies} by then`)
  }

  private isExtraRun(story: ScheduleStory, { key, scheduledMs }: Arrival): boolean {
    const isAsked = story.triggers.some(
      (trigger) => trigger.outcome !== 'refused' && (trigger.key === '' || trigger.key === key),
    )
    return isAsked || this.isBackfilled(story, scheduledMs - epochMs, 'maybe')
  }
}
