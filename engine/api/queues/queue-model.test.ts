// Compares a queue with a naive model through random pauses, purges, deletions, limits and crashes.
// A failure means that the queue keeps or loses the wrong tasks. The test uses the real services,
// operations, trimmer, state machine and LevelDB on virtual time.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import { until } from '#engine/testing/solo-raft-group'
import { listSeeds } from '#seeds'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

const actionsPerCase = 60
const minuteMs = 60_000
const queueId = 'mail'

/** The naive model of a queue. */
interface Model {
  state: 'RUNNING' | 'PAUSED' | 'none'
  isDraining: boolean
  maxTasks: number
  maxCount: number
  /** The tasks in order of creation. */
  readonly tasks: Map<string, { state: 'PENDING' | 'COMPLETED' | 'CANCELLED'; endedMs: number }>
  /** Maps each dedupe key to the unfinished task that holds it. */
  readonly keys: Map<string, string>
}

interface World {
  readonly prng: Prng
  readonly model: Model
  fixture: ScheduleFixture
  made: number
}

const waiting = ({ tasks }: Model): string[] =>
  [...tasks].filter(([, { state }]) => state === 'PENDING').map(([id]) => id)

async function codeOf(w: World, method: string, request: object): Promise<string | undefined> {
  try {
    await w.fixture.ask(method, request)
    return undefined
  } catch (error) {
    if (error instanceof SchedulerError) return error.code
    throw error
  }
}

async function same(w: World, method: string, request: object, expected: string | undefined) {
  assert.equal(await codeOf(w, method, request), expected, method)
}

async function create(w: World): Promise<void> {
  const { model, prng } = w
  w.made += 1
  const taskId = `t${w.made}`
  const key = prng.chance({ numerator: 1, denominator: 3 }) ? `k${prng.range(0, 3)}` : ''
  const target = { webhook: { url: 'http://127.0.0.1:9/' } }
  const dedupe = key === '' ? {} : { dedupe: { key } }
  const task = { queue: queueId, target, delay: { seconds: '3600' }, ...dedupe }
  const isFull = model.maxTasks > 0 && waiting(model).length >= model.maxTasks
  const isHeld = key !== '' && model.keys.has(key)
  const expected =
    model.state === 'none'
      ? 'INVALID_ARGUMENT'
      : model.isDraining
        ? 'QUEUE_DRAINING'
        : isHeld
          ? 'DEDUPE_KEY_HELD'
          : isFull
            ? 'OVERLOADED'
            : undefined
  // With a dedupe key the server chooses the id.
  const named = key === '' ? { ...task, taskId } : task
  try {
    const answer = await w.fixture.ask<{ task: { taskId: string } }>('TaskService/CreateTask', {
      task: named,
    })
    assert.equal(undefined, expected, 'CreateTask')
    model.tasks.set(answer.task.taskId, { state: 'PENDING', endedMs: 0 })
    if (key !== '') model.keys.set(key, answer.task.taskId)
  } catch (error) {
    if (!(error instanceof SchedulerError)) throw error
    assert.equal(error.code, expected, 'CreateTask')
  }
}

function end({ model, fixture }: World, id: string, state: 'COMPLETED' | 'CANCELLED'): void {
  model.tasks.set(id, { state, endedMs: fixture.nowMs })
  for (const [key, holder] of model.keys) if (holder === id) model.keys.delete(key)
}

async function complete(w: World): Promise<void> {
  const [id] = waiting(w.model)
  if (id === undefined) return
  await w.fixture.ask('TaskService/RunTask', { taskId: id })
  await w.fixture.run(id, 'SUCCEEDED')
  end(w, id, 'COMPLETED')
}

async function setQueue(w: World): Promise<void> {
  const { model, prng } = w
  model.maxTasks = prng.pick([0, 3, 6])
  model.maxCount = prng.pick([0, 1, 4])
  const retention = { maxCount: String(model.maxCount) }
  const queue = { queueId, maxTasks: String(model.maxTasks), retention }
  const updateMask = { paths: ['max_tasks', 'retention'] }
  await same(w, 'QueueService/UpdateQueue', { queue, updateMask, allowMissing: true }, undefined)
  if (model.state === 'none') model.state = 'RUNNING'
}

const pause = async (w: World, state: 'PAUSED' | 'RUNNING'): Promise<void> => {
  const method = state === 'PAUSED' ? 'QueueService/PauseQueue' : 'QueueService/ResumeQueue'
  const isThere = w.model.state !== 'none'
  await same(w, method, { queueId }, isThere ? undefined : 'RESOURCE_NOT_FOUND')
  if (isThere) w.model.state = state
}

const drain = async (w: World, isDraining: boolean): Promise<void> => {
  const method = isDraining ? 'QueueService/DrainQueue' : 'QueueService/UndrainQueue'
  const isThere = w.model.state !== 'none'
  await same(w, method, { queueId }, isThere ? undefined : 'RESOURCE_NOT_FOUND')
  if (isThere) w.model.isDraining = isDraining
}

