// Tests updates and cancels that race with a task's due time. The answer to the client must match
// what the receiver saw.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { createPrng } from '#base/prng'
import { firstSeed } from '#seeds'
import { type ChangedTask, type SchedulerClient, SchedulerError } from '#sdk'
import { eventually, type Fixture } from '#test-cluster/rig/cluster-fixture'
import { summarizeList } from '#test-cluster/rig/checkers/delivery-check'
import type { Arrival } from '#test-cluster/rig/receiver/receiver'
import { listAll } from '#test-cluster/rig/checkers/records-check'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

// With three nodes, a change can arrive while the grant of a lease is still being replicated.
const joinCluster = shareCluster({ shards: 2 })
const raceCount = 120
/** Tasks fall due in bunches of this size, `bunchGapMs` apart, so that they share log entries. */
const bunchCount = 20
const bunchGapMs = 250
/** A change reaches the cluster at most this much before or after its task is due. */
const aroundMs = 50
/** An update moves its task this far. */
const movedMs = 1_000
/**
 * One change waits for its task's end and one for its arrival, and the first task is due only in an
 * hour, so that all three cases occur even on a slow machine.
 */
const afterEnd = /-1$/
const afterArrival = /-2$/

interface Seen extends Arrival {
  readonly path: string
  readonly body: string
}

/** The answer to one racing change. */
interface Race {
  readonly taskId: string
  readonly dueMs: number
  readonly newDueMs: number
  readonly requestId: string
  answer?: ChangedTask
  refusal?: SchedulerError
}

interface RaceFixture extends Fixture {
  readonly seen: Map<string, Seen[]>
}

async function startRace(
  t: TestContext,
  respondInMs: (at: number) => number,
): Promise<RaceFixture> {
  const seen = new Map<string, Seen[]>()
  const fixture: Fixture = await joinCluster(t, {
    receiver: {
      respond: (request, at) => {
        const arrival = fixture.receiver.arrivals.at(at)
        assert.ok(arrival !== undefined)
        const before = seen.get(arrival.taskId) ?? []
        seen.set(arrival.taskId, before)
        before.push({ ...arrival, path: request.path, body: request.body.toString() })
        const isHeld = afterArrival.test(arrival.taskId) && before.length === 1
        return { delayMs: isHeld ? 6_000 : respondInMs(at) }
      },
    },
  })
  return { ...fixture, seen }
}

/** Creates the tasks, changes each around its due time, and waits for all answers. */
async function race(
  { client, receiver, seen }: RaceFixture,
  options: {
    readonly prefix: string
    readonly change: (race: Race) => Promise<ChangedTask>
  },
): Promise<Race[]> {
  const prng = createPrng(firstSeed)
  const startMs = Date.now() + 1_500
  const races = Array.from({ length: raceCount }, (_, i): Race => {
    const dueMs = startMs + Math.floor(i / bunchCount) * bunchGapMs
    const taskId = `${options.prefix}-${i}`
    return {
      taskId,
      dueMs: i === 0 ? dueMs + 3_600_000 : dueMs,
      newDueMs: dueMs + movedMs,
      requestId: `change-${taskId}`,
    }
  })
  const results = await client.batchCreateTasks(
    races.map(({ taskId, dueMs }) => ({
      taskId,
      at: dueMs,
      webhook: `${receiver.url}old`,
      payload: `old ${taskId}`,
    })),
  )
  assert.ok(results.every((result) => result.error === undefined))
  await Promise.all(
    races.map(async (one) => {
      const atMs = one.newDueMs - movedMs + prng.range(0, 2 * aroundMs) - aroundMs
      await new Promise((resolve) => setTimeout(resolve, atMs - Date.now()))
      if (afterEnd.test(one.taskId)) await client.waitTask(one.taskId)
      if (afterArrival.test(one.taskId)) {
        await eventually('it arrives', async () => seen.has(one.taskId) || 'not yet')
      }
      try {
        one.answer = await options.change(one)
      } catch (error) {
        if (!(error instanceof SchedulerError)) throw error
        one.refusal = error
      }
    }),
  )
  return races
}

/** Waits until every task has ended, so that no more requests can arrive. */
async function settle(client: SchedulerClient): Promise<void> {
  await eventually('no task is open', async () => {
    const open = [...(await listAll(client)).values()].filter((task) => task.endTime === undefined)
    return open.length === 0 ? true : `${open.length} are, ${open[0]?.taskId} is ${open[0]?.state}`
  })
}

function countsOf(races: readonly Race[]): { clean: number; inFlight: number; ended: number } {
  const answered = races.filter(({ answer }) => answer !== undefined)
  const inFlight = answered.filter(({ answer }) => answer?.inFlightAttempt !== undefined).length
  return { clean: answered.length - inFlight, inFlight, ended: races.length - answered.length }
}

function assertOnlyEnded(races: readonly Race[]): void {
  const other = races.filter(({ refusal }) => refusal && refusal.code !== 'TASK_ENDED')
  assert.equal(other.length, 0, summarizeList(other.map(({ refusal }) => String(refusal))))
}

