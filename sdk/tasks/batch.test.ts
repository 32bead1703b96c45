// Tests how the client batches task creation. A failure means that tasks get each other's results,
// are created twice or not at all, or delay each other.
// Run: slow

import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { status } from '@grpc/grpc-js'
import type { BatchResult } from '../calls/client-types.ts'
import { SchedulerClient, type SchedulerClientOptions, SchedulerError } from '../index.ts'
import { Refusal } from '../testing/fake-node.ts'
import {
  itemRefused,
  outcomeUnknown,
  ScriptedCluster,
  type SeenCall,
} from '../testing/scripted-cluster.ts'

let cluster: ScriptedCluster
let client: SchedulerClient

const hook = 'http://127.0.0.1:9/hook'
const quick = { delayMsFirst: 1, delayMsMax: 5 }
const noLeader = (): Refusal => new Refusal(status.UNAVAILABLE, 'NO_LEADER', { tryAgain: 'yes' })

async function start(options: Partial<SchedulerClientOptions> = {}): Promise<void> {
  cluster = await ScriptedCluster.start()
  client = new SchedulerClient({ endpoints: cluster.endpoints, retry: quick, ...options })
  await client.connect()
}

async function restart(options: Partial<SchedulerClientOptions>): Promise<void> {
  stop()
  await start(options)
}

function stop(): void {
  client.close()
  cluster.stop()
}

beforeEach(() => start())
afterEach(stop)

const inputs = (count: number, prefix = 't'): { taskId: string; webhook: string }[] =>
  Array.from({ length: count }, (_, i) => ({ taskId: `${prefix}${i}`, webhook: hook }))

const idsOf = (call: SeenCall): string[] => (call.request.tasks ?? []).map((task) => task.taskId)

const batches = (): SeenCall[] => cluster.of('BatchCreateTasks')

async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
  } catch (error) {
    return error instanceof SchedulerError ? error.code : String(error)
  }
  return 'ok'
}

/** Ids whose tasks are on one node. */
function sameLeader(count: number): string[] {
  const ids: string[] = []
  for (let i = 0; ids.length < count; i += 1) {
    if (cluster.leaderOf(`x${i}`) === 1) ids.push(`x${i}`)
  }
  return ids
}

/** Creates a promise that holds an answer back until the test opens it. */
function gate(): { open: () => void; opened: Promise<void> } {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  return { open, opened }
}

