// The simulated workers and the tasks for them. A worker may finish promptly, run slowly, report
// long after its lease has expired, or abandon a task. checkers/leases.ts checks their leases.

import type { NodeId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type { TaskRecord } from '#machine'
import { endStates } from '../checkers/endings.ts'
import { type LeaseChecker, buildResult, type WorkLease } from '../checkers/leases.ts'
import {
  checkWorkerSuccess,
  type ExecutorFaults,
  type ReportTry,
  type WorkerSuccess,
} from '../checkers/repeats.ts'
import { lostCallMessage, RecordingClient } from './recording-client.ts'
import { duration, timestamp, type WireTimestamp } from './wire.ts'

const tasksMax = 40
const queue = 'default'
const batchEveryMs = 3_000
/** The shortest lease TTL that the API accepts. */
const ttlMs = 5_000

const manners = ['works', 'works', 'works', 'slow', 'zombie', 'vanishes', 'puts off'] as const
type Manner = (typeof manners)[number] | 'gives back'

interface Assigned {
  readonly task: { readonly taskId: string }
  readonly attempt: { readonly attemptNumber: number; readonly leaseToken: string }
}

export interface WorkersContext {
  readonly leases: LeaseChecker
  /** Returns a task's record for the final checks. */
  readonly recordOf: (key: string) => TaskRecord | undefined
  /** Returns a task's current state, or undefined if it does not exist. */
  readonly stateOf: (key: string) => string | undefined
  /** Returns how far healthy clocks may be ahead of the true time. */
  readonly aheadMsMax: () => number
}

export class Workers {
  private readonly api: RecordingClient
  private readonly sim: WorkersContext
  private readonly count: number
  /** The due time of each task, including those whose creation was not acknowledged. */
  private readonly dueMs = new Map<string, number>()
  private readonly acknowledged = new Set<string>()
  /** The successes that the shard has answered, of the workers that set `acceptLate`. */
  private readonly successes: WorkerSuccess[] = []
  private hasTime = (): boolean => true
  private serial = 0

  constructor(api: RecordingClient, sim: WorkersContext, count: number) {
    this.api = api
    this.sim = sim
    this.count = count
  }

  /**
   * Creates tasks until `isOver`, and runs the workers until `isAllDone`. The workers must stay for
   * longer, because an unanswered creation may still take effect.
   */
  async run(isOver: () => boolean, isAllDone: () => boolean = () => false): Promise<void> {
    if (this.count === 0) return
    this.hasTime = () => !isOver()
    const workers = Array.from({ length: this.count }, (_, i) =>
      this.runWorker(`worker-${i + 1}`, isAllDone),
    )
    await Promise.all([this.create(), ...workers])
  }

  /** Describes an unfinished task, or returns '' if all have ended. */
  describeUnfinished(): string {
    for (const key of this.dueMs.keys()) {
      const state = this.sim.stateOf(key)
      if (state === undefined && !this.acknowledged.has(key)) continue
      if (state === undefined) return `${key} is gone`
      if (!endStates.includes(state)) return `${key}, for workers, is ${state}`
    }
    return ''
  }

  judge(faults: ExecutorFaults): void {
    for (const key of this.acknowledged) this.sim.leases.judge(key, this.sim.recordOf(key))
    const { history, violated } = this.api.sim
    const context = {
      recordOf: this.sim.recordOf,
      faults,
      saw: (what: string) => history.saw(what),
    }
    for (const success of this.successes) checkWorkerSuccess(success, context, violated)
  }

  private async create(): Promise<void> {
    const { api } = this
    const { prng } = api
    while (this.hasTime() && this.dueMs.size < tasksMax) {
      const taskId = `work-${this.dueMs.size + 1}`
      const key = `default/${taskId}`
      const someMs = Math.ceil(api.nowMs) + prng.pick([0, 0, 500, 3_000])
      // Round every second due time, so that workers receive batches.
      const isOfBatch = this.dueMs.size % 2 === 1
      const dueMs = isOfBatch ? Math.ceil(someMs / batchEveryMs) * batchEveryMs : someMs
      this.dueMs.set(key, dueMs)
      const task = {
        taskId,
        queue,
        target: { worker: {} },
        scheduleTime: timestamp(dueMs),
        attemptTimeout: duration(120_000),
        retryPolicy: { minBackoff: duration(100), maxBackoff: duration(500), maxAttempts: 100 },
        retention: duration(3_600_000),
      }
      const { outcome } = await api.write('TaskService/CreateTask', { task })
      if (outcome === 'done') this.acknowledged.add(key)
      await api.sim.pause(prng.range(50, 600))
    }
  }

  private async runWorker(worker: string, isAllDone: () => boolean): Promise<void> {
    const { api } = this
    while (!isAllDone()) {
      const leases = await this.poll(worker)
      if (leases.length > 1) api.sim.history.saw('work in a batch')
      if (worker === 'worker-1') await this.workTogether(leases)
      else for (const lease of leases) await this.work(lease)
      await api.sim.pause(api.prng.range(20, 300))
    }
  }

  /** Polls for tasks. A retry of an unanswered poll gets the same assignments (WORKER-6). */
  private async poll(worker: string): Promise<WorkLease[]> {
    const { api } = this
    this.serial += 1
    const request = {
      workerId: worker,
      queues: [queue],
      requestId: `${worker}-${this.serial}`,
      maxTasks: api.prng.range(1, 4),
      wait: duration(api.prng.pick([0, 1_000])),
      leaseTtl: duration(ttlMs),
    }
    for (let tries = 0; tries < 3; tries += 1) {
      const sentMs = api.nowMs
      try {
        const answer = await api.call('WorkerService/LeaseTasks', request)
        const { assignments } = answer as { assignments: readonly Assigned[] }
        return assignments.map((assigned) => this.recordLease(worker, assigned, sentMs))
      } catch {
        await api.sim.pause(api.prng.range(20, 400))
      }
    }
    return []
  }

  private recordLease(worker: string, { task, attempt }: Assigned, sentMs: number): WorkLease {
    const { api, sim } = this
    const key = `default/${task.taskId}`
    const lease: WorkLease = {
      key,
      worker,
      token: Number(attempt.leaseToken),
      attempt: attempt.attemptNumber,
      givenMs: api.nowMs,
      trustedMs: sentMs + ttlMs,
      stoppedMs: Number.POSITIVE_INFINITY,
    }
    api.sim.history.saw('work given')
    if (attempt.attemptNumber > 1) api.sim.history.saw('work given again')
    api.sim.trace.say(worker, `gets ${key} under token ${lease.token}`)
    sim.leases.recordAssignment(lease, (this.dueMs.get(key) ?? 0) - sim.aheadMsMax())
    return lease
  }

  /** Runs a batch concurrently, and reports all its results to the same node at once. */
  private async workTogether(leases: readonly WorkLease[]): Promise<void> {
    const { api } = this
    await api.sim.pause(api.prng.range(5, 500))
    const node = api.prng.pick(api.sim.nodes)
    const reports = leases.map((lease) => {
      lease.stoppedMs = Math.min(api.nowMs, lease.trustedMs)
      return this.complete(lease, node)
    })
    await Promise.all(reports)
  }

  private async complete(lease: WorkLease, node?: NodeId): Promise<void> {
    const data = Buffer.from(buildResult(lease.key, lease.token))
    const acceptLate = acceptsLate(lease)
    const tries = await this.report(
      'CompleteTask',
      lease,
      { completed: { data, acceptLate } },
      node,
    )
    if (tries === undefined || !acceptLate) return
    this.successes.push({ ...lease, tries, answeredMs: this.api.nowMs })
  }

  private async work(lease: WorkLease): Promise<void> {
    const { api } = this
    const { prng, sim } = api
    const isCalm = !this.hasTime()
    const manner: Manner = isCalm ? 'works' : prng.pick([...manners, 'gives back'] as const)
    if (manner === 'vanishes') {
      lease.stoppedMs = api.nowMs
      return
    }
    if (manner === 'slow') await this.workLong(lease)
    else if (manner === 'zombie') await this.outstay(lease)
    else await sim.pause(prng.range(5, 500))
    lease.stoppedMs = Math.min(api.nowMs, lease.trustedMs)
    if (manner === 'gives back') await this.report('ReleaseTask', lease, {})
    else if (manner === 'puts off') {
      await this.report('SnoozeTask', lease, { snoozed: { delay: duration(1_000) } })
    } else await this.complete(lease)
  }

  /**
   * Works for two lease TTLs and sends heartbeats. Sometimes it acts as if it were cut off and
   * stops renewing. It stops working when it can no longer rely on its lease.
   */
  private async workLong(lease: WorkLease): Promise<void> {
    const { api, sim } = this
    const endsMs = api.nowMs + ttlMs * 2
    const isCutOff = api.prng.range(0, 3) === 0
    while (api.nowMs < endsMs && api.nowMs < lease.trustedMs) {
      const sentMs = api.nowMs
      try {
        const request = { report: buildReport(lease) }
        const answer = await api.call('WorkerService/HeartbeatTask', request)
        const { leaseTtl } = answer as { leaseTtl: WireTimestamp | null }
        const grantedMs = Number(leaseTtl?.seconds ?? 0) * 1_000 + (leaseTtl?.nanos ?? 0) / 1e6
        sim.leases.renewed(lease, sentMs + grantedMs, api.nowMs)
        api.sim.history.saw('work renewed')
        if (isCutOff) {
          await api.sim.pause(Math.max(0, lease.trustedMs - api.nowMs))
          return
        }
      } catch (error) {
        if (isStale(error)) {
          sim.leases.lost(lease, api.nowMs, true)
          return
        }
      }
      await api.sim.pause(ttlMs / 5)
    }
  }

  /** Waits for the worst moment to report: when another worker is running the task. */
  private async outstay(lease: WorkLease): Promise<void> {
    const { api, sim } = this
    await api.sim.pause(ttlMs)
    const untilMs = api.nowMs + ttlMs * 3
    while (api.nowMs < untilMs && !sim.leases.isElsewhere(lease, api.nowMs)) {
      await api.sim.pause(25)
    }
  }

  /** Asks `node` first. Returns the tries until the shard answered, if it ever did. */
  private async report(
    method: string,
    lease: WorkLease,
    outcome: object,
    node?: NodeId,
  ): Promise<ReportTry[] | undefined> {
    const { api, sim } = this
    const { history } = api.sim
    const request = { report: buildReport(lease), ...outcome }
    const tries: ReportTry[] = []
    while (tries.length < 40) {
      const sentMs = api.nowMs
      const isFirst = tries.length === 0
      const target = node !== undefined && isFirst ? node : api.prng.pick(api.sim.nodes)
      const made = { node: target, sentMs, isLost: false }
      tries.push(made)
      try {
        await api.callAt(target, `WorkerService/${method}`, request)
        const answeredMs = acceptsLate(lease) ? api.nowMs : undefined
        if (method === 'CompleteTask') sim.leases.recordAcceptedResult(lease, sentMs, answeredMs)
        history.saw(`work ${method}`)
        return tries
      } catch (error) {
        if (isStale(error)) {
          history.saw('late report refused')
          // Nodes also retry forwarded calls, and the shard remembers only the latest snooze or
          // release (shard/work-results.ts). So even a first report may be refused once the task
          // was reassigned.
          const mayBeForgotten = method !== 'CompleteTask' && sim.leases.wasReassigned(lease)
          sim.leases.lost(lease, api.nowMs, isFirst && !mayBeForgotten)
          return tries
        }
        made.isLost = isUnreached(error)
        await api.sim.pause(api.prng.range(20, 400))
      }
    }
    return undefined
  }
}

/** The third worker stands for the released clients, whose late results are refused. */
const acceptsLate = ({ worker }: WorkLease): boolean => worker !== 'worker-3'

const buildReport = ({ key, token }: WorkLease): object => ({
  taskId: key.slice('default/'.length),
  leaseToken: String(token),
})

function isUnreached(error: unknown): boolean {
  if (error instanceof SchedulerError) return error.code === 'STOPPING'
  return error instanceof Error && error.message === lostCallMessage
}

function isStale(error: unknown): boolean {
  return error instanceof SchedulerError && error.code === 'STALE_LEASE'
}
