// Works out from the starts alone which rule holds back a tenant's task, as a user could from the
// manual, and judges the tasks that wait. These promises hold once faults have settled:
//   liveness     A due task that no rule holds back starts within two seconds.
//   isolation    Only a backlog that exceeds its own share of the memory ever waits for memory.
//   explanation  `task explain` names the true reason for every other wait.
//   limit        No task starts against a pause or a limit.
//   early        No task starts before it is due.

import type { Report } from './rules.ts'
import type { Obstacle, Tenant, TenantTask } from './tenant-setup.ts'

export const promptMs = 2_000
export const backoffMs = 3_000
export const timeoutMs = 3_000

const ofSickHost = ['CIRCUIT_OPEN', 'HOST_BUSY', 'RETRY_BACKOFF', 'IN_FLIGHT']
const ofWidePause = ['CLUSTER_PAUSED', 'NAMESPACE_PAUSED']
const trueReasons: Readonly<Record<Obstacle, readonly string[]>> = {
  none: [],
  retries: [],
  pause: ['QUEUE_PAUSED'],
  queueRate: ['QUEUE_RATE'],
  keyRate: ['KEY_RATE'],
  hostRate: ['HOST_RATE'],
  keyConcurrency: ['KEY_CONCURRENCY'],
  orderingKey: ['ORDERING'],
  absentWorker: ['NO_WORKER'],
  refusingHost: ofSickHost,
  hangingHost: ofSickHost,
}

/** A pause may delay tasks during its span, and forbids starts during `certain`. */
export interface PauseSpan {
  readonly namespace: string | undefined
  readonly fromMs: number
  untilMs: number
  readonly certain: { fromMs: number; untilMs: number }
}

export class TenantRules {
  readonly pauses: PauseSpan[] = []
  /** When each acknowledged task is due, until an attempt succeeds. */
  readonly waiting = new Map<TenantTask, number>()
  /** The tenants whose obstacles are gone. */
  readonly lifted = new Set<Tenant>()
  /** Waits count from this time, at which the last election or outage had settled. */
  calmFromMs = 0
  readonly #started = new Set<TenantTask>()
  /** The task that has taken the only token or slot of each limit. */
  readonly #holders = new Map<string, TenantTask>()
  readonly #report: Report

  constructor(report: Report) {
    this.#report = report
  }

  hasStarted(task: TenantTask): boolean {
    return this.#started.has(task)
  }

  noteCreated(task: TenantTask, nowMs: number): void {
    if (!this.#started.has(task)) this.waiting.set(task, Math.max(nowMs, task.dueMs))
  }

  noteStart(task: TenantTask, nowMs: number, succeeds: boolean): void {
    if (succeeds && !this.lifted.has(task.tenant) && this.isHeldBack(task))
      this.#report('limit', nowMs, `${task.id} started despite its ${task.obstacle}`)
    if (nowMs < task.dueMs) this.#report('early', nowMs, `${task.id} is due at ${task.dueMs}`)
    if (this.#isSurelyPaused(task, nowMs))
      this.#report('limit', nowMs, `${task.id} started during a pause`)
    const limit = nameLimit(task)
    if (limit !== undefined) this.#holders.set(limit, task)
    this.#started.add(task)
    const endMs = task.obstacle === 'hangingHost' ? nowMs + timeoutMs : nowMs
    if (succeeds) this.waiting.delete(task)
    else this.waiting.set(task, endMs + backoffMs)
  }

  isHeldBack(task: TenantTask): boolean {
    const limit = nameLimit(task)
    if (limit === undefined) return trueReasons[task.obstacle].length > 0
    return (this.#holders.get(limit) ?? task) !== task
  }

  /** Whether the task has been due for so long that it needs a reason. */
  isOverdue(task: TenantTask, nowMs: number): boolean {
    // The manual lets a backlog that was resumed wait until it has been sorted.
    if (task.tenant.resumeMs !== undefined) return false
    const dueMs = Math.max(this.waiting.get(task) ?? Infinity, this.calmFromMs)
    return dueMs + promptMs < nowMs
  }

  #listPauses({ tenant }: TenantTask): PauseSpan[] {
    return this.pauses.filter(({ namespace = tenant.namespace }) => namespace === tenant.namespace)
  }

  /** A lease from before a pause may reach its worker only after a failover. */
  #isSurelyPaused(task: TenantTask, nowMs: number): boolean {
    return this.#listPauses(task).some(
      ({ certain }) =>
        Math.max(certain.fromMs, this.calmFromMs) + promptMs < nowMs && nowMs < certain.untilMs,
    )
  }

  /** Judges an overdue task by the code with which the cluster explains its wait. */
  judgeWait(task: TenantTask, code: string, nowMs: number): void {
    const { id, tenant, obstacle } = task
    const exceedsShare = tenant.isLarge && !task.isProbe
    const fail = (rule: string, fact: string): void =>
      this.#report(rule, nowMs, `${id} ${fact}, and is explained by ${code}`)
    if (this.#listPauses(task).some(({ untilMs }) => nowMs <= untilMs + promptMs)) {
      const isStillPaused =
        this.#isSurelyPaused(task, nowMs) && this.#isSurelyPaused(task, nowMs + promptMs)
      if (isStillPaused && !ofWidePause.includes(code)) fail('explanation', 'is paused')
      return
    }
    if (code === 'MEMORY') {
      if (!exceedsShare) fail('isolation', 'fits into its share of the memory')
      return
    }
    const isTrue = trueReasons[obstacle].includes(code)
    if (this.isHeldBack(task)) {
      if (!isTrue) fail('explanation', `waits for its ${obstacle}`)
      return
    }
    // A failover can cost the tokens of tasks that were about to start.
    const hasMetFault = (this.waiting.get(task) ?? Infinity) < this.calmFromMs
    if (isTrue && hasMetFault && obstacle.endsWith('Rate')) return
    fail(exceedsShare ? 'liveness' : 'isolation', `has been free to start for ${promptMs} ms`)
  }
}

/** Names the limit that lets only one of its tasks start, if the task has one. */
function nameLimit({ tenant, obstacle, userKey }: TenantTask): string | undefined {
  if (obstacle === 'queueRate' || obstacle === 'hostRate') return tenant.namespace
  const isOfKey = ['keyRate', 'keyConcurrency', 'orderingKey'].includes(obstacle)
  return isOfKey ? `${tenant.namespace}/${userKey}` : undefined
}
