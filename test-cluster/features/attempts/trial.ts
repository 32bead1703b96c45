// A trial is the run of one test case (a row of table.ts) on one delivery path. It has its own
// queue and target, and offers the steps and assertions in which the cases are written.

import assert from 'node:assert/strict'
import { pause, systemClock } from '#base/clock'
import type { Attempt, QueueSettings, SchedulerClient, Task, TaskInput, TaskState } from '#sdk'
import { waitMsMax } from '#test-cluster/interfaces/conformance/event-log'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import type { Kind, RowContext, Run, TargetEvents, Target } from './path.ts'

export const minuteMs = 60_000
export const dayMs: number = 1_440 * minuteMs
/** The backoff is long, so that a retry that skips it is easy to recognise. */
export const backoffMs: number = 10 * minuteMs

/** The settings that the tasks of all rows inherit. */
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
  readonly seen: TargetEvents
  /** The fields that all tasks of the row share. */
  readonly fields: Fields

  constructor(kind: Kind, target: Target, { admin, queue, seen }: RowContext, more: Fields) {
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

  /** Waits for the nth call of the handler, counting from 1. */
  run(position: number): Promise<Run> {
    const { runs } = this.seen
    return runs.find(`call ${position} of the handler`, (run) => run === runs.all[position - 1])
  }

  /**
   * Waits until the handler is asked to stop. Does nothing for a broker, because a published
   * message cannot be recalled.
   */
  async awaitStopRequest(run: Run, expected: string): Promise<void> {
    if (this.kind === 'broker') return
    const { cause } = await this.seen.stops.find('the request to stop', (stop) => stop.run === run)
    if (this.kind === 'raw' || this.kind === 'library') assert.equal(cause, expected)
  }

  async awaitLogLine(pattern: RegExp): Promise<void> {
    await this.seen.logLines.find(`the words ${pattern}`, (text) => pattern.test(text))
  }

  /** Waits for `waitMs`, then asserts that the handler has been called exactly `count` times. */
  async assertRunCountStays(count: number, waitMs = 1_500): Promise<void> {
    await pause(systemClock, waitMs)
    assert.equal(this.seen.runs.all.length, count, 'another handler was called')
  }

  /** Waits until the task has ended or is in one of `states`, and returns it. */
  task({ taskId }: Run, ...states: TaskState[]): Promise<Task> {
    return this.admin.waitTask(taskId, { states, timeoutMs: waitMsMax })
  }

  async assertEndsAs(run: Run, expected: string): Promise<void> {
    const { state, endReason, lastError } = await this.task(run)
    const actual = `${state} ${endReason}`
    assert.equal(actual, expected, `${actual} instead of ${expected}: ${lastError?.message}`)
  }

  /** Waits until the attempt has ended, and returns its record. */
  record({ taskId, attempt }: Run): Promise<Attempt> {
    const find = async (): Promise<Attempt | string> => {
      const all = await this.admin.listAttempts(taskId)
      return all.find((one) => one.attemptNumber === attempt && one.outcome) ?? 'it has not'
    }
    return eventually('the end of the attempt', find, { timeoutMs: waitMsMax, everyMs: 500 })
  }

  /**
   * Asserts that the next attempt is planned `expectedMs` after the task's creation, with three
   * minutes of tolerance for the duration of the test.
   */
  async assertNextAttemptIn(run: Run, expectedMs: number): Promise<Task> {
    const task = await this.task(run, 'RETRYING', 'PENDING')
    const waitMs = Number(task.nextAttemptTime) - Number(task.createTime)
    const what = `${task.state}, ${waitMs} ms instead of ${expectedMs}: ${task.lastError?.message}`
    assert.ok(waitMs >= expectedMs && waitMs < expectedMs + 3 * minuteMs, what)
    return task
  }
}
