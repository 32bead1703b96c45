// Tests what a node does with its knowledge of a coming peak. A failure means that it connects to a
// host that it must not call, spends the peak on handshakes, or breaks a queue's order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { MemoryRecords } from '#engine/machine/testing/memory-records'
import { anyDefinition } from '#engine/machine/testing/plain-definition'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { type Command, createMachine, emptyShardMeta, idOf, type TaskDefinition } from '#machine'
import { EarlyConnections } from './early-connections.ts'
import { Prefetcher } from './prefetcher.ts'
import { preparedStepsOf } from './schedules/prepared-steps.ts'
import { plainSources, ScheduleCache } from './schedules/schedule-times.ts'
import { UpcomingHosts } from './upcoming-hosts.ts'

const dueMs = Date.UTC(2030, 0, 2)

/** Creates a task whose host is the part of its id before the dash. */
function task(id: string, more: Partial<TaskDefinition> = {}) {
  const target = { webhook: { url: `https://${id.split('-')[0]}/`, method: 1, headers: {} } }
  const content = { payload: new Uint8Array(0), contentType: '', labels: {}, metadata: {} }
  const spec = Uint8Array.from(encodeSpec({ target, ...content }))
  const definition = { ...anyDefinition, fireAtMs: dueMs, spec, ...more }
  return { type: 'CreateTask', key: `n/${id}`, definition, requestHash: 0 } as const
}

const createCrowd = (length: number) => Array.from({ length }, (_, at) => task(`host${at}`))

function setUp(stored: readonly Command[], idleConnectionsMax = 10_000) {
  const machine = createMachine({ records: new MemoryRecords(), meta: emptyShardMeta })
  const due = new DueTasks(machine)
  const clock = new FrozenClock()
  clock.wall = dueMs - 40_000
  const apply = (...commands: Command[]): void => {
    machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs: clock.wall, commands })
  }
  machine.beginLoad(dueMs + 60_000)
  machine.endLoad()
  for (const command of stored) apply(command)
  const urls: string[] = []
  const pausedQueues = ['paused']
  const pauses = {
    pausedScopeOf: (_: string, queue: string) => pausedQueues.find((q) => q === queue),
  }
  const led = new Set([machine])
  const early = new EarlyConnections({
    self: 1 as NodeId,
    clock,
    pauses,
    listLed: () => led,
    closeUnused: (all) => urls.push(...all.map(({ webhook }) => webhook.url)),
  })
  const observer = new UpcomingHosts({
    idleConnectionsMax,
    pauses,
    early,
    targets: { refusalOf: ({ url }) => (url === 'https://gone/' ? 'disabled' : undefined) },
    connections: { poolOf: () => ({ ownLimit: undefined, latencyMs: undefined, spareMax: 0 }) },
    connectAhead: (all) => urls.push(...all.map(({ webhook }) => webhook.url)),
  })
  const prefetcher = new Prefetcher({
    clock,
    observer,
    bytesMax: Infinity,
    steps: preparedStepsOf(new ScheduleCache(plainSources)),
    shards: () => [{ machine, due, isLeader: true }],
    background: new BackgroundScheduler(clock, assert.ifError),
  })
  /** Runs a round so many seconds before the peak, and returns the URLs that it connects to. */
  const runRound = async (seconds: number): Promise<string[]> => {
    clock.wall = dueMs - seconds * 1_000
    await prefetcher.run()
    return urls.splice(0)
  }
  /** Returns the hosts whose connections are given up so many seconds after the peak. */
  const closeAfter = (seconds: number): string[] => {
    clock.wall = dueMs + seconds * 1_000
    early.run()
    return urls.splice(0).map((url) => new URL(url).host)
  }
  return { machine, due, observer, apply, runRound, closeAfter, pausedQueues, led }
}

test('a node connects once to each host of a peak, and no sooner than it must', async () => {
  for (const [hostCount, budget, expected] of [
    [100, 10_000, [0, 0, 0, 0]],
    [200, 10_000, [0, 0, 200, 0]],
    [200, 199, [0, 0, 0, 0]],
    [1_000, 10_000, [0, 700, 300, 0]],
  ] as const) {
    const { runRound } = setUp([...createCrowd(hostCount), task('host0-again')], budget)
    const counts: number[] = []
    for (const seconds of [20, 15, 10, 5]) counts.push((await runRound(seconds)).length)
    assert.deepEqual(counts, expected)
  }
})