async function operated(w: World, method: string, request: object): Promise<void> {
  type Answer = { operation: { operationId: string } }
  const { operation } = await w.fixture.ask<Answer>(method, request)
  const hasEnded = (): boolean => {
    w.fixture.operate()
    return w.fixture.operation(operation.operationId)?.state === 'OPERATION_STATE_SUCCEEDED'
  }
  await until(hasEnded)
}

async function purge(w: World): Promise<void> {
  if (w.model.state === 'none') return
  await operated(w, 'QueueService/PurgeQueue', { queueId })
  for (const id of waiting(w.model)) end(w, id, 'CANCELLED')
}

async function remove(w: World): Promise<void> {
  const { model } = w
  if (model.state === 'none') return
  if (waiting(model).length === 0) await same(w, 'QueueService/DeleteQueue', { queueId }, undefined)
  else {
    await same(w, 'QueueService/DeleteQueue', { queueId }, 'RESOURCE_BUSY')
    await operated(w, 'QueueService/DeleteQueue', { queueId, force: true })
    for (const id of waiting(model)) end(w, id, 'CANCELLED')
  }
  Object.assign(model, { state: 'none', isDraining: false, maxTasks: 0, maxCount: 0 })
}

/**
 * Deletes finished tasks beyond the limit, oldest first. A task that has just ended is kept for a
 * minute.
 */
async function trim(w: World): Promise<void> {
  const { model, fixture } = w
  await fixture.shard.replica.flush()
  await fixture.trim()
  const ended = [...model.tasks].filter(([, { state }]) => state !== 'PENDING')
  const excess = model.maxCount === 0 ? 0 : ended.length - model.maxCount
  const old = ended.filter(([, { endedMs }]) => endedMs + minuteMs <= fixture.nowMs)
  old.sort(([, a], [, b]) => a.endedMs - b.endedMs)
  for (const [id] of old.slice(0, Math.max(0, excess))) model.tasks.delete(id)
}

async function restart(w: World): Promise<void> {
  w.fixture = await w.fixture.restart({ flush: w.prng.chance({ numerator: 1, denominator: 3 }) })
}

const actions: readonly (readonly [weight: number, name: string, (w: World) => Promise<void>])[] = [
  [12, 'create', create],
  [7, 'complete', complete],
  [2, 'set', setQueue],
  [1, 'pause', (w) => pause(w, 'PAUSED')],
  [1, 'resume', (w) => pause(w, 'RUNNING')],
  [1, 'drain', (w) => drain(w, true)],
  [2, 'undrain', (w) => drain(w, false)],
  [1, 'purge', purge],
  [1, 'delete', remove],
  [4, 'trim', trim],
  [5, 'pass', (w) => w.fixture.pass(w.prng.pick([1_000, minuteMs]))],
  [2, 'restart', restart],
]

async function compare(w: World): Promise<void> {
  const { model, fixture } = w
  const { machine } = fixture.shard.replica
  for (const [id, { state }] of model.tasks) {
    assert.equal(machine.readTask(`default/${id}`)?.state, state, `task ${id}`)
  }
  assert.equal(machine.taskCount, model.tasks.size)
  const expected = model.state === 'none' ? 'RESOURCE_NOT_FOUND' : undefined
  await same(w, 'QueueService/GetQueue', { queueId }, expected)
  if (expected !== undefined) return
  type Answer = { queue: { state: string; stats: { pendingCount: string } } }
  const { queue } = await fixture.ask<Answer>('QueueService/GetQueue', { queueId })
  const isRunning = model.state === 'RUNNING'
  const state = isRunning && model.isDraining ? 'DRAINING' : model.state
  assert.equal(queue.state, `QUEUE_STATE_${state}`)
  assert.equal(Number(queue.stats.pendingCount), waiting(model).length)
}

async function play(t: TestContext, seed: number): Promise<void> {
  const fixture = await ScheduleFixture.start(t)
  const model: Model = {
    state: 'none',
    isDraining: false,
    maxTasks: 0,
    maxCount: 0,
    tasks: new Map(),
    keys: new Map(),
  }
  const world: World = { prng: createPrng(seed), model, fixture, made: 0 }
  await setQueue(world)
  const names = actions.flatMap(([weight, name, act]) =>
    Array.from({ length: weight }, () => ({ name, act })),
  )
  const done: string[] = []
  try {
    for (let i = 0; i < actionsPerCase; i += 1) {
      const { name, act } = world.prng.pick(names)
      done.push(name)
      await act(world)
      await compare(world)
    }
  } catch (error) {
    throw new Error(`SEED=${seed}, after ${done.slice(-12).join(', ')}`, { cause: error })
  }
}

for (const seed of listSeeds(6)) {
  test(`a queue holds what the model says, seed ${seed}`, (t) => play(t, seed))
}