describe('batchCreateTasks', () => {
  test('each namespace gets its own batch, so a refusal in one does not affect the others', async () => {
    const mixed = inputs(6).map((input, i) => (i % 2 === 0 ? input : { ...input, namespace: 'b' }))
    await client.batchCreateTasks(mixed)
    for (const { request } of batches()) {
      assert.equal(new Set((request.tasks ?? []).map((task) => task.namespace)).size, 1)
    }
  })

  test('every task goes to its leader, and the results keep the order of the input', async () => {
    // Results must be in input order. In order of arrival, a task would get another's result.
    cluster.on('BatchCreateTasks', (request) => {
      const results = (request.tasks ?? []).map((task) => ({
        taskId: task.taskId,
        existing: false,
      }))
      return { results }
    })
    const results = await client.batchCreateTasks(inputs(1_300))
    assert.deepEqual(
      results.map((result) => result.taskId),
      inputs(1_300).map((input) => input.taskId),
    )
    for (const call of batches()) {
      assert.ok(idsOf(call).length <= 500)
      for (const taskId of idsOf(call)) assert.equal(call.node, cluster.leaderOf(taskId))
    }
    assert.equal(batches().flatMap(idsOf).length, 1_300)
  })

  test('an invalid task fails alone, and the error names its position', async () => {
    // An error refers to the position in the caller's list, not in the internal batch.
    cluster.on('BatchCreateTasks', ({ tasks = [] }) => ({
      results: tasks.map((task, i) => {
        if (task.taskId !== 't17') return { taskId: task.taskId }
        const field = `tasks[${i}].queue`
        const details = [
          { type: 'BadRequest', fieldViolations: [{ field, description: 'is wrong' }] } as const,
        ]
        const facts = { tryAgain: 'no', details }
        const refusal = new Refusal(status.INVALID_ARGUMENT, 'INVALID_ARGUMENT', facts)
        return itemRefused(task.taskId, refusal)
      }),
    }))
    const results = await client.batchCreateTasks(inputs(30))
    const failed = results.filter((result) => result.error !== undefined)
    assert.equal(failed.length, 1)
    assert.equal(results[17], failed[0])
    assert.equal(failed[0]?.error?.violations[0]?.field, 'tasks[17].queue')
  })

  test('a task that cannot be encoded fails alone', async () => {
    // A misspelt field would be dropped silently, and the task would run at once.
    const wrong = { taskId: 'wrong', webhook: hook, delay: 5 } as never
    const results = await client.batchCreateTasks([...inputs(2), wrong])
    assert.deepEqual(
      results.map((result) => result.error?.code),
      [undefined, undefined, 'INVALID_ARGUMENT'],
    )
  })

  test('only tasks with temporary errors are sent again, with the same request id', async () => {
    // CLIENT-7: under another request id a task that was maybe created would be refused as
    // existing.
    let tries = 0
    cluster.on('BatchCreateTasks', (request) => {
      const answer = cluster.batchCreate(request)
      const results = answer.results.map((result, i) => {
        const taskId = request.tasks?.[i]?.taskId ?? ''
        if (taskId !== 't3') return result
        tries += 1
        return tries > 2 ? result : itemRefused(taskId, tries === 1 ? noLeader() : outcomeUnknown())
      })
      return { results }
    })
    const results = await client.batchCreateTasks(inputs(10))
    assert.ok(results.every((result) => result.error === undefined))
    assert.equal(results[3]?.existing, true)
    assert.equal(new Set(batches().map((call) => call.request.requestId)).size, 1)
    const again = batches().filter((call) => idsOf(call).includes('t3'))
    assert.deepEqual(again.slice(1).map(idsOf), [['t3'], ['t3']])
  })

  test('batches are split by count and by size', async () => {
    // The server rejects an oversized batch entirely.
    await restart({ batch: { tasksMax: 10, bytesMax: 30_000 } })
    const big = inputs(20).map((input) => ({ ...input, payload: 'x'.repeat(9_000) }))
    await client.batchCreateTasks([...big, ...inputs(50, 'small')])
    for (const call of batches()) {
      const tasks = call.request.tasks ?? []
      assert.ok(tasks.length <= 10)
      const bytes = tasks.reduce((sum, task) => sum + (task['payload'] as Buffer).length, 0)
      assert.ok(bytes <= 30_000)
    }
    assert.equal(cluster.tasks.size, 70)
  })

  test('no more batches are in flight to a node than allowed', async () => {
    // Otherwise a big call fills the node's memory and its queue, and everybody else waits.
    await restart({ batch: { tasksMax: 5, inFlightMax: 2 } })
    const inFlight = [0, 0, 0, 0]
    let most = 0
    cluster.on('BatchCreateTasks', async (request, node) => {
      inFlight[node.id] = (inFlight[node.id] ?? 0) + 1
      most = Math.max(most, ...inFlight)
      await new Promise((resolve) => setImmediate(resolve))
      inFlight[node.id] = (inFlight[node.id] ?? 0) - 1
      return cluster.batchCreate(request)
    })
    const results = await client.batchCreateTasks(inputs(300))
    assert.ok(results.every((result) => result.error === undefined))
    assert.equal(most, 2)
  })

  test('small batches do not wait for each other like full ones', { timeout: 20_000 }, async () => {
    // Otherwise, with slow answers, single calls would reach their deadlines while queued.
    const ids = sameLeader(40)
    const { open, opened } = gate()
    cluster.on('BatchCreateTasks', async (request) => {
      await opened
      return cluster.batchCreate(request)
    })
    const calls: Promise<BatchResult[]>[] = []
    for (const taskId of ids) {
      calls.push(client.batchCreateTasks([{ taskId, webhook: hook }]))
      await new Promise((resolve) => setImmediate(resolve))
    }
    await cluster.waitForCalls('BatchCreateTasks', ids.length)
    open()
    for (const [result] of await Promise.all(calls)) assert.equal(result?.error, undefined)
  })

  test('a batch that is queued for a silent node is sent to another one', async () => {
    // Otherwise, each queued batch would wait for the full timeout in turn.
    await restart({ batch: { tasksMax: 1, inFlightMax: 1 }, attemptTimeoutMs: 1_500 })
    cluster.on('BatchCreateTasks', (request, node) => {
      if (node.id !== 1) return cluster.batchCreate(request)
      cluster.leaders = cluster.leaders.map((leader) => (leader === 1 ? 2 : leader))
      return new Promise<never>(() => {})
    })
    const results = await client.batchCreateTasks(
      sameLeader(20).map((taskId) => ({ taskId, webhook: hook })),
    )
    assert.ok(results.every((result) => result.error === undefined))
    assert.equal(batches().filter((call) => call.node === 1).length, 1)
  })

  test('at the deadline, the call returns the known outcome of each task', async () => {
    // Every task must get a result. For those that were sent, the outcome is unknown.
    cluster.on('BatchCreateTasks', (request, node) =>
      node.id === 1 ? new Promise<never>(() => {}) : cluster.batchCreate(request),
    )
    const results = await client.batchCreateTasks(inputs(60), { deadlineMs: 1_500 })
    for (const [i, result] of results.entries()) {
      const isSilent = cluster.leaderOf(`t${i}`) === 1
      assert.equal(result.error?.code, isSilent ? 'OUTCOME_UNKNOWN' : undefined)
      const asked = batches().find(({ node }) => node === 1)?.request
      const place = asked?.tasks?.findIndex(({ taskId }) => taskId === `t${i}`) ?? -1
      assert.equal(result.error?.requestId, isSilent ? asked?.requestIds?.[place] : undefined)
    }
  })

  test('CLIENT-7: a task that the server names keeps its request id in any batch', async () => {
    // A task's id is derived from its request id. With a shared request id, it could be created
    // twice or not at all.
    cluster.script('BatchCreateTasks', () => {
      throw outcomeUnknown()
    })
    const ordered = Array.from({ length: 3 }, () => ({ webhook: hook, orderingKey: 'a' }))
    await client.batchCreateTasks([...inputs(20), ...ordered])
    const asked = batches().flatMap(({ request: { tasks = [], requestIds = [] } }) =>
      tasks.flatMap(({ taskId }, i) => (taskId === '' ? [requestIds[i]] : [])),
    )
    assert.equal(new Set(asked).size, 3)
    assert.ok(asked.length > 3 || batches().length > 1)
  })
})

