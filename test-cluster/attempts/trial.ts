// What one row works with on one path: a queue of its own, a target, and a client for its checks.

import assert from 'node:assert/strict'
import { pause, systemClock } from '#base/clock'
import type { Attempt, QueueSettings, SchedulerClient, Task, TaskInput, TaskState } from '#sdk'
import { waitMsMax } from '../../clients/conformance/event-log.ts'
import { eventually } from '../rig/cluster-fixture.ts'
import type { Kind, Place, Run, Seen, Target } from './path.ts'

export const minuteMs = 60_000
export const dayMs: number = 1_440 * minuteMs
/** So long that an attempt which follows at once stands out. */
export const backoffMs: number = 10 * minuteMs

/** What the tasks of all rows inherit. */
export const queueDefaults: QueueSettings = {
  retry: { maxAttempts: 5, minBackoffMs: backoffMs, jitter: 0 },
  attemptTimeoutMs: 10 * minuteMs,
}

export type Fields = Omit<TaskInput, 'taskId'>

export class Trial {
  readonly kind: Kind
  readonly target: Target
  readonly admin: SchedulerClient
  readonly queue: string
  readonly seen: Seen
  /** Of every task of the row. */
  readonly fields: Fields

  constructor(kind: Kind, target: Target, { admin, queue, seen }: Place, more: Fields) {
    this.kind = kind
    this.target = target
    this.admin = admin
    this.queue = queue
    this.seen = seen
    this.fields = { ...target.address, queue, ...more }
  }

  get isWorker(): boolean {
    return this.kind !== 'webhook' && this.kind !== 'broker'
  }

  async add(more: Fields = {}): Promise<string> {
    return (await this.admin.createTask({ ...this.fields, ...more })).taskId
  }

  /** Starts the target and a task, and waits until its handler runs. */
  async begin(): Promise<Run> {
    await this.target.start?.()
    await this.add()
    return await this.run(1)
  }

  /** Waits for the call of a handler, counted from 1. */
  run(position: number): Promise<Run> {
    const { runs } = this.seen
    return runs.find(`call ${position} of the handler`, (run) => run === runs.all[position - 1])
  }

  /** Waits until the handler is told to stop. A message that has left cannot be called back. */
  async told(run: Run, expected: string): Promise<void> {
    if (this.kind === 'broker') return
    const { cause } = await this.seen.stops.find('the request to stop', (stop) => stop.run === run)
    if (this.kind === 'raw' || this.kind === 'library') assert.equal(cause, expected)
  }

  async says(pattern: RegExp): Promise<void> {
    await this.seen.said.find(`the words ${pattern}`, (text) => pattern.test(text))
  }

  /** Even after this time, there have been no more than `count` calls of the handler. */
  async staysAt(count: number, waitMs = 1_500): Promise<void> {
    await pause(systemClock, waitMs)
    assert.equal(this.seen.runs.all.length, count, 'another handler was called')
  }

  /** The task once it has ended, or is in one of these states. */
  task({ taskId }: Run, ...states: TaskState[]): Promise<Task> {
    return this.admin.waitTask(taskId, { states, timeoutMs: waitMsMax })
  }

  async endsAs(run: Run, expected: string): Promise<void> {
    const { state, endReason, lastError } = await this.task(run)
    const actual = `${state} ${endReason}`
    assert.equal(actual, expected, `${actual} instead of ${expected}: ${lastError?.message}`)
  }

  /** The record of an attempt, once it has ended. */
  record({ taskId, attempt }: Run): Promise<Attempt> {
    const find = async (): Promise<Attempt | string> => {
      const all = await this.admin.listAttempts(taskId)
      return all.find((one) => one.attemptNumber === attempt && one.outcome) ?? 'it has not'
    }
    return eventually('the end of the attempt', find, { timeoutMs: waitMsMax, everyMs: 500 })
  }

  /** The next attempt is planned so long after the task's creation, plus what a row may last. */
  async waits(run: Run, expectedMs: number): Promise<Task> {
    const task = await this.task(run, 'RETRYING', 'PENDING')
    const waitMs = Number(task.nextAttemptTime) - Number(task.createTime)
    const what = `${task.state}, ${waitMs} ms instead of ${expectedMs}: ${task.lastError?.message}`
    assert.ok(waitMs >= expectedMs && waitMs < expectedMs + 3 * minuteMs, what)
    return task
  }
}
