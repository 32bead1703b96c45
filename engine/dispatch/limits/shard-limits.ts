// One shard's two roles in rate and concurrency limits, which begin and end with its leadership. It
// needs permits for its own tasks (permits.ts), and it may be the home of some namespaces, whose
// permits it hands out (coordinator.ts).

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { isWaitList, waitListKey } from '#engine/dispatch/lanes/wait-list'
import { isTooLateToStart, qualifyQueue, siblingKey, type TaskRecord } from '#machine'
import { createHomeFinder, listShards } from '../coordinator/coordination.ts'
import type { WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import type { BucketStore } from '../coordinator/bucket-store.ts'
import { Coordinator, type CoordinatorOptions, refusal } from '../coordinator/coordinator.ts'
import { classifyScope, type LimitScope, type LimitView } from '../scopes/limit-view.ts'
import { type PermitAnswer, type PermitReport, permitLimits } from '../coordinator/permit-calls.ts'
import type { Overflow } from '../memory/overflow.ts'
import { AskPacer } from './ask-pacer.ts'
import { Permits, type PermitsOptions } from '../permits/permits.ts'
import type { StartCondition } from '../pass/start-conditions.ts'

/** The calls that shards make to each other for their limits. */
export interface LimitCalls {
  permits: { readonly request: PermitReport; readonly answer: PermitAnswer }
  /** Asks a shard to call `permits` at the shard `home`. */
  requestReport: { readonly request: { readonly home: RaftGroupId }; readonly answer: object }
}

export interface ShardLimitsOptions {
  readonly shard: RaftGroupId
  readonly shardCount: () => number
  readonly view: LimitView
  /** Returns false after a restart, until `view` has all limits that were set before. */
  readonly isViewCurrent: () => boolean
  readonly agingMsOf: (namespace: string, queue: string) => number
  readonly clock: Clock
  readonly due: () => DueTasks
  /** The shard's lines, where limited tasks wait for permits. Jobs wait for workers there too. */
  readonly waiting: WaitingTasks
  readonly overflow: Overflow
  /** Runs the leader scheduler soon. */
  readonly requestPass: () => void
  readonly buckets?: BucketStore
  /** The shards of a node share this map. */
  readonly silences?: PermitsOptions['silences']
  readonly onGiveUp?: CoordinatorOptions['onGiveUp']
  readonly call: <N extends keyof LimitCalls>(
    shard: RaftGroupId,
    name: N,
    request: LimitCalls[N]['request'],
    timeoutMs: number,
  ) => Promise<LimitCalls[N]['answer']>
}

/** A shard that cannot be reached in this time loses its place to the others. */
const callShardTimeoutMs = 500

/**
 * When a task has got a permit and then finds a pause or a failing host, this many more leave its
 * line without permits, since the same probably holds them back. Otherwise each task of a paused
 * backlog would cost a round trip to the coordinator. One that is not held back rejoins the line.
 */
const releasedBehindMax = 100

interface Leadership {
  readonly term: number
  readonly sinceMs: number
  readonly permits: Permits
  coordinator?: Coordinator
}

export class ShardLimits {
  readonly waiting: WaitingTasks
  readonly overflow: Overflow
  readonly view: LimitView
  readonly askPacer: AskPacer
  readonly #options: ShardLimitsOptions
  #leadership: Leadership | undefined
  #firstSequence = 0

  constructor(options: ShardLimitsOptions) {
    this.#options = options
    this.view = options.view
    this.askPacer = new AskPacer(options.clock)
    this.waiting = options.waiting
    this.overflow = options.overflow
    this.waiting.listen((line) => this.permits?.noteChange(line))
  }

  /** This is undefined unless the shard leads, and knows its leases and their limits. */
  get permits(): Permits | undefined {
    return this.#leadership?.permits
  }

  /** Called before each pass of a leader that has applied all earlier entries. */
  begin(term: number): void {
    this.askPacer.beginPass(this.#options.due().readyCount > 0)
    const current = this.#leadership
    if (current?.term === term) {
      current.permits.planReports()
      current.coordinator?.announceRefill()
      return
    }
    this.follow()
    this.waiting.followMachine()
    if (this.#options.isViewCurrent()) this.#lead(term)
  }

  follow(): void {
    this.#leadership?.permits.stop()
    this.#leadership?.coordinator?.stop()
    this.#leadership = undefined
  }

  audit(isFull: boolean): void {
    this.waiting.audit(isFull, (line) => this.permits?.auditLine(line))
    this.permits?.audit(isFull)
    this.#leadership?.coordinator?.audit(isFull)
  }

  /** Prepares to lead again within the same term. Call it after `follow`. */
  reset(): void {
    this.waiting.reset()
    // Coordinators ignore a report unless its number is the highest of its term.
    this.#firstSequence += 2 ** 32
  }

  /** Called when the catalog has changed, since a limit may have been raised. */
  resourcesChanged(): void {
    this.#leadership?.coordinator?.serve()
  }

  /** Returns whether a task that is reserved for a worker cannot start without a new permit. */
  needsPermit({ key, line }: WaitingTask): boolean {
    const scopes = this.view.scopesOfLine(line)
    return scopes.length > 0 && this.permits?.held.has(key, scopes) !== true
  }

  /**
   * Returns the scopes for which a task lacks a permit, or undefined if it may start. A task that
   * is too late to start needs no permit, because it makes no attempt.
   */
  findLackingScopes(task: TaskRecord, asOfMs: number): readonly LimitScope[] | undefined {
    const scopes = this.view.scopesOfTask(task)
    if (scopes.length === 0 || isTooLateToStart(task, asOfMs, this.#options.due().machine.level))
      return undefined
    return this.permits?.held.has(task.key, scopes) === true ? undefined : scopes
  }

  /** Spends the permit of a task whose lease is being planned, if it has one. */
  spendPermit(task: TaskRecord, asOfMs: number): void {
    if (isTooLateToStart(task, asOfMs, this.#options.due().machine.level))
      this.permits?.held.release(task.key)
    else this.permits?.held.spend(task.key)
  }

  /** The start condition of jobs, which have asked for their permits before. */
  readonly condition: StartCondition = {
    waitListFor: (task, asOfMs) => this.findLackingScopes(task, asOfMs) && nameWaitList(task),
    acquire: (task, asOfMs) => this.spendPermit(task, asOfMs),
  }

  /**
   * The start condition of webhooks and messages. It also lets those pass that may ask in place, so
   * the caller gives them to `AskingTasks`, and calls `spendPermit` when it plans a lease.
   */
  readonly inPlaceCondition: StartCondition = {
    waitListFor: (task, asOfMs) => {
      const scopes = this.findLackingScopes(task, asOfMs)
      if (scopes === undefined) return undefined
      if (!this.#mayAskInPlace(task, scopes)) return nameWaitList(task)
      // A single shard has nobody to get ahead of (LIMIT-41).
      if (this.#options.shardCount() > 1)
        this.askPacer.noteRequest(qualifyQueue(task.key, task.definition.queue))
      return undefined
    },
  }

  /**
   * A task that asks in place and is refused has held a slot in vain, and costs three lines of
   * reports instead of one. So it joins its line at once if an earlier task of its key still waits,
   * or while the coordinator is silent. Tasks under a shared limit always do, because the
   * coordinator must also see all of them to choose the most urgent.
   */
  #mayAskInPlace(task: TaskRecord, [scope = '', shared]: readonly LimitScope[]): boolean {
    const { permits } = this
    if (shared !== undefined || classifyScope(scope) !== 'KEY') return false
    if (permits === undefined || !permits.canAsk(task)) return false
    // The task must not pass an earlier one that waits in its line, for memory, or with a permit.
    const isBehind =
      this.waiting.hasOlderTask(task) ||
      permits.held.hasReturnedTask(scope) ||
      this.overflow.holdsBack(task)
    return !isBehind
  }

  /** Moves a taken task to a wait list. `isHostBusy` tells whether it only lacks a connection. */
  park(task: TaskRecord, waitList: string, isHostBusy: () => boolean): void {
    const { key } = task
    const line = this.permits?.held.findLine(key)
    // A task that only lacks a connection keeps its permit and its place, until the permit expires.
    // If it had to ask again for each free connection, a backlog without limits would always take
    // that connection before a distant coordinator has answered.
    const keepsPermit = line !== undefined && isHostBusy()
    if (!keepsPermit) this.permits?.held.release(key)
    if (isWaitList(waitList, 'limit')) return this.waiting.park(task, waitList)
    this.#options.due().park(key, waitList, keepsPermit ? 'byAge' : undefined)
    if (line === undefined || keepsPermit) return
    // The rest of the line is held back too, and should not need a permit each to find that out.
    for (let i = 0; i < releasedBehindMax; i += 1) this.waiting.releaseFirst(line)
  }

  answerReport(report: PermitReport): Promise<PermitAnswer> {
    return this.#startCoordinator()?.answer(report) ?? Promise.resolve(refusal)
  }

  reportTo(home: RaftGroupId): void {
    this.permits?.reportTo(home)
  }

  #lead(term: number): void {
    const { shard, shardCount, view, clock, due, requestPass, call } = this.#options
    const permits = new Permits({
      shard,
      term,
      view,
      clock,
      requestPass,
      agingMsOf: this.#options.agingMsOf,
      homeOf: createHomeFinder(shardCount()),
      silences: this.#options.silences ?? new Map(),
      due: due(),
      waiting: this.waiting,
      firstSequence: this.#firstSequence,
      send: (home, report) => call(home, 'permits', report, permitLimits.timeoutMs),
    })
    this.#leadership = { term, sinceMs: clock.monotonicMs(), permits }
  }

  /** The first report starts the coordinator. A new leader of a home sends one itself. */
  #startCoordinator(): Coordinator | undefined {
    const leadership = this.#leadership
    if (leadership === undefined || leadership.coordinator) return leadership?.coordinator
    const { shard, shardCount, view, clock, buckets, call } = this.#options
    const { term, sinceMs } = leadership
    leadership.coordinator = new Coordinator({
      view,
      clock,
      term,
      sinceMs,
      onGiveUp: this.#options.onGiveUp,
      callShard: (other) => call(other, 'requestReport', { home: shard }, callShardTimeoutMs),
      shards: listShards(shardCount()),
      buckets,
    })
    return leadership.coordinator
  }
}

/** Names the wait list on which the task's queue waits for permits. */
export function nameWaitList({ key, definition }: TaskRecord): string {
  return waitListKey({ type: 'limit', scope: siblingKey(key, definition.queue) })
}
