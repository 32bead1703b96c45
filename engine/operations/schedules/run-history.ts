// Reads what a shard knows about a schedule's past times, for one page of a backfill. It combines
// the records of runs, the buffer, and the outcomes that the schedule remembers of removed records.
// Below feature level 17 there are no outcomes, so every removed record counts as forgotten.
//   SCHEDULE-41. The lack of a record never shows that a time was missed. That takes a record or an
//       outcome which says so, or a time that the schedule has not reached or did not exist for.
//   SCHEDULE-44. A time before the creation is unknown if a run at one of the schedule's former
//       times may have covered its period.

import { operationLimits } from '#engine/api/operations/operation-limits'
import type { CallContext } from '#engine/api/request/context'
import { deadlineOf, type Located, readShard } from '#engine/api/request/shard-calls'
import type { TimesContext } from '#engine/api/schedules/schedule-calls'
import type { Evaluator } from '#engine/schedule/index'
import {
  hasForgotten,
  isOwn,
  lifeOf,
  occurrenceKey,
  type OccurrenceOutcome,
  type RememberedOutcomes,
  type RunSource,
  type ScheduleRecord,
  type TaskRecord,
  wasPassedOver,
} from '#machine'

/** If a schedule has more records than this, we do not read them all, and assume the worst. */
const auditedRecordsMax = 5_000

export interface HistorySource {
  readonly context: TimesContext
  readonly name: Located
  readonly schedule: ScheduleRecord
  readonly call: CallContext
}

/** What a record or an outcome says about its own time. */
export type Entry = Pick<
  OccurrenceOutcome,
  'source' | 'skipReason' | 'listedTimes' | 'isPassedOver'
>

type KnownRun = Entry & { readonly nominalMs: number }

interface SkippedRange {
  readonly firstMs: number
  readonly lastMs: number
  /** The spec that the schedule had then. Without it, only the two bounds are known. */
  readonly times: Uint8Array | undefined
}

/** Says which of the runs that the schedule has counted still have a record or an outcome. */
interface Audit {
  readonly knowsAllRuns: boolean
  /** The same for manual and backfilled runs alone. */
  readonly knowsExtraRuns: boolean
}

export class RunHistory {
  readonly #source: HistorySource
  readonly #records = new Map<number, Entry | undefined>()
  #remembered: RememberedOutcomes | undefined
  #outcomes = new Map<number, Entry>()
  #audit: Promise<Audit> | undefined

  constructor(source: HistorySource) {
    this.#source = source
  }

  /** Reads the records of these times, so that `find` can answer for them. */
  async load(times: readonly number[]): Promise<void> {
    const { context, name, call } = this.#source
    const wanted = times.filter((nominalMs) => !this.#records.has(nominalMs))
    for (let from = 0; from < wanted.length; from += operationLimits.pageMax) {
      const page = wanted.slice(from, from + operationLimits.pageMax)
      // The shard answers for a buffered run too, with the record that it will have.
      const tasks = page.map((nominalMs) => occurrenceKey(name.key, nominalMs))
      // The outcomes come last, so they include every record that an earlier read has missed.
      const isLast = from + page.length === wanted.length
      const read = isLast ? { tasks, outcomesOf: name.key } : { tasks }
      const answer = await readShard(context, name.shard, read, call)
      for (const [at, nominalMs] of page.entries()) {
        this.#records.set(nominalMs, toEntry(answer.tasks[at]))
      }
      if (isLast) this.#remember(answer.remembered)
    }
  }

  #remember(remembered: RememberedOutcomes | undefined): void {
    this.#remembered = remembered
    const singles = remembered?.outcomes.filter(({ range }) => range === undefined) ?? []
    this.#outcomes = new Map(singles.map((outcome) => [outcome.nominalMs, outcome]))
  }

