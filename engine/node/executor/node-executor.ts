// This node's executor: its slots, its session with each shard, and reports to remote leaders.
//   STEAL-1. A result is reported until a leader records or rejects it: the leader that granted the
//       lease may be gone.
//   STEAL-5. A report that gets no answer delays later results and renewals only briefly. If they
//       waited for its timeout, two lost reports would end the session of a healthy node.

import type { ClusterIdentity } from '#engine/dispatch/executors/build-attempt'
import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { ExecutorReport } from '#engine/cluster/metadata/node-status'
import type { Router } from '#engine/cluster/router'
import type { Executor } from '#engine/delivery/attempt'
import type { HostConnections } from '#engine/delivery/host-connections'
import type { Slots } from '#engine/kernel/load/dispatch-window'
import {
  type Egress,
  ExecutorSession,
  type SessionReport,
  type TargetGuard,
} from '#engine/dispatch/executors/executor-session'
import type { TaskTracer } from '#engine/shard/task-tracer'
import type { RevokedLease, TaskRecord } from '#machine'
import type { SlowStart } from '#engine/dispatch/slots/slow-start'

/** Timeout of a report to the shard's leader; it is then retried. */
const reportTimeoutMs = 3_000
/** The next report waits this long at most for the answer to the last one (STEAL-5). */
const answerWaitMsMax = 150
/** Results for a remote leader are batched for this long. */
const gatherMs = 5

export interface NodeExecutorOptions {
  /** The session of this process: the same number at every shard. */
  readonly sessionId: number
  readonly nodeId: number
  readonly ttlMs: number
  readonly clock: Clock
  readonly executor: Executor
  /** Returns the configured number of slots. */
  readonly slotsMax: () => number
  readonly egress?: Egress
  readonly slowStart: SlowStart
  readonly targets?: TargetGuard
  readonly connections?: HostConnections
  readonly tracer?: TaskTracer | undefined
  readonly cluster?: () => ClusterIdentity | undefined
  readonly router: () => Router
  /** Uniform in [0, 65536): the jitter of retries. */
  readonly random: () => number
  /** If so, the local leader scheduler reports the shard's results. */
  readonly isLedHere: (raftGroup: RaftGroupId) => boolean
  readonly onStart?: (task: TaskRecord) => void
  /** An attempt ended: a slot is free. */
  readonly onResult: (raftGroup: RaftGroupId) => void
}

export class NodeExecutor {
  readonly sessions = new Map<RaftGroupId, ExecutorSession>()
  private readonly options: NodeExecutorOptions
  /** Starts attempts, and counts them. */
  private readonly counted: Pick<Executor, 'start'>
  private reserved = 0
  private readonly gathering = new Set<RaftGroupId>()
  /** Each shard's newest report, while it has no answer. */
  private readonly unanswered = new Map<RaftGroupId, SessionReport>()
  readonly slots: Slots = {
    reserve: (wanted) => {
      const { executor, slowStart, clock } = this.options
      const allowed = slowStart.room(clock.monotonicMs())
      const taken = Math.max(
        0,
        Math.min(wanted, executor.room - this.reserved, allowed - this.reserved),
      )
      if (taken < wanted && allowed < executor.room) slowStart.recordHeldBack()
      this.reserved += taken
      return taken
    },
    release: (count) => {
      this.reserved -= count
    },
  }

  constructor(options: NodeExecutorOptions) {
    this.options = options
    const { executor, slowStart } = options
    this.counted = {
      start: (attempt, done) => {
        slowStart.started()
        return executor.start(attempt, done)
      },
    }
  }

  /** Slots that are neither in use nor reserved. */
  get room(): number {
    const { executor, slowStart, clock } = this.options
    return Math.min(executor.room, slowStart.room(clock.monotonicMs())) - this.reserved
  }

  get concurrency(): number {
    return this.options.executor.room + this.options.executor.inFlight
  }

  /** Attempts run here, or their results are not recorded yet. */
  get hasWork(): boolean {
    return [...this.sessions.values()].some(({ hasWork }) => hasWork)
  }

  status(): ExecutorReport {
    let forOthers = 0
    for (const { group, runningCount } of this.sessions.values()) {
      if (!this.options.isLedHere(group)) forOthers += runningCount
    }
    return { running: this.options.executor.inFlight, forOthers, slots: this.options.slotsMax() }
  }

  /** Aborts the attempts under these leases, or requests their end. */
  revoke(raftGroup: RaftGroupId, leases: readonly RevokedLease[]): void {
    const session = this.sessions.get(raftGroup)
    for (const { task, sessionId, token, isAsked } of leases) {
      if (sessionId !== this.options.sessionId) continue
      if (isAsked === true) session?.abortReplaced(task, token)
      else session?.revoke(task, token)
    }
  }

  sessionWith(raftGroup: RaftGroupId): ExecutorSession {
    const known = this.sessions.get(raftGroup)
    if (known !== undefined) return known
    const executor = this.counted
    const onResult = (): void => {
      this.options.onResult(raftGroup)
      if (!this.options.isLedHere(raftGroup)) this.reportSoon(raftGroup)
    }
    const session = new ExecutorSession({ ...this.options, group: raftGroup, executor, onResult })
    this.sessions.set(raftGroup, session)
    return session
  }

  private isAwaitingAnswer(raftGroup: RaftGroupId): boolean {
    const sentMs = this.unanswered.get(raftGroup)?.atMonotonicMs
    return sentMs !== undefined && this.options.clock.monotonicMs() - sentMs < answerWaitMsMax
  }

  private reportSoon(raftGroup: RaftGroupId): void {
    if (this.gathering.has(raftGroup) || this.isAwaitingAnswer(raftGroup)) return
    this.gathering.add(raftGroup)
    this.options.clock.after(gatherMs, () => {
      this.gathering.delete(raftGroup)
      if (!this.options.isLedHere(raftGroup)) this.report(raftGroup)
    })
  }

  /** Renews sessions and retries unacknowledged reports. */
  reportToLeaders(): void {
    for (const raftGroup of this.sessions.keys())
      if (!this.options.isLedHere(raftGroup)) this.report(raftGroup)
  }

  /** Sends results and a session renewal to the shard's leader. */
  private report(raftGroup: RaftGroupId): void {
    const session = this.sessionWith(raftGroup)
    if (!session.hasWork || this.isAwaitingAnswer(raftGroup)) return
    const report = session.takeReport(true)
    if (report === undefined) return
    this.unanswered.set(raftGroup, report)
    const stopWaiting = (): void => {
      if (this.unanswered.get(raftGroup) === report) this.unanswered.delete(raftGroup)
    }
    const { commands, bytes } = report
    const write = { commands, bytes, returnTasks: [], returnSchedules: [] }
    const deadlineMs = this.options.clock.monotonicMs() + reportTimeoutMs
    const router = this.options.router()
    router.call(raftGroup, 'write', write, deadlineMs).then(
      ({ outcomes }) => {
        stopWaiting()
        session.settleReport(report, outcomes)
        if (session.hasResults) this.reportSoon(raftGroup)
      },
      () => {
        // The next call of `reportToLeaders` retries.
        stopWaiting()
        session.settleReport(report, undefined)
      },
    )
  }
}