describe('concurrent calls of batchCreateTasks', () => {
  const codesOf = (results: readonly BatchResult[]): string[] =>
    results.map(({ error }) => error?.code ?? 'ok')
  const tasksOf = (ids: readonly string[], more: object = {}) =>
    ids.map((taskId) => ({ taskId, webhook: hook, ...more }))

  test('they share requests within the limit, and each gets its own results', async () => {
    await restart({ batch: { tasksMax: 4 } })
    const ids = sameLeader(6)
    cluster.tasks.set(ids[3] as string, 'somebody else')
    const calls = [0, 2, 4].map((at) => client.batchCreateTasks(tasksOf(ids.slice(at, at + 2))))
    const codes = (await Promise.all(calls)).map(codesOf)
    assert.deepEqual(codes.flat(), ['ok', 'ok', 'ok', 'TASK_EXISTS', 'ok', 'ok'])
    assert.deepEqual(batches().map(idsOf), [ids.slice(0, 4), ids.slice(4)])
  })

  test('CLIENT-18: a call that is refused as a whole does not fail the others', async () => {
    cluster.on('BatchCreateTasks', (request) => {
      if (!request.tasks?.some(({ queue }) => queue === 'old')) return cluster.batchCreate(request)
      throw new Refusal(status.FAILED_PRECONDITION, 'QUEUE_DRAINING', { tryAgain: 'no' })
    })
    const ids = sameLeader(4)
    const results = await Promise.all([
      client.batchCreateTasks(tasksOf(ids.slice(0, 2), { queue: 'old' })),
      client.batchCreateTasks(tasksOf(ids.slice(2))),
    ])
    assert.deepEqual(results.flatMap(codesOf), ['QUEUE_DRAINING', 'QUEUE_DRAINING', 'ok', 'ok'])
  })

  test('each of them learns that a shared request may have been applied', async () => {
    await restart({ retry: { attemptsMax: 1 } })
    cluster.script('BatchCreateTasks', () => {
      throw outcomeUnknown()
    })
    const calls = sameLeader(2).map((taskId) => client.batchCreateTasks(tasksOf([taskId])))
    const codes = (await Promise.all(calls)).flatMap(codesOf)
    assert.deepEqual(codes, ['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN'])
    assert.equal(batches().length, 1)
  })

  test('a call with its own signal, deadline or returnTasks is sent alone', async () => {
    await restart({ deadlineMs: 120_000, attemptTimeoutMs: 60_000 })
    const { signal } = new AbortController()
    const options = [{}, { signal }, { deadlineMs: 50_000 }, { returnTasks: true }]
    const ids = sameLeader(options.length)
    await Promise.all(ids.map((id, at) => client.batchCreateTasks(tasksOf([id]), options[at])))
    assert.equal(batches().length, options.length)
  })
})