test('a node connects ahead only for tasks that will be sent (REUSE-6)', async () => {
  const { definition: template, key } = task('daily')
  const { apply, runRound } = setUp([
    ...createCrowd(128),
    task('held', { queue: 'paused' }),
    task('mixed-1', { queue: 'paused' }),
    task('mixed-2'),
    task('gone'),
    task('cancelled'),
    task('once', { guarantee: 'AT_MOST_ONCE' }),
    createPlainSchedule({
      key,
      template,
      spec: new Uint8Array(0),
      nextNominalMs: dueMs,
      requestHash: 0,
    }),
  ])
  await runRound(30)
  apply({ type: 'CancelTask', key: 'n/cancelled', expectedVersion: 0, requestHash: 0 })
  const others = (await runRound(10)).filter((url) => !url.includes('host'))
  assert.deepEqual(others.sort(), ['https://daily/', 'https://mixed/'])
})

test('an early connection is given up when none of its tasks waits here, and no sooner (REUSE-13)', async () => {
  const planned = (id: string) => {
    const { definition: template, key } = task(id)
    const spec = new Uint8Array(0)
    return createPlainSchedule({ key, template, spec, nextNominalMs: dueMs, requestHash: 0 })
  }
  const ids = 'cancelled moved redirected stolen leased half-1 half-2'.split(' ')
  const { apply, runRound, closeAfter, pausedQueues } = setUp([
    ...createCrowd(128),
    ...ids.map((id) => task(id)),
    task('held', { queue: 'later' }),
    planned('late'),
    planned('stopped'),
  ])
  assert.equal((await runRound(10)).length, 128 + 9)
  const guards = { expectedVersion: 0, requestHash: 0 }
  const update = (id: string, { definition }: ReturnType<typeof task>) =>
    ({ type: 'UpdateTask', key: `n/${id}`, definition, ...guards }) as const
  apply(
    { type: 'CancelTask', key: 'n/cancelled', ...guards },
    { type: 'CancelTask', key: 'n/half-1', ...guards },
    update('moved', task('moved', { fireAtMs: dueMs + 3_600_000 })),
    update('redirected', task('elsewhere')),
    { type: 'PauseSchedule', key: 'n/stopped', reason: '', by: '', untilMs: 0, ...guards },
    { type: 'AdvanceClock', clockMs: dueMs, sparesSessions: false },
  )
  for (const [nodeId, key] of [
    [1, 'n/leased'],
    [2, 'n/stolen'],
  ] as const) {
    apply(
      { type: 'OpenSession', sessionId: nodeId, nodeId, ttlMs: 60_000 },
      { type: 'GrantLeases', sessionId: nodeId, start: true, keys: [key] },
    )
  }
  pausedQueues.push('later')
  assert.deepEqual(closeAfter(0.9), [])
  assert.equal(closeAfter(1).sort().join(' '), 'cancelled held moved redirected stolen stopped')
  assert.deepEqual(closeAfter(40), [], 'a long peak keeps its connections')
  apply({ type: 'CancelTask', key: 'n/half-2', ...guards })
  assert.deepEqual(closeAfter(41), ['half'])
  assert.equal(closeAfter(54).length, 128 + 2, 'nothing is remembered for ever')
})

test('a node that no longer leads gives up its early connections (REUSE-13)', async () => {
  const { runRound, closeAfter, led } = setUp(createCrowd(128))
  await runRound(10)
  led.clear()
  assert.equal(closeAfter(1).length, 128)
})

test("beyond the budget, a host's tasks start together where they have no order (REUSE-7)", async () => {
  const tasks = [
    ...['a-1', 'b-1', 'c-1', 'a-2', 'b-2', 'c-2'].map((id) => task(id)),
    task('a-later', { fireAtMs: dueMs + 1 }),
    task('a-low', { priority: 1 }),
  ]
  for (const [budget, expected] of [
    [3, 'a-1 b-1 c-1 a-2 b-2 c-2 a-later a-low'],
    [2, 'a-1 a-2 b-1 b-2 c-1 c-2 a-later a-low'],
  ] as const) {
    const { due, observer, apply, runRound } = setUp(tasks, budget)
    await runRound(10)
    apply({ type: 'AdvanceClock', clockMs: dueMs + 1, sparesSessions: false })
    due.collectDue(Infinity)
    const started: string[] = []
    for (let [next] = due.takeReady(1); next; [next] = due.takeReady(1)) {
      started.push(idOf(next.key))
      observer.noteStart(next)
      due.checkInvariants()
    }
    assert.equal(started.join(' '), expected)
  }
})
