// The random steps of the model comparison: calls by clients and workers on single tasks, and the
// passing of time. Each step acts on both the model and the real state machine. Pauses need no
// step, because to the machine a pause is only a period in which nobody requests a lease.

import assert from 'node:assert/strict'
import { defined } from '#base/assert'
import { unconditional } from '#engine/api/request/shard-calls'
import { anyDefinition } from '#engine/machine/testing/plain-definition'
import { type AttemptResult, type NewChild, plainDefinition, type TaskDefinition } from '#machine'
import { type Comparison, foreverMs, sessionId } from './comparison.ts'
import {
  backoffMs,
  type Child,
  type Options,
  type Policy,
  type Report,
  type Task,
} from './model.ts'

export type Step = (run: Comparison) => void | Promise<void>

const hourMs = 3_600_000
/** There are only a few ids and names, so that they are often reused. */
const rootKeys = ['n/p', 'n/q']
const names = ['a', 'b', 'c', 'd']
const eventBytes = new Uint8Array(200_000)

/** Creates a step that usually picks a task that satisfies `suits`, and sometimes any task. */
function createTaskStep(
  suits: (task: Task, nowMs: number) => boolean,
  act: (run: Comparison, task: Task) => void,
): Step {
  return (run) => {
    const { model, prng } = run
    const isAny = prng.range(0, 8) === 0
    const tasks = model.tasks.filter((task) => isAny || suits(task, model.nowMs))
    if (tasks.length > 0) act(run, prng.pick(tasks))
  }
}

const create: Step = (run) => {
  const options = drawOptions(run, run.prng.pick(rootKeys))
  const { key } = options
  const creation = { key, definition: toDefinition(options), requestHash: 0 }
  if (run.prng.range(0, 3) === 0) {
    return run.expect(run.model.create(options), { type: 'CreateTask', ...creation })
  }
  const [policy, children, seals] = [drawPolicy(run), drawChildren(run, `${key}@`), drawSeal(run)]
  const group = { ...creation, policy, children: children.map(toNewChild), seals }
  const isAccepted = run.model.createGroup(options, policy, children, seals)
  run.expect(isAccepted, { type: 'CreateGroup', ...group })
}

const add = createTaskStep(
  (task) => task.isIdle && task.awaited?.isSealed === false,
  (run, task) => {
    const { key } = task
    const [children, seals] = [drawChildren(run, `${key}@`), drawSeal(run)]
    const addition = { key, token: 0, policy: undefined, children: children.map(toNewChild), seals }
    run.expect(run.model.addChildren(task, children, seals), { type: 'AddChildren', ...addition })
  },
)

const start = createTaskStep(
  (task) => task.isHeld,
  (run, task) => {
    const { key } = task
    const [policy, children] = [drawPolicy(run), drawChildren(run, `${key}@+`)]
    const token = run.read(key)?.lease?.token ?? 1
    const addition = { key, token, policy, children: children.map(toNewChild), seals: false }
    run.expect(run.model.startChildren(task, policy, children), {
      type: 'AddChildren',
      ...addition,
    })
  },
)

/**
 * Adds an event to a digest. An event's size identifies it, and a repeated number acts as a retried
 * request.
 */
const collect: Step = (run) => {
  const number = run.prng.range(1, 40)
  const kind = number % 2 === 0 ? { orderingKey: 'o' } : { jitterMs: 5_000 }
  const options = { ...drawOptions(run, `n/e${number}`), ...kind, startDeadlineMs: 0 }
  const [size, countMax] = [number + run.prng.pick([0, 140_000]), run.prng.range(0, 4)]
  const digestKey = `n/q\n${number % 2}`
  const expected = run.model.collect({ ...options, digestKey, size, countMax })
  const outcome = run.apply({
    type: 'CollectEvent',
    key: options.key,
    definition: toDefinition(options),
    requestHash: number,
    reservation: { key: digestKey, windowMs: 0, onConflict: 'COLLECT' },
    memoryMs: foreverMs,
    event: eventBytes.subarray(0, size),
    countMax,
  })
  assert.equal(outcome.ok && (outcome.existingTask ?? options.key), expected)
}

const lease = createTaskStep(
  (task, nowMs) => task.dueMs <= nowMs,
  (run, task) => {
    assert.equal(run.grant(task.key), run.model.lease(task), 'the grant differs')
  },
)

const reports: readonly Report[] = ['SUCCEEDED', 'FAILED_PERMANENT', 'TIMED_OUT', 'SNOOZED']

const report = createTaskStep(
  (task) => task.isHeld,
  (run, task) => {
    const outcome = run.prng.pick([...reports, ...reports.slice(0, 2), 'SUCCEEDED'] as const)
    const { number, lease: held } = defined(run.read(task.key), 'the machine has the task')
    const results = [toResult(number, held?.token ?? 1, outcome)]
    run.model.report(task, outcome)
    run.apply({ type: 'CompleteAttempts', sessionId, results })
  },
)

const reportLate = createTaskStep(
  (task) => task.hasTimedOut,
  (run, task) => {
    if (!task.hasTimedOut || !(task.isIdle || task.state === 'RUNNING')) return
    const { key, number, attempts } = defined(run.read(task.key), 'the machine has the task')
    const result = toResult(number, attempts.at(-1)?.token ?? 1, 'SUCCEEDED')
    run.model.reportLate(task)
    run.apply({ type: 'CompleteAttempts', sessionId, results: [{ ...result, key }] })
  },
)