  /**
   * Finds the entry of a loaded time. One that has run outweighs a later skip: a time that was
   * backfilled during a long pause is recorded as skipped when the pause ends.
   */
  find(nominalMs: number): Entry | undefined {
    const entries = [this.#records.get(nominalMs), this.#outcomes.get(nominalMs)]
    return entries.find((entry) => entry && !entry.isPassedOver) ?? entries[0] ?? entries[1]
  }

  /**
   * Takes loaded times that have no entry or only a skip, and returns those that certainly have not
   * run. A calendar may have moved a time's run back by up to `moveMs`.
   */
  async findMissed(
    times: readonly number[],
    evaluator: Evaluator,
    moveMs: number,
  ): Promise<Set<number>> {
    const { schedule } = this.#source
    const { settledMs, isExhausted } = lifeOf(schedule)
    const early = times.filter((timeMs) => timeMs <= schedule.createdAtMs)
    const missed = new Set(await this.#findMissedBeforeCreation(early, evaluator))
    // A time that the schedule has not decided yet usually lies in a pause.
    const pendingAfterMs = isExhausted ? Infinity : Math.max(settledMs, schedule.createdAtMs)
    const isLeftOut = (timeMs: number): boolean =>
      timeMs > pendingAfterMs || this.find(timeMs) !== undefined
    const others = times.filter((timeMs) => !missed.has(timeMs))
    const ranges = await this.#readSkippedRanges(others.filter((timeMs) => !isLeftOut(timeMs)))
    for (const timeMs of others) {
      if (!isLeftOut(timeMs) && !ranges.some((range) => this.#contains(range, timeMs))) continue
      // The schedule has not run this time, but an earlier backfill may have.
      if (this.#isRemembered(timeMs - moveMs) || (await this.#knowsExtraRuns())) missed.add(timeMs)
    }
    return missed
  }

  /**
   * Takes times before the creation, and returns those whose periods cannot have run (SCHEDULE-44).
   * After a change of zone, for example, the months that were backfilled have other times.
   */
  async #findMissedBeforeCreation(times: number[], evaluator: Evaluator): Promise<number[]> {
    if (times.length === 0 || !(await this.#knowsAllRuns())) return []
    const { createdAtMs } = this.#source.schedule
    const firstMs = evaluator.next(createdAtMs) ?? createdAtMs + 1
    const runs = await this.#readRunsBefore(firstMs)
    if (runs === undefined) return []
    const atFormerTimes = runs.filter(
      ({ nominalMs, listedTimes = [nominalMs] }) =>
        !evaluator.occursAt(nominalMs) && !listedTimes.every((ms) => evaluator.isListed(ms)),
    )
    if (atFormerTimes.some(({ nominalMs }) => nominalMs <= createdAtMs)) return []
    // A manual run just after the creation is a trial, and says nothing about the schedule's times.
    if (atFormerTimes.every(({ source }) => source === 'MANUAL')) return times
    // The schedule has run in the period that contains its creation.
    return times.filter((timeMs) => (evaluator.next(timeMs) ?? Infinity) <= createdAtMs)
  }

  /** Reads the known runs of earlier times. Returns undefined if there are too many records. */
  async #readRunsBefore(untilMs: number): Promise<KnownRun[] | undefined> {
    const { context, name, schedule, call } = this.#source
    // A run moves from the buffer to a record and then to an outcome, so this order misses none.
    const runs: KnownRun[] = lifeOf(schedule).buffer.filter(({ isRedriven }) => !isRedriven)
    let recordCount = 0
    for await (const { tasks } of this.#scan(0, untilMs)) {
      for (const task of tasks) {
        const entry = toEntry(task)
        if (entry && task.origin) runs.push({ ...entry, nominalMs: task.origin.nominalMs })
      }
      recordCount += tasks.length
      if (recordCount > auditedRecordsMax) return undefined
    }
    const { remembered } = await readShard(context, name.shard, { outcomesOf: name.key }, call)
    runs.push(...(remembered?.outcomes ?? []))
    return runs.filter(({ nominalMs, isPassedOver }) => nominalMs < untilMs && !isPassedOver)
  }

  /** Returns whether a run at this time would have left an outcome that is still kept. */
  #isRemembered(timeMs: number): boolean {
    const remembered = this.#remembered
    if (remembered === undefined) return false
    return timeMs >= Math.max(remembered.forgottenUntilMs, remembered.keptFromMs)
  }

  async #knowsAllRuns(): Promise<boolean> {
    const remembered = this.#remembered
    if (remembered !== undefined && !hasForgotten(remembered)) return true
    if (remembered !== undefined && remembered.forgottenUntilMs > 0) return false
    return (await (this.#audit ??= this.#auditRuns())).knowsAllRuns
  }

  async #knowsExtraRuns(): Promise<boolean> {
    const { runs, ownRuns } = lifeOf(this.#source.schedule).counts
    return runs === ownRuns || (await (this.#audit ??= this.#auditRuns())).knowsExtraRuns
  }

  /**
   * Compares the schedule's counts with its records and outcomes. If they agree, no run has been
   * forgotten, even though the schedule has not always kept outcomes.
   */
  async #auditRuns(): Promise<Audit> {
    const { schedule } = this.#source
    const sources = new Map<number, RunSource>()
    for (const { nominalMs, state, source, isRerun } of this.#remembered?.outcomes ?? []) {
      if (state !== 'SKIPPED' && !isRerun) sources.set(nominalMs, source)
    }
    let counts: { readonly runs: number; readonly ownRuns: number } | undefined
    let recordCount = 0
    for await (const { tasks, schedules } of this.#scan(0, Date.UTC(2200, 0, 1))) {
      // Runs that started since the page began must not make up for lost ones, so the counts are
      // those of the moment at which the newest records were read.
      counts ??= lifeOf(schedules[0] ?? schedule).counts
      for (const { state, origin } of tasks) {
        if (state === 'SKIPPED' || origin?.run?.scheduleNumber !== schedule.number) continue
        sources.set(origin.nominalMs, origin.run.source)
      }
      recordCount += tasks.length
      if (recordCount >= auditedRecordsMax) break
    }
    const { runs, ownRuns } = counts ?? lifeOf(schedule).counts
    const extraCount = [...sources.values()].filter((source) => !isOwn(source)).length
    return { knowsAllRuns: sources.size >= runs, knowsExtraRuns: extraCount >= runs - ownRuns }
  }

  /** Reads the ranges of skips that may contain some of these times. */
  async #readSkippedRanges(times: readonly number[]): Promise<SkippedRange[]> {
    if (times.length === 0) return []
    const ranges: SkippedRange[] = []
    for (const { nominalMs: lastMs, range } of this.#remembered?.outcomes ?? []) {
      if (range !== undefined) ranges.push({ firstMs: range.firstMs, lastMs, times: range.times })
    }
    // A range is stored under its last time, and the shard looks only a little way beyond the end
    // of a scan. So the scan includes the loaded runs that an earlier backfill has put in between.
    const newestMs = this.#records.keys().reduce((a, b) => Math.max(a, b))
    for await (const { tasks } of this.#scan(Math.min(...times), newestMs + 1)) {
      for (const task of tasks) {
        if (task.state !== 'SKIPPED' || task.origin?.run === undefined) continue
        const { nominalMs, run } = task.origin
        const firstMs = run.times === undefined ? nominalMs : run.firstMissedMs
        // A rerun of the record has done the work of its last time.
        const lastMs = wasPassedOver(task) ? nominalMs : nominalMs - 1
        ranges.push({ firstMs, lastMs, times: run.times })
      }
    }
    return ranges
  }

  /** A range contains only the times that the schedule had then, which an update may have changed. */
  #contains({ firstMs, lastMs, times }: SkippedRange, timeMs: number): boolean {
    if (timeMs < firstMs || timeMs > lastMs) return false
    if (timeMs === firstMs || timeMs === lastMs) return true
    if (times === undefined) return false
    const { context, schedule } = this.#source
    return context.cache.timesOf({ ...schedule, spec: times }).evaluator.next(timeMs - 1) === timeMs
  }

  /** Yields pages of the schedule's records, the newest first. The last may reach below `fromMs`. */
  async *#scan(
    fromMs: number,
    untilMs: number,
  ): AsyncGenerator<{ tasks: readonly TaskRecord[]; schedules: readonly ScheduleRecord[] }> {
    const { context, name, call } = this.#source
    const limit = operationLimits.pageMax
    const scope = { namespace: name.namespace, filter: { scheduleId: name.id }, stale: false }
    const query = { kind: 'occurrence', ...scope, scanMax: limit, limit } as const
    for (let beforeMs = untilMs; beforeMs > fromMs;) {
      const list = { ...query, afterId: String(beforeMs) }
      const page = await context.router.call(name.shard, 'list', list, deadlineOf(context, call))
      yield page
      beforeMs = Number(page.nextAfterId ?? fromMs)
    }
  }
}

function toEntry(task: TaskRecord | undefined): Entry | undefined {
  // A caller's task can have the key of an occurrence (ID-1).
  if (task?.origin === undefined) return undefined
  const { source = 'SCHEDULE', skipReason = 'NONE', listedTimes } = task.origin.run ?? {}
  return {
    source,
    ...(skipReason !== 'NONE' && { skipReason }),
    ...(listedTimes && { listedTimes }),
    ...(wasPassedOver(task) && { isPassedOver: true }),
  }
}
