// Tests pausing the whole cluster. A failure means that it is reported as paused while a node still
// dispatches, or that it cannot be resumed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { clusterPauseInForce, formatPauseWarning } from '#engine/catalog/cluster-pause'
import { encodeOperation, type OperationKind } from '#engine/catalog/operation-record'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs } from '#proto'
import { serve } from '../request/methods.ts'
import { createWriteGate } from '../request/write-gate.ts'
import { pauseMethods } from './pause-service.ts'

const node = { zone: 'a', client: 'c:1', peer: 'p:1', admin: 'a:1' }
const nodes = [1, 2, 3, 4].map((id) => ({ id, ...node }))
const invitations = [{ node: 4, secretHash: '', untilMs: 1 }]

function start() {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const resources = { store, view: new ResourceView(store), clock, random: createPrng(1).range }
  const asked: number[] = []
  const deaf = new Set<number>()
  const context = {
    ...resources,
    node: {
      topology: { ...emptyTopology, nodes, invitations },
      isAlive: (id: number) => id !== 3,
      cluster: {
        call: async (id: number, name: string) => {
          assert.equal(name, 'pauseBarrier')
          asked.push(id)
          if (deaf.has(id)) throw new SchedulerError('OUTCOME_UNKNOWN', 'it does not say so')
          return undefined as never
        },
      },
    },
  }
  const handlers = serve('ClusterService', context, pauseMethods)
  const call = { timeoutMs: 10_000, actor: 'key/ops' }
  const pause = async (request: MessageInputs['PauseClusterRequest']): Promise<unknown> => {
    const codec = apiCodec('PauseClusterRequest')
    const handler = handlers['ClusterService/PauseCluster']
    return await handler?.(codec.decode(codec.encode(request)) as never, call)
  }
  const resume = async (requestId = ''): Promise<unknown> =>
    await handlers['ClusterService/ResumeCluster']?.({ requestId } as never, call)
  const inForce = () => clusterPauseInForce(store.table, clock.wallMs())
  return { gate: createWriteGate(store), store, clock, asked, deaf, pause, resume, inForce }
}

test('every node is asked twice; nodes that are down or do not confirm the pause are named', async () => {
  const { asked, deaf, pause } = start()
  assert.deepEqual(await pause({}), { unheardNodeIds: [3], warnings: [], writesRefused: false })
  assert.deepEqual(asked, [1, 2, 1, 2])
  deaf.add(2)
  assert.deepEqual(await pause({}), { unheardNodeIds: [2, 3], warnings: [], writesRefused: false })
})

test('the newest pause counts, a repeated request changes nothing', async () => {
  const { clock, store, pause, resume, inForce } = start()
  await resume()
  assert.equal(store.table.generation, 1, 'there was nothing to resume')
  await pause({ reason: 'first', requestId: 'a' })
  await pause({ reason: 'second', requestId: 'b' })
  await pause({ reason: 'first', requestId: 'a' })
  assert.deepEqual([inForce()?.reason, inForce()?.pausedBy], ['second', 'key/ops'])
  await resume('c')
  assert.equal(inForce(), null)
  await pause({ reason: 'first', requestId: 'a' })
  await resume('c')
  assert.equal(inForce(), null)
  const until = { seconds: String(clock.wallMs() / 1_000 + 5), nanos: 0 }
  await pause({ until, reason: 'why' })
  const words = formatPauseWarning(inForce() as never)
  assert.match(words, /since 2023-\S+ by key\/ops \(why\): nothing starts until 2023-\S+Z$/)
  clock.pass(5_000)
  assert.equal(inForce(), null)
})

test('what is wrong is named with its field, a lost majority with what to do', async () => {
  const { store, pause, inForce } = start()
  const reason = 'x'.repeat(257)
  await assert.rejects(pause({ reason, until: { seconds: '1', nanos: 0 } }), (error: Error) => {
    assert.ok(error instanceof SchedulerError)
    assert.deepEqual(error.violations.map(({ field }) => field).sort(), ['reason', 'until'])
    return true
  })
  store.refresh = () => Promise.reject(new SchedulerError('NO_LEADER', 'none'))
  await assert.rejects(pause({}), /can not be paused now: .* has no leader with a majority; bring/)
  assert.equal(inForce(), null)
})

test("a timed pause does not end somebody else's longer one", async () => {
  const { clock, pause, inForce } = start()
  await pause({ reason: 'incident' })
  const until = { seconds: String(clock.wallMs() / 1_000 + 5), nanos: 0 }
  assert.partialDeepStrictEqual(await pause({ until }), { warnings: [{ code: 'PAUSE_KEPT' }] })
  clock.pass(5_000)
  assert.equal(inForce()?.reason, 'incident')
})

test('a second pause gives the first an end if neither has a reason', async () => {
  const { clock, pause, inForce } = start()
  await pause({})
  await pause({ until: { seconds: String(clock.wallMs() / 1_000 + 5), nanos: 0 } })
  clock.pass(5_000)
  assert.equal(inForce(), null)
})

test('a write that is in flight when the refusal begins is not acknowledged (CUTOVER-1)', async () => {
  const { pause, gate } = start()
  const commit = Promise.withResolvers<void>()
  const write = gate(() => commit.promise)
  await pause({ refuseWrites: true })
  commit.resolve()
  await assert.rejects(write, { code: 'OUTCOME_UNKNOWN' })
})

test('an operation prevents a refusal of writes, and nobody is told to wait for a stuck one', async () => {
  const advice: [OperationKind, RegExp][] = [
    ['OPERATION_KIND_CANCEL_TASKS', /during op: wait for that, or cancel it$/],
    ['OPERATION_KIND_BACKFILL', /during op: .*a backfill .* resume the cluster first$/],
  ]
  for (const [kind, expected] of advice) {
    const { store, pause } = start()
    const codec = apiCodec('Operation')
    const operation = codec.decode(codec.encode({ operationId: 'op', kind }))
    const limits = { dryRun: false, maxAffected: 0, maxPerSecond: 0 }
    const request = { kind, namespace: 'default', details: {}, ...limits }
    const value = encodeOperation({ operation, request, phase: 'change', cursor: '' })
    const changes = [{ kind: 'operation', key: 'op', expected: 'absent', value }] as const
    await store.change({ changes, requestHash: 0, atMs: 0 })
    await assert.rejects(pause({ refuseWrites: true }), expected)
  }
})
