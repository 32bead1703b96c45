// Runs the naive model of task families and digests alongside a real state machine, and compares
// what a client can see. The machine is flushed and restarted at random. In some runs it handles
// only one expiry per log entry, so that cancelling a task's descendants takes many entries.

import assert from 'node:assert/strict'
import { createPrng, type Prng } from '#base/prng'
import { ModelShell } from '#engine/machine/testing/model-shell'
import {
  barrierOf,
  type Command,
  hasFailedWaiting,
  isBlocked,
  latestLevel,
  type Outcome,
  type Tally,
  type TaskRecord,
  waitDeadlineMs,
} from '#machine'
import { Model, type Task, type Wait } from './model.ts'

export const sessionId = 1
/** A duration so long that no lease, session or request id expires during a run. */
export const foreverMs: number = 2 ** 42

export class Comparison {
  readonly prng: Prng
  readonly model: Model = new Model()
  /** The commands applied so far, which are printed if the two sides differ. */
  readonly commands: Command[] = []
  /** The delays from which this run draws. In some runs, many tasks are due far in the future. */
  readonly delaysMs: readonly number[]
  /** About one in this many children is itself a group. */
  readonly groupOdds: number
  private readonly shell: ModelShell

  constructor(seed: number) {
    this.prng = createPrng(seed)
    this.delaysMs = this.prng.pick([[0], [0, 0, 0, 2_000, 50_000], [0, 0, 600_000]])
    this.groupOdds = this.prng.pick([2, 4, 10])
    this.shell = new ModelShell(this.prng, { expiriesPerEntryMax: this.prng.pick([1, 3, 1_000]) })
    this.apply({ type: 'RaiseLevel', level: latestLevel })
    this.apply({ type: 'OpenSession', sessionId, nodeId: 1, ttlMs: foreverMs })
    this.settle()
  }

  read(key: string): TaskRecord | undefined {
    return this.shell.machine.readTask(key)
  }

  apply(command: Command): Outcome {
    this.commands.push(command)
    return this.applyEntry(command)
  }

  /** Applies a command that the machine must accept or refuse as the model did. */
  expect(isAccepted: boolean, command: Command): void {
    const outcome = this.apply(command)
    assert.equal(outcome.ok, isAccepted, `the machine answered ${JSON.stringify(outcome)}`)
  }

  /** Returns whether the machine lets a worker begin the task. */
  grant(key: string): boolean {
    const grant = { sessionId, start: true, keys: [key], worker: 'w' }
    const outcome = this.apply({ type: 'GrantLeases', ...grant })
    return outcome.ok && outcome.granted?.length === 1
  }

  /** Lets both sides process everything that is due, and occasionally restarts the machine. */
  settle(): void {
    const { model, shell } = this
    model.settle()
    this.runTimers()
    shell.disturb()
    if (this.prng.range(0, 40) > 0) return
    shell.due.checkInvariants()
    shell.flushAll()
    shell.restart()
  }

  compare(): void {
    const { tasks, nowMs } = this.model
    for (const task of tasks) {
      const record = this.read(task.key)
      const [real, expected] = [record && describeRecord(record, nowMs), describeTask(task, nowMs)]
      if (real !== expected) assert.fail(`${task.key}\n  machine: ${real}\n  model:   ${expected}`)
      if (task.parent !== undefined) this.assertLinked(task.parent.key, task.key)
    }
    assert.equal(this.shell.machine.taskCount, tasks.length, 'the machine has more tasks')
  }

  /**
   * Asserts that the child is in its parent's linked list. This is checked directly, because a
   * client would notice a broken link only after a redrive and a cancel, which few runs reach.
   */
  private assertLinked(parentKey: string, childKey: string): void {
    let key = this.read(parentKey)?.extra?.family?.lastChild
    while (key && key !== childKey) key = this.read(key)?.extra?.family?.link?.previous
    assert.equal(key, childKey, 'GROUP-8: a cancel would not reach the child')
  }

  private runTimers(): void {
    const { nowMs: clockMs } = this.model
    do this.applyEntry({ type: 'AdvanceClock', clockMs, sparesSessions: false })
    while ((this.shell.due.nextDueMs() ?? Infinity) <= clockMs)
  }

  private applyEntry(command: Command): Outcome {
    const batch = { atMs: this.model.nowMs, commands: [command] }
    return this.shell.apply(this.shell.machine.appliedIndex + 1, batch)[0] as Outcome
  }
}

function describeRecord(task: TaskRecord, nowMs: number): string {
  const { state, endReason, definition, nextAttemptAtMs, extra } = task
  const barrier = isBlocked(task) ? barrierOf(task) : undefined
  const count = (tally?: Tally) =>
    tally && [tally.unfinished, tally.completed, tally.failed, tally.cancelled]
  return JSON.stringify({
    state: hasFailedWaiting(task) ? endReason : state,
    dueMs: barrier || nextAttemptAtMs === 0 ? undefined : Math.max(nextAttemptAtMs, nowMs),
    deadlineMs: barrier && waitDeadlineMs(definition, barrier),
    awaited: count(extra?.family?.before),
    started: count(extra?.family?.started),
    events: extra?.collected?.events.map(({ length }) => length) ?? [],
  })
}

function describeTask(task: Task, nowMs: number): string {
  const columns = [/ING$/, /COMPLETED/, /FAILED/, /CANCELLED|EXPIRED/]
  const count = (wait?: Wait) =>
    wait && columns.map((column) => wait.tasks.filter(({ state }) => column.test(state)).length)
  return JSON.stringify({
    state: task.hasFailedWaiting ? task.failure : task.state,
    dueMs: task.dueMs === Infinity ? undefined : Math.max(task.dueMs, nowMs),
    deadlineMs: task.waitsSinceMs === undefined ? undefined : task.deadlineMs,
    awaited: count(task.awaited),
    started: count(task.started),
    events: task.events.map(({ size }) => size),
  })
}
