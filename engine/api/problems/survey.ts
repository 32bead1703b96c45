// A survey is the raw data behind the problem list: the statistics of all shards, summed by queue
// and by receiver, and the connected workers. Other files decide what counts as a problem.

import type { Overrun } from '#engine/dispatch/workers/overrun-tally'
import type { UnreadableCount } from '#engine/dispatch/workers/unreadable-tasks'
import type { RaftGroupId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import { joinReceivers, type ReceiverStats } from '#engine/dispatch/admissions/receiver-stats'
import type { FailureSample } from '#engine/shard/stats/failure-samples'
import type { Missed } from '#engine/shard/stats/missed-tally'
import type {
  FailingSchedule,
  PausedGroup,
  ScheduleGroup,
} from '#engine/shard/stats/schedule-troubles'
import type {
  ConditionsQuery,
  QueueDetails,
  ShardConditions,
} from '#engine/leader/reports/shard-conditions'
import type { BlockReason } from '#engine/leader/reports/wait-reason'
import { joinKey, type QualifiedName, splitKey } from '#machine'
import type { ShardContext } from '../request/context.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { completeSettledCount } from '../tasks/reads/settled-count.ts'
import type { ListedWorker } from '../workers/list-workers.ts'

export interface SurveyContext extends ShardContext {
  readonly workers: () => Promise<readonly ListedWorker[]>
}

export class QueueTotals {
  readonly namespace: string
  readonly id: string
  /** The dead letters that are still open. A rerun has done the work of the `settled` ones. */
  dead = 0
  settled = 0
  retrying = 0
  /** The number of attempts that started in the last minute. `failed` covers the same minute. */
  started = 0
  failed = 0
  lateMs = 0
  blockedHost = ''
  dueCount = 0
  firstDeadMs: number | undefined
  firstRetryMs: number | undefined
  deadSample: FailureSample | undefined
  retryingSample: FailureSample | undefined
  readonly limitedBy = new Set<BlockReason>()
  /** The number of due tasks that wait for a worker, for each handler name. */
  readonly handlers = new Map<string, number>()
  readonly paused: PausedGroup[] = []
  readonly failing: ScheduleGroup<FailingSchedule>[] = []
  readonly missed: Missed[] = []
  readonly unreadable: UnreadableCount[] = []
  readonly overruns: Overrun[] = []

  constructor(name: QualifiedName) {
    this.namespace = name.namespace
    this.id = name.id
  }

  addDetails(details: QueueDetails): void {
    this.dueCount += details.dueCount
    this.firstDeadMs = earliest(this.firstDeadMs, details.firstDeadMs)
    this.firstRetryMs = earliest(this.firstRetryMs, details.firstRetryMs)
    this.deadSample = laterSample(this.deadSample, details.dead)
    this.retryingSample = laterSample(this.retryingSample, details.retrying)
    for (const reason of details.limitedBy) this.limitedBy.add(reason)
    for (const [handler, count] of details.handlers) {
      this.handlers.set(handler, (this.handlers.get(handler) ?? 0) + count)
    }
  }
}

export class Survey {
  /** Shards that did not answer. */
  readonly unreadShards: readonly number[]
  /** Shards whose leader has yet to read all its schedules and missed runs. */
  readonly unfinishedShards: readonly number[]
  /** An upper bound on the delay of any due tasks that the shards did not inspect. */
  readonly unseenLateMs: number
  /** Whether some shard is still counting its due tasks. */
  readonly isCounting: boolean
  /** The longest time that any inspected task has been overdue. */
  private readonly queues = new Map<string, Map<string, QueueTotals>>()
  private readonly receivers = new Map<string, ReceiverStats[]>()
  private readonly workers: ReadonlyMap<string, readonly ListedWorker[]>

  /** `answers` is in shard order, with undefined for a shard that did not respond. */
  constructor(
    answers: readonly (ShardConditions | undefined)[],
    workers: readonly ListedWorker[] = [],
  ) {
    const shardsWhere = (holds: (answer: ShardConditions | undefined) => boolean): number[] =>
      answers.flatMap((answer, at) => (holds(answer) ? [at + 1] : []))
    this.unreadShards = shardsWhere((answer) => answer === undefined)
    this.unfinishedShards = shardsWhere((answer) => answer?.hasAllPaused === false)
    this.isCounting = answers.some((answer) => answer?.isCounting === true)
    this.unseenLateMs = Math.max(0, ...answers.map((answer) => answer?.unseenLateMs ?? 0))
    this.workers = Map.groupBy(workers, ({ namespace }) => namespace)
    for (const answer of answers) if (answer !== undefined) this.add(answer)
  }

  static async take(
    context: SurveyContext,
    query: ConditionsQuery,
    timeoutMs: number,
  ): Promise<Survey> {
    const [answers, workers] = await Promise.all([
      askShards(context, query, timeoutMs),
      query.readsDetails === true ? context.workers() : [],
    ])
    return new Survey(answers, workers)
  }

  /** Returns the namespace's queues for which any shard reported data. */
  queuesOf(namespace: string): ReadonlyMap<string, QueueTotals> {
    return this.queues.get(namespace) ?? new Map()
  }

  receiversOf(namespace: string): ReceiverStats[] {
    return joinReceivers(this.receivers.get(namespace) ?? [])
  }

  workersOf(namespace: string): readonly ListedWorker[] {
    return this.workers.get(namespace) ?? []
  }

  private add(answer: ShardConditions): void {
    for (const [key, dead, retrying, started, failed, lateMs, blockedHost] of answer.queues) {
      const totals = this.getOrCreateTotals(key)
      totals.dead += dead
      totals.retrying += retrying
      totals.started += started
      totals.failed += failed
      totals.lateMs = Math.max(totals.lateMs, lateMs)
      totals.blockedHost ||= blockedHost
    }
    for (const { queue, count } of answer.settled ?? []) {
      const totals = this.getOrCreateTotals(queue)
      totals.dead = Math.max(0, totals.dead - count)
      totals.settled += count
    }
    for (const details of answer.details ?? [])
      this.getOrCreateTotals(details.queue).addDetails(details)
    for (const group of answer.paused) this.getOrCreateTotals(group.queue).paused.push(group)
    for (const group of answer.failing ?? [])
      this.getOrCreateTotals(group.queue).failing.push(group)
    for (const row of answer.missed ?? []) this.getOrCreateTotals(row.queue).missed.push(row)
    for (const row of answer.unreadable ?? [])
      this.getOrCreateTotals(row.queue).unreadable.push(row)
    for (const row of answer.overruns ?? []) this.getOrCreateTotals(row.queue).overruns.push(row)
    for (const [namespace, stats] of answer.receivers ?? []) {
      const hosts = stats.map((one) => ({ ...one, host: targetOfHost(one.host) }))
      this.receivers.set(namespace, (this.receivers.get(namespace) ?? []).concat(hosts))
    }
  }

  private getOrCreateTotals(key: string): QueueTotals {
    const { namespace, id } = splitKey(key)
    const queues = this.queues.get(namespace) ?? new Map<string, QueueTotals>()
    this.queues.set(namespace, queues)
    const totals = queues.get(id) ?? new QueueTotals({ namespace, id })
    queues.set(id, totals)
    return totals
  }
}

/**
 * Thousands of healthy receivers would hold up calls at every scrape, so each shard first reports
 * only those that are in trouble there. Whether they are failing depends on their successes on the
 * other shards too, which a second round fetches.
 */
async function askShards(
  context: SurveyContext,
  query: ConditionsQuery,
  timeoutMs: number,
): Promise<(ShardConditions | undefined)[]> {
  const ask = (shard: RaftGroupId, asked: ConditionsQuery, deadlineMs: number) =>
    context.router.call(shard, 'conditions', asked, deadlineMs).catch(ignoreSchedulerError)
  const answers = await onEveryShard(context, { timeoutMs }, async (shard, deadlineMs) => {
    const answer = await ask(shard, { ...query, receivers: [] }, deadlineMs)
    if (!answer?.settled?.length) return answer
    const settled = answer.settled.map((one) =>
      completeSettledCount(context, { shard, deadlineMs }, one),
    )
    return { ...answer, settled: await Promise.all(settled) }
  })
  const failed = answers
    .flatMap((answer) => answer?.receivers ?? [])
    .flatMap(([namespace, stats]) =>
      stats
        .filter(({ failureCount }) => failureCount > 0)
        // The list joins a host's HTTP and HTTPS attempts.
        .flatMap(({ host }) => ['http:', 'https:'].map((to) => host.replace(/^https?:/, to)))
        .map((host) => joinKey(namespace, host)),
    )
  if (failed.length === 0) return answers
  const wanted = new Set(failed)
  const again = { ...query, readsDue: false, readsSchedules: false, receivers: [...wanted] }
  return await onEveryShard(context, { timeoutMs }, async (shard, deadlineMs) => {
    const first = answers[shard - 1]
    const second = first && (await ask(shard, again, deadlineMs))
    if (first === undefined || second === undefined) return undefined
    // A host that first failed between the rounds lacks successes, so its first report stays.
    const select = ({ receivers = [] }: ShardConditions, isWanted: boolean) =>
      receivers.map(
        ([name, all]) =>
          [name, all.filter(({ host }) => wanted.has(joinKey(name, host)) === isWanted)] as const,
      )
    return { ...first, receivers: [...select(first, false), ...select(second, true)] }
  })
}

/**
 * Reduces a URL origin or `connection NAME` to the bare host or name, which is the form that task
 * filters and failure records use.
 */
export const targetOfHost = (host: string): string =>
  URL.parse(host)?.host ?? host.replace('connection ', '')

export function ignoreSchedulerError(error: unknown): undefined {
  if (error instanceof SchedulerError) return undefined
  throw error
}

export function laterSample(
  a: FailureSample | undefined,
  b: FailureSample | undefined,
): FailureSample | undefined {
  return (b?.atMs ?? -1) > (a?.atMs ?? -1) ? b : a
}

/** Returns the earlier of two times. Undefined and 0 both mean that there is no time. */
export function earliest(a: number | undefined, b: number | undefined): number | undefined {
  return a && b ? Math.min(a, b) : a || b
}
