// Simulates power failures by killing all nodes at once, while they create and run tasks and while
// they recover. No acknowledged task may be lost.

import assert from 'node:assert/strict'
import test from 'node:test'
import { eventually, type Fixture, startFixture, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries, type Kill, summarizeList } from '../checkers/delivery-check.ts'
import { Load, type PlannedTask } from '../rig/load.ts'
import { listAll, checkTasksEnded, repetitionFaults } from '../checkers/records-check.ts'

const taskCount = 9_000
const perSecond = 500
/**
 * These tasks are created first and are due after the test, so they stay on disk through every
 * failure.
 */
const farCount = 500
const farMs = 3_600_000
/** These tasks are created before each failure and are due after it. */
const soonCount = 50
const soonMs = 4_000

test('all nodes die at once, twice, once more in recovery: nothing is missing', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    receiver: { respond: (_, at) => (at % 3 === 0 ? { delayMs: 60 } : undefined) },
  })
  const far = new Load({
    client,
    prefix: 'far',
    count: farCount,
    perSecond: 100_000,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: () => farMs,
  })
  await far.run()
  const load = new Load({
    client,
    prefix: 'p',
    count: taskCount,
    perSecond,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    // Some fall due while nothing runs, some later.
    dueInMs: (position) => 100 + ((position * 7_919) % 8_000),
    deadlineMs: 60_000,
  })
  const running = load.run()
  const kills: Kill[] = []
  const acknowledged = new Map<string, PlannedTask>()
  for (const round of [1, 2, 3]) {
    await within(40_000, 'registration goes on', load.awaitAcknowledged((round * taskCount) / 5))
    // Make sure that some tasks are still pending at the kill, however fast the others ran.
    const soon = new Load({
      client,
      prefix: `soon-${round}-`,
      count: soonCount,
      perSecond: 100_000,
      task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
      dueInMs: () => soonMs,
    })
    await soon.run()
    for (const [taskId, one] of soon.acknowledged) acknowledged.set(taskId, one)
    const told = await failAndRecover({ cluster, client, receiver, load, far, kills }, round === 3)
    t.diagnostic(`power back ${round}: ${told}`)
  }

  await within(90_000, 'all is registered', running)
  for (const [taskId, one] of load.acknowledged) acknowledged.set(taskId, one)
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  await eventually('every task has come', async () => {
    const left = acknowledged.size - receiver.arrivals.distinctKeys
    return left <= 0 ? true : `${left} have not`
  })
  await eventually('every task is at its end', () => checkTasksEnded(client, acknowledged))
  const report = checkDeliveries(acknowledged, receiver.arrivals)
  assert.equal(report.missing.length, 0, `lost: ${summarizeList(report.missing)}`)
  assert.equal(report.faults.length, 0, summarizeList(report.faults))
  assert.equal(report.strangers.length, 0, summarizeList(report.strangers))
  const faults = await repetitionFaults(client, report.repeated, kills)
  assert.equal(faults.length, 0, summarizeList(faults))
  assert.ok(
    report.repeated.size > 0,
    'no failure met an attempt in flight: this run proved nothing',
  )
  t.diagnostic(`repeated: ${report.repeated.size} of ${acknowledged.size}`)
})

interface Setup {
  readonly cluster: Fixture['cluster']
  readonly client: Fixture['client']
  readonly receiver: Fixture['receiver']
  readonly load: Load
  readonly far: Load
  readonly kills: Kill[]
}

/**
 * Kills all nodes, and with `twice` kills them again during recovery. Then checks that all
 * acknowledged tasks exist.
 */
async function failAndRecover(fixture: Setup, twice: boolean): Promise<string> {
  const { cluster, client, receiver, load, far } = fixture
  await killAll(fixture)
  if (twice) {
    // Kill again as soon as the first node has read its log, while the others are still reading.
    for (const process of cluster.processes) process.start()
    const read = cluster.processes.map((process) => process.event('recovered'))
    await within(30_000, 'a node has read its log', Promise.any(read))
    await killAll(fixture)
  }
  const restartedMs = Date.now()
  const acknowledged = [...load.acknowledged.values()]
  await within(60_000, 'the cluster is ready again', cluster.start())
  const readyMs = Date.now()
  const first = await within(
    30_000,
    'something fires',
    receiver.waitFor((arrival) => arrival.wallMs > restartedMs),
  )
  const tasks = await listAll(client)
  const missing = acknowledged.filter(({ taskId }) => !tasks.has(taskId))
  assert.equal(missing.length, 0, `lost: ${summarizeList(missing.map(({ taskId }) => taskId))}`)
  for (const taskId of far.acknowledged.keys()) assert.equal(tasks.get(taskId)?.state, 'PENDING')
  return `ready after ${readyMs - restartedMs} ms, fired after ${first.wallMs - restartedMs} ms`
}

async function killAll({ cluster, kills }: Setup): Promise<void> {
  await cluster.killAll()
  const atMs = Date.now()
  for (const nodeId of [1, 2, 3]) kills.push({ nodeId, atMs })
}