const cancel = createTaskStep(
  (task) => task.isGroup || task.started !== undefined || task.state === 'FAILED',
  (run, task) => {
    run.model.cancel(task, true)
    run.apply({ type: 'CancelTask', key: task.key, ...unconditional, endsDeadLetter: true })
    // Request leases before the cancellation has reached the descendants. None may be granted.
    for (const { key, ancestors } of run.model.tasks) {
      if (!ancestors.includes(task) || run.prng.range(0, 2) === 0) continue
      assert.ok(!run.grant(key), `GROUP-3: ${key} began after the cancel`)
    }
  },
)

const redrive = createTaskStep(
  (task) => task.state === 'FAILED',
  (run, task) => {
    const isTimeChosen = run.prng.range(0, 4) === 0
    const fireAtMs = isTimeChosen ? drawTime(run) : run.model.nowMs
    const retry = { key: task.key, ...unconditional, fireAtMs, isTimeChosen }
    const isAccepted = run.model.redrive(task, isTimeChosen ? fireAtMs : undefined)
    run.expect(isAccepted, { type: 'RetryTask', ...retry })
  },
)

const runNow = createTaskStep(
  (task) => task.isIdle || task.hasFailedWaiting,
  (run, task) => {
    const request = { key: task.key, ...unconditional, atMs: run.model.nowMs }
    run.expect(run.model.runNow(task), { type: 'RunTask', ...request })
  },
)

const reschedule = createTaskStep(
  (task) => task.isUnfinished,
  (run, task) => {
    const request = { key: task.key, ...unconditional, fireAtMs: drawTime(run) }
    run.expect(run.model.reschedule(task, request.fireAtMs), { type: 'RescheduleTask', ...request })
  },
)

const update = createTaskStep(
  (task) => task.isUnfinished,
  (run, task) => {
    const { definition: old } = defined(run.read(task.key), 'the machine has the task')
    const fireAtMs = run.prng.pick([old.fireAtMs, drawTime(run)])
    const definition = { ...old, fireAtMs, priority: run.prng.range(0, 10) }
    if (fireAtMs !== old.fireAtMs) run.model.reschedule(task, fireAtMs)
    run.expect(task.isUnfinished, {
      type: 'UpdateTask',
      key: task.key,
      ...unconditional,
      definition,
    })
  },
)

const remove = createTaskStep(
  (task) => !task.isUnfinished,
  (run, task) => {
    const request = {
      key: task.key,
      ...unconditional,
      force: run.prng.range(0, 2) === 0,
      memoryMs: 0,
    }
    run.expect(run.model.delete(task, request.force), { type: 'DeleteTask', ...request })
  },
)

const passTime: Step = (run) => {
  const { model, prng } = run
  const isLong = prng.range(0, 8) === 0
  model.nowMs += prng.pick(isLong ? [hourMs, 25 * hourMs, 800 * hourMs] : [1_000, 1_000, 20_000])
  run.apply({ type: 'AdvanceClock', clockMs: model.nowMs, sparesSessions: false })
}

/** The steps that every run includes, because families make little progress without them. */
export const basicSteps: readonly Step[] = [
  create,
  add,
  lease,
  lease,
  lease,
  report,
  report,
  report,
  passTime,
]
export const otherSteps: readonly Step[] = [
  start,
  collect,
  reportLate,
  cancel,
  redrive,
  redrive,
  runNow,
  reschedule,
  update,
  remove,
]

function drawTime({ model, prng, delaysMs }: Comparison): number {
  return model.nowMs + prng.pick(delaysMs)
}

function drawSeal({ prng }: Comparison): boolean {
  return prng.range(0, 4) > 0
}

function drawPolicy({ prng }: Comparison): Policy {
  const timeoutMs = prng.pick([30_000, 2 * hourMs, 720 * hourMs])
  return { toleratedFailures: prng.range(-1, 2), timeoutMs }
}

function drawOptions(run: Comparison, key: string): Options {
  const retentionMs = run.prng.pick([10_000, 100 * hourMs])
  const startDeadlineMs = run.prng.range(0, 10) === 0 ? 5_000 : 0
  return { key, timeMs: drawTime(run), retentionMs, startDeadlineMs }
}

function drawChildren(run: Comparison, prefix: string): Child[] {
  const { prng } = run
  const depth = prefix.split('@').length - 1
  const keys = names.filter(() => prng.range(0, 5) > depth).map((name) => prefix + name)
  if (prng.range(0, 2) === 0) keys.reverse()
  return keys.map((key, at) => {
    const after = keys.slice(0, at).filter(() => prng.range(0, 3) === 0)
    const group =
      after.length === 0 && prng.range(0, run.groupOdds) === 0 ? drawPolicy(run) : undefined
    return { ...drawOptions(run, key), after, runsIfFailed: prng.range(0, 2) === 0, group }
  })
}

function toDefinition(options: Options): TaskDefinition {
  const { timeMs: fireAtMs, retentionMs, startDeadlineMs, jitterMs = 0, orderingKey } = options
  const times = { fireAtMs, retentionMs, startDeadlineMs, attemptTimeoutMs: foreverMs }
  return { ...anyDefinition, ...times, extra: { ...plainDefinition, jitterMs, orderingKey } }
}

function toNewChild(child: Child): NewChild {
  const { key, after, runsIfFailed, group } = child
  const content = { definition: toDefinition(child), contentHash: 0, keepsExisting: true }
  return { key, name: key, ...content, after, runsIfFailed, group }
}

function toResult(task: number, token: number, outcome: Report): AttemptResult {
  const times = { startedAtMs: 0, endedAtMs: 0, retryAfterMs: 0, jitter: 0, backoffMs }
  return { task, token, outcome, status: 0, error: '', response: new Uint8Array(0), ...times }
}
