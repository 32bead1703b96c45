// Creates every kind of work that waits for a time, plays its receiver and its worker, and notes by
// the simulation's true time when each start was due. It never reads the cluster's clocks.

import { defined } from '#base/assert'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import { type Scene, type SceneAnswer, type SceneTask, webhookTo } from '../scene.ts'

export const kinds = [
  'at-once',
  'delay',
  'date',
  'deadline',
  'retry',
  'job',
  'job-date',
  'sleep',
  'snooze',
  'release',
  'lost',
] as const
export type Kind = (typeof kinds)[number]

/** The lease of a worker that takes a task and is never heard of again. */
const lostLeaseMs = 10_000

export interface Start {
  readonly dueMs: number
  readonly atMs: number
}

export interface Work {
  readonly taskId: string
  readonly kind: Kind
  readonly waitMs: number
  readonly starts: Start[]
  /** When the next start is due, or undefined if the work is done. */
  dueMs: number | undefined
}

export class TimedWork {
  readonly all: Map<string, Work> = new Map()
  readonly #scene: () => Scene

  constructor(scene: () => Scene) {
    this.#scene = scene
  }

  async create(phase: string, kind: Kind, waitMs: number): Promise<void> {
    const scene = this.#scene()
    const taskId = `${phase}-${kind}`
    const isLater = ['delay', 'date', 'deadline', 'job-date'].includes(kind)
    const dueMs = scene.nowMs + (isLater ? waitMs : 0)
    const backoff = { minBackoff: toDuration(waitMs), maxBackoff: toDuration(waitMs), jitter: 0 }
    const job = { target: { worker: { handler: 'work' } } }
    const fields: Partial<Record<Kind, SceneTask>> = {
      'at-once': {},
      delay: { delay: toDuration(waitMs) },
      date: { scheduleTime: toTimestamp(dueMs) },
      deadline: { delay: toDuration(waitMs), startDeadline: toDuration(60_000) },
      retry: { retryPolicy: backoff },
      // Only the end of its worker's session can bring this one back in time.
      lost: { ...job, attemptTimeout: toDuration(30 * 60_000) },
      'job-date': { ...job, scheduleTime: toTimestamp(dueMs) },
    }
    this.all.set(taskId, { taskId, kind, waitMs, starts: [], dueMs })
    const task = { taskId, ...webhookTo('app', taskId), ...(fields[kind] ?? job) }
    await scene.call('CreateTask', { task })
  }

  readonly answer = (url: string): SceneAnswer => {
    const work = this.all.get(url.split('/').at(-1) ?? '')
    if (work === undefined) return {}
    const fails = work.kind === 'retry' && work.starts.length === 0
    this.#noteStart(work, fails ? work.waitMs : undefined)
    return fails ? { manner: 'asksForRetry' } : {}
  }

  /** Runs the jobs that are due. */
  async poll(): Promise<void> {
    const labels = { 'schedd/steps': '1' }
    const workerId = `worker-${this.#scene().nowMs}`
    const poll = { workerId, queues: ['default'], labels, leaseTtl: toDuration(lostLeaseMs) }
    const { assignments } = await this.#scene().call('LeaseTasks', { ...poll, maxTasks: 50 })
    await Promise.all(assignments.map((one) => this.#run(one)))
  }

  async #run({ task, attempt }: MessageOutputs['WorkerAssignment']): Promise<void> {
    const scene = this.#scene()
    const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
    if (task?.scheduleId !== '') {
      const nominalMs = Number(task?.nominalTime?.seconds) * 1_000
      const run: Work = { ...report, kind: 'job', waitMs: 0, starts: [], dueMs: nominalMs }
      if (!this.all.has(run.taskId)) this.all.set(run.taskId, run)
    }
    const work = defined(this.all.get(report.taskId), 'a job that was created')
    const kind = work.starts.length === 0 ? work.kind : 'job'
    const waits: Partial<Record<Kind, number>> = { release: 0, lost: lostLeaseMs }
    const isWaiting = kind === 'sleep' || kind === 'snooze'
    this.#noteStart(work, isWaiting ? work.waitMs : waits[kind])
    const wait = toDuration(work.waitMs)
    if (kind === 'sleep') await scene.call('SaveStep', { ...report, name: 'nap', sleep: wait })
    const snoozed = kind === 'sleep' ? { awaitsSteps: true } : { delay: wait }
    if (isWaiting) await scene.call('SnoozeTask', { report, snoozed })
    else if (kind === 'release') await scene.call('ReleaseTask', { report })
    else if (kind !== 'lost') await scene.call('CompleteTask', { report })
  }

  #noteStart(work: Work, nextInMs: number | undefined): void {
    const atMs = this.#scene().nowMs
    work.starts.push({ dueMs: work.dueMs ?? Infinity, atMs })
    work.dueMs = nextInMs === undefined ? undefined : atMs + nextInMs
  }
}
