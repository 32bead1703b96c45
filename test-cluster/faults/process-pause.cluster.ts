// Suspends and resumes node processes. A resumed node must not act on leases, leaderships or task
// definitions that became outdated in the meantime.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import {
  clientFor,
  eventually,
  type Fixture,
  startFixture,
  within,
} from '../rig/cluster-fixture.ts'
import { checkDeliveries, type Kill, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import type { Arrival } from '../receiver/receiver.ts'
import { checkTasksEnded, repetitionFaults } from '../checkers/records-check.ts'

const perSecond = 400
const sessionTtlMs = 3_000

interface Pause extends Kill {
  readonly untilMs: number
}

/**
 * A request that a process was about to write when it was suspended is sent within this time after
 * it resumes.
 */
const resumeMs = 100

/**
 * Drops the requests that a node was about to send when it was suspended. A process can stall for
 * any time between checking its lease and writing to the socket, which is why receivers get fencing
 * tokens.
 */
function withoutOvertaken(arrivals: Iterable<Arrival>, pauses: readonly Pause[]): Arrival[] {
  const tokens = new Map<string, number>()
  return [...arrivals].filter(({ taskId, token, wallMs }) => {
    const isOvertaken = token < (tokens.get(taskId) ?? 0)
    if (!isOvertaken) tokens.set(taskId, token)
    return !(isOvertaken && pauses.some((p) => Math.abs(wallMs - p.untilMs) < resumeMs))
  })
}

/** Suspends the process, waits until the other nodes have made progress, and resumes it. */
async function pause(
  { cluster }: Fixture,
  nodeId: number,
  meanwhile: () => Promise<void>,
): Promise<Pause> {
  cluster.process(nodeId).signal('SIGSTOP')
  const atMs = Date.now()
  try {
    await meanwhile()
  } finally {
    cluster.process(nodeId).signal('SIGCONT')
  }
  return { nodeId, atMs, untilMs: Date.now() }
}

async function startPaused(t: TestContext): Promise<Fixture> {
  return await startFixture(t, {
    cluster: { timing: { sessionTtlMs } },
    receiver: { respond: (_, at) => (at % 3 === 0 ? { delayMs: 60 } : undefined) },
  })
}

// If this broke, a suspended leader would act on the leases and times of a term that has ended.
test('each node stands still for longer than its leases and its leaderships last', async (t) => {
  const fixture = await startPaused(t)
  const { client, receiver } = fixture
  const load = new Load({
    client,
    prefix: 's',
    count: 12_000,
    perSecond,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 100 + ((position * 7_919) % 2_000),
  })
  const running = load.run()
  const pauses: Pause[] = []
  for (const nodeId of [1, 2, 3]) {
    await within(40_000, 'progress', load.awaitAcknowledged(nodeId * 3_000 - 1_500))
    pauses.push(
      await pause(fixture, nodeId, async () => {
        // Creating this many tasks takes about five seconds, by which time the node's sessions have
        // expired.
        await within(
          60_000,
          'the others go on',
          load.awaitAcknowledged(load.acknowledged.size + 2_000),
        )
      }),
    )
  }
  load.stop()
  await within(90_000, 'all is registered', running)
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  const arrivals = withoutOvertaken(receiver.arrivals, pauses)
  const overtaken = receiver.count - arrivals.length
  const report = checkDeliveries(load.acknowledged, arrivals)
  assert.equal(report.missing.length, 0, `lost: ${summarizeList(report.missing)}`)
  assert.equal(report.faults.length, 0, summarizeList(report.faults))
  const faults = await repetitionFaults(client, report.repeated, pauses)
  assert.equal(faults.length, 0, summarizeList(faults))
  for (const { nodeId, atMs, untilMs } of pauses) {
    t.diagnostic(`node ${nodeId} stood still for ${untilMs - atMs} ms`)
    assert.ok(untilMs - atMs > sessionTtlMs, 'too short: this run proved nothing')
  }
  t.diagnostic(`repeated: ${report.repeated.size}, overtaken: ${overtaken}`)
  assert.ok(overtaken < 20, 'a stopped node went on with leases that it had lost')
})

// If this broke, a leader that slept through an update would deliver what was replaced, or before
// the new time.
test('a leader stands still around due times, and tasks are moved meanwhile', async (t) => {
  const fixture = await startPaused(t)
  const { client, cluster, receiver } = fixture
  const movedMs = 4_000
  const faults: string[] = []
  let moved = 0
  let named = 0
  for (const nodeId of [1, 2, 3, 1]) {
    const prefix = `m${nodeId}-${moved}`
    const dueMs = Date.now() + 700
    const ids = Array.from({ length: 200 }, (_, i) => `${prefix}-${i}`)
    await client.batchCreateTasks(
      ids.map((taskId, i) => ({
        taskId,
        at: dueMs + (i % 100) * 20,
        webhook: receiver.url,
        payload: '',
      })),
    )
    // Some are in the middle of their grant, some are still to come.
    await receiver.waitFor((arrival) => arrival.taskId.startsWith(prefix))
    const others = cluster.endpoints.filter((_, i) => i !== nodeId - 1)
    const elsewhere = clientFor(t, cluster, { endpoints: others, deadlineMs: 20_000 })
    const newDueMs = dueMs + movedMs
    const answers = new Map<string, number | undefined>()
    await pause(fixture, nodeId, async () => {
      const move = async (taskId: string): Promise<void> => {
        try {
          const answer = await elsewhere.updateTask(taskId, { at: newDueMs, payload: 'new' })
          answers.set(taskId, Number(answer.inFlightAttempt?.leaseToken ?? 0))
        } catch (error) {
          const { code } = error as { code?: string }
          if (code !== 'TASK_ENDED') throw error
        }
      }
      await Promise.all(ids.map(move))
    })
    moved += answers.size
    const expected = new Map(ids.map((id) => [id, id]))
    await eventually('all are at their end', () => checkTasksEnded(client, expected))
    for (const [taskId, token] of answers) {
      if (token !== 0) named += 1
      for (const arrival of receiver.of(taskId)) {
        if (arrival.token === token || arrival.wallMs >= newDueMs) continue
        faults.push(
          `${taskId}: attempt ${arrival.attempt} came ${newDueMs - arrival.wallMs} ms early`,
        )
      }
      for (const arrival of receiver.of(taskId)) {
        if (arrival.token === token && arrival.bodyBytes > 0) {
          faults.push(`${taskId}: the attempt in flight came with the new payload`)
        }
      }
    }
  }
  assert.equal(faults.length, 0, summarizeList(faults))
  t.diagnostic(`moved ${moved} tasks, ${named} of them with an attempt in flight`)
  assert.ok(moved > named, 'no task was moved before its attempt: this run proved nothing')
})

// If this broke, work that is known to be done would be sent a third time (LEASE-9).
test('a success that comes back with a node counts once the next attempt has failed', async (t) => {
  const count = 20
  const { client, cluster, receiver } = await startFixture(t, {
    cluster: { shards: 1, timing: { sessionTtlMs } },
    receiver: {
      // The first answer arrives while the node is suspended. The second is a failure and arrives
      // after it resumes.
      respond: ({ attempt }) => {
        if (attempt === 1) return { delayMs: 500 }
        return attempt === 2 ? { status: 500, delayMs: 4_000 } : undefined
      },
    },
  })
  const at = Date.now() + 500
  const ids = Array.from({ length: count }, (_, i) => `late-${i}`)
  const retry = { minBackoffMs: 500, maxBackoffMs: 500 }
  await client.batchCreateTasks(ids.map((taskId) => ({ taskId, at, webhook: receiver.url, retry })))
  // Do not rely on the shard map, because right after the start leaders are still moving to their
  // preferred nodes.
  const executor = await eventually(
    'an attempt is under way',
    async () => (await client.getTask(ids[0] ?? '')).inFlightAttempt ?? 'none is',
    { everyMs: 20 },
  )
  await within(20_000, 'the first attempts', receiver.waitForCount(count))
  const leader = cluster.process(Number(executor.executor.replace('node/', '')))
  leader.signal('SIGSTOP')
  try {
    await within(30_000, 'the second attempts', receiver.waitForCount(2 * count))
  } finally {
    leader.signal('SIGCONT')
  }
  const expected = new Map(ids.map((id) => [id, id]))
  await eventually('all are at their end', () => checkTasksEnded(client, expected))
  for (const taskId of ids) {
    const outcomes = (await client.listAttempts(taskId)).map(({ outcome }) => outcome)
    const arrivals = receiver.of(taskId).map(({ attempt }) => attempt)
    assert.deepEqual(arrivals, [1, 2], taskId)
    assert.deepEqual(outcomes, ['SUCCEEDED', 'FAILED_RETRYABLE'], taskId)
  }
})