describe('createTask', () => {
  test('calls of one turn travel as one batch per leader', async () => {
    // Automatic batching makes single calls as cheap as batches.
    const tasks = await Promise.all(inputs(90).map((input) => client.createTask(input)))
    assert.deepEqual(
      tasks.map((task) => task.taskId),
      inputs(90).map((input) => input.taskId),
    )
    assert.equal(batches().length, 3)
    for (const call of batches()) {
      for (const taskId of idsOf(call)) assert.equal(call.node, cluster.leaderOf(taskId))
    }
  })

  test('many calls to one leader travel as two halves, both at once', async () => {
    // The node works on one half while the client works on the other.
    await restart({ batch: { growMsMax: 60_000 } })
    const tasks = sameLeader(31 + 65).map((taskId) => ({ taskId, webhook: hook }))
    await Promise.all(tasks.slice(0, 31).map((input) => client.submitTask(input)))
    const { open, opened } = gate()
    cluster.on('BatchCreateTasks', async (request) => {
      await opened
      return cluster.batchCreate(request)
    })
    const calls = Promise.all(tasks.slice(31).map((input) => client.submitTask(input)))
    await Promise.race([cluster.waitForCalls('BatchCreateTasks', 3), calls])
    const sizes = batches().map((call) => idsOf(call).length)
    open()
    await calls
    assert.deepEqual(sizes, [31, 33, 32])
  })

  test('each call gets its own result', async () => {
    // One task that exists must not fail its neighbours, nor hide among them.
    cluster.tasks.set('t4', 'somebody else')
    const codes = await Promise.all(inputs(9).map((input) => codeOf(client.submitTask(input))))
    assert.deepEqual(
      codes,
      inputs(9).map(({ taskId }) => (taskId === 't4' ? 'TASK_EXISTS' : 'ok')),
    )
  })

  test('the next batch collects calls while one is in flight', async () => {
    // Callers that come one by one share a batch instead of each paying for its own.
    await restart({ batch: { growMsMax: 60_000 } })
    const { open, opened } = gate()
    cluster.script('BatchCreateTasks', async (request) => {
      await opened
      return cluster.batchCreate(request)
    })
    const ids = sameLeader(31)
    const first = client.submitTask({ taskId: ids[0] as string, webhook: hook })
    await cluster.waitForCalls('BatchCreateTasks', 1)
    const others: Promise<unknown>[] = []
    for (const taskId of ids.slice(1)) {
      others.push(client.submitTask({ taskId, webhook: hook }))
      await new Promise((resolve) => setImmediate(resolve))
    }
    assert.equal(batches().length, 1)
    open()
    await Promise.all([first, ...others])
    assert.deepEqual(batches().map(idsOf), [[ids[0]], ids.slice(1)])
  })

  test('a call does not wait forever behind a batch in flight', async () => {
    // A batch that hangs would hold up every later call to its node.
    await restart({ batch: { growMsMax: 1 }, attemptTimeoutMs: 5e7 })
    cluster.script('BatchCreateTasks', () => new Promise<never>(() => {}))
    const [first, second] = sameLeader(2) as [string, string]
    const controller = new AbortController()
    const { signal } = controller
    const options = { signal, deadlineMs: 5e7 }
    const stuck = codeOf(client.submitTask({ taskId: first, webhook: hook }, options))
    await cluster.waitForCalls('BatchCreateTasks', 1)
    await client.submitTask({ taskId: second, webhook: hook })
    controller.abort()
    assert.equal(await stuck, 'CANCELLED')
  })

  test('calls beyond the limit are refused until earlier ones have finished', async () => {
    // CLIENT-8: a caller faster than the cluster must notice before it runs out of memory.
    await restart({ batch: { queuedTasksMax: 20 } })
    const codes = await Promise.all(inputs(25).map((input) => codeOf(client.submitTask(input))))
    assert.deepEqual(codes.slice(0, 20), Array(20).fill('ok'))
    assert.deepEqual(codes.slice(20), Array(5).fill('OVERLOADED'))
    assert.equal(await codeOf(client.submitTask({ webhook: hook })), 'ok')
  })

  test('a deadline ends one call of a batch, not the others', async () => {
    // CLIENT-9: the impatient caller must not decide for the patient one.
    const { open, opened } = gate()
    cluster.on('BatchCreateTasks', async (request) => {
      await opened
      return cluster.batchCreate(request)
    })
    const [first, second] = sameLeader(2) as [string, string]
    const patient = client.submitTask({ taskId: first, webhook: hook })
    const hasty = client.submitTask({ taskId: second, webhook: hook }, { deadlineMs: 1_000 })
    assert.equal(await codeOf(hasty), 'OUTCOME_UNKNOWN')
    open()
    assert.equal((await patient).taskId, first)
    assert.equal(batches().length, 1)
  })

  test('a call that ends before it was sent is not sent', async () => {
    // The caller was told that nothing happened, and must be able to rely on it.
    await restart({ batch: { growMsMax: 60_000 } })
    const { open, opened } = gate()
    cluster.script('BatchCreateTasks', async (request) => {
      await opened
      return cluster.batchCreate(request)
    })
    const [first, second, third] = sameLeader(3) as [string, string, string]
    const sent = client.submitTask({ taskId: first, webhook: hook })
    await cluster.waitForCalls('BatchCreateTasks', 1)
    const controller = new AbortController()
    const { signal } = controller
    const aborted = client.submitTask({ taskId: second, webhook: hook }, { signal })
    const kept = client.submitTask({ taskId: third, webhook: hook })
    controller.abort()
    const error = await aborted.catch((reason: unknown) => reason as SchedulerError)
    assert.ok(error instanceof SchedulerError)
    assert.deepEqual([error.code, error.tryAgain, error.requestId], ['CANCELLED', 'yes', undefined])
    open()
    await Promise.all([sent, kept])
    assert.deepEqual(batches().map(idsOf), [[first], [third]])
  })

  test('despite temporary failures, each task is created once and each call resolves', async () => {
    // Check CLIENT-6 and CLIENT-7 for single tasks and batches, with faults before and after a task
    // is created.
    await restart({ batch: { tasksMax: 40 }, deadlineMs: 60_000 })
    let turn = 0
    cluster.on('BatchCreateTasks', (request) => {
      turn += 1
      if (turn % 3 === 0) throw noLeader()
      const answer = cluster.batchCreate(request)
      if (turn % 3 === 1) throw outcomeUnknown()
      const results = answer.results.map((result, i) => {
        const taskId = request.tasks?.[i]?.taskId ?? ''
        return (turn + i) % 4 === 0 ? itemRefused(taskId, outcomeUnknown()) : result
      })
      return { results }
    })
    const single = inputs(300, 's').map((input) => codeOf(client.submitTask(input)))
    const batch = client.batchCreateTasks(inputs(300, 'b'))
    assert.ok((await Promise.all(single)).every((code) => code === 'ok'))
    assert.ok((await batch).every((result) => result.error === undefined))
    assert.equal(cluster.tasks.size, 600)
  })

  test('when a node dies under load, the others take over', async () => {
    // The node crashes before it answers, so the outcome is unknown and the client retries
    // elsewhere.
    const cut = gate()
    cluster.script('BatchCreateTasks', async (request, node) => {
      const answer = cluster.batchCreate(request)
      node.kill()
      cut.open()
      await new Promise<never>(() => {})
      return answer
    })
    const codes = inputs(60).map((input) => codeOf(client.submitTask(input)))
    await cut.opened
    assert.ok((await Promise.all(codes)).every((code) => code === 'ok'))
    assert.equal(cluster.tasks.size, 60)
  })

  test('a retry fails with TASK_EXISTS if another request created the task', async () => {
    // An existing task counts as created only if it has this call's request id.
    cluster.script('BatchCreateTasks', () => {
      throw noLeader()
    })
    cluster.tasks.set('t0', 'somebody else')
    assert.equal(await codeOf(client.submitTask({ taskId: 't0', webhook: hook })), 'TASK_EXISTS')
  })

  test('closing the client settles the calls that await a retry', async () => {
    // CLIENT-6 holds for a client that is going away, too: a promise that never settles is a leak.
    cluster.on('BatchCreateTasks', ({ tasks = [] }) => {
      // Close only after all tasks were sent. They are batched by shard, and an unsent one would
      // correctly fail with CLOSED.
      if (new Set(batches().flatMap(idsOf)).size === 3) client.close()
      return { results: tasks.map((task) => itemRefused(task.taskId, outcomeUnknown())) }
    })
    const codes = inputs(3).map((input) => codeOf(client.submitTask(input)))
    assert.deepEqual(await Promise.all(codes), Array(3).fill('OUTCOME_UNKNOWN'))
    assert.equal(await codeOf(client.submitTask({ webhook: hook })), 'CLOSED')
  })
})