// If this broke, a task could run after its cancellation was confirmed.
test('a task that is cancelled around its due time arrives only in the attempt that the answer names', async (t) => {
  const fixture = await startRace(t, (at) => (at % 4) * 15)
  const { client, seen } = fixture
  const races = await race(fixture, {
    prefix: 'c',
    change: ({ taskId, requestId }) => client.cancelTask(taskId, { requestId }),
  })
  assert.deepEqual(
    races.filter(({ refusal }) => refusal !== undefined),
    [],
  )
  // Cancelling a completed task returns it unchanged, so treat that as no cancellation.
  for (const one of races) if (one.answer?.task.state === 'COMPLETED') delete one.answer
  await settle(client)
  const faults: string[] = []
  for (const { taskId, dueMs, answer } of races) {
    const arrivals = seen.get(taskId) ?? []
    const named = answer?.inFlightAttempt
    const allowed = answer === undefined || named !== undefined ? 1 : 0
    const least = answer === undefined ? 1 : 0
    if (arrivals.length > allowed || arrivals.length < least) {
      const told = answer === undefined ? 'ended' : `cancelled, in flight: ${named?.attemptNumber}`
      faults.push(`${taskId} was ${told}, and arrived ${arrivals.length} times`)
    }
    for (const arrival of arrivals) {
      if (arrival.wallMs < dueMs) faults.push(`${taskId} was early`)
      if (named === undefined) continue
      if (arrival.attempt !== named.attemptNumber || arrival.token !== Number(named.leaseToken)) {
        faults.push(`${taskId}: attempt ${arrival.attempt} came, not ${named.attemptNumber}`)
      }
    }
    const task = await client.getTask(taskId)
    const end = answer === undefined ? 'COMPLETED' : 'CANCELLED'
    if (task.state !== end) faults.push(`${taskId} is ${task.state}, not ${end}`)
  }
  assert.equal(faults.length, 0, summarizeList(faults))
  const counts = countsOf(races)
  t.diagnostic(JSON.stringify(counts))
  assert.ok(counts.clean > 0 && counts.ended > 0 && counts.inFlight > 0, 'the race was no race')

  // A cancel that is retried with its request id gets the original answer.
  const repeated: string[] = []
  for (const { taskId, requestId, answer } of races) {
    if (answer === undefined) continue
    const again = await client.cancelTask(taskId, { requestId })
    repeated.push(...differences(taskId, answer, again))
  }
  assert.equal(repeated.length, 0, summarizeList(repeated))
})

// If this broke, a task would run with what its owner had replaced, or before the time it was moved
// to.
test('a task that is updated around its due time has its old definition only in the attempt that the answer names', async (t) => {
  const fixture = await startRace(t, (at) => (at % 4) * 15)
  const { client, receiver, seen } = fixture
  const again = new Map<string, Promise<ChangedTask>>()
  const races = await race(fixture, {
    prefix: 'u',
    change: async ({ taskId, newDueMs, requestId }) => {
      const changes = { at: newDueMs, webhook: `${receiver.url}new`, payload: `new ${taskId}` }
      const answer = await client.updateTask(taskId, changes, { requestId })
      again.set(taskId, client.updateTask(taskId, changes, { requestId }))
      return answer
    },
  })
  assertOnlyEnded(races)
  const repeated: string[] = []
  for (const { taskId, answer } of races) {
    const second = await again.get(taskId)
    if (answer !== undefined && second !== undefined) {
      repeated.push(...differences(taskId, answer, second))
    }
  }
  await settle(client)
  const faults: string[] = []
  for (const one of races) faults.push(...updateFaults(one, seen.get(one.taskId) ?? []))
  assert.equal(faults.length, 0, summarizeList(faults))
  const counts = countsOf(races)
  t.diagnostic(JSON.stringify(counts))
  assert.ok(counts.clean > 0 && counts.ended > 0 && counts.inFlight > 0, 'the race was no race')
  assert.equal(repeated.length, 0, summarizeList(repeated))
})

function updateFaults(one: Race, arrivals: readonly Seen[]): string[] {
  const { taskId, dueMs, newDueMs, answer } = one
  const faults: string[] = []
  const named = answer?.inFlightAttempt
  if (arrivals.length === 0) faults.push(`${taskId} never came`)
  for (const { attempt, token, body, path, scheduledMs, wallMs } of arrivals) {
    // Identify the attempt by its token, because an unsent attempt's number is reused.
    const isOld = answer === undefined || token === Number(named?.leaseToken ?? Number.NaN)
    const word = isOld ? 'old' : 'new'
    const due = isOld ? dueMs : newDueMs
    const what = `${taskId} (${named === undefined ? word : `in flight: ${named.attemptNumber}`})`
    if (body !== `${word} ${taskId}` || path !== `/${word}`) {
      faults.push(`${what}: attempt ${attempt} came with "${body}" to ${path}`)
    }
    if (scheduledMs !== due) faults.push(`${what}: scheduled ${scheduledMs - due} ms off`)
    if (wallMs < due) faults.push(`${what}: attempt ${attempt} came ${due - wallMs} ms early`)
  }
  if (arrivals.length > 1) faults.push(`${taskId} came ${arrivals.length} times`)
  return faults
}

function differences(taskId: string, first: ChangedTask, second: ChangedTask): string[] {
  const named = first.inFlightAttempt?.attemptNumber
  const namedAgain = second.inFlightAttempt?.attemptNumber
  if (named === namedAgain) return []
  return [`${taskId}: the first answer names attempt ${named}, its repetition ${namedAgain}`]
}
