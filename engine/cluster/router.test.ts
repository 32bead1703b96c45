// Tests routing calls to shard leaders. A failure means that a request is lost during a leader
// change, is forwarded in a loop, or is altered between tries and so takes effect twice.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId, NodeId } from '#base/brand'
import { type ErrorCode, errorTable, SchedulerError } from '#engine/kernel/errors'
import type { WriteAnswer, WriteRequest } from '#engine/leader/shard-calls'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { nextTurn, FrozenClock, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, startSoloShard } from '#engine/testing/solo-shard'
import { StateDamageError } from '#storage'
import {
  answerLocally,
  type RemoteCall,
  Router,
  type RouterOptions,
  type ShardRequest,
} from './router.ts'

const shard = 7 as RaftGroupId
const self = 9 as NodeId
const replicas = [1, 2, 3] as NodeId[]
const answer: WriteAnswer = { outcomes: [], tasks: [], schedules: [], clockMs: 0 }
const write: WriteRequest = {
  commands: [commandToFields({ type: 'RenewSession', sessionId: 5 })],
  bytes: 1,
  returnTasks: [],
  returnSchedules: [],
}

interface Asked {
  readonly node: number
  readonly request: ShardRequest
  readonly timeoutMs: number
}

const notLeader = (leader: number): SchedulerError =>
  new SchedulerError('NOT_LEADER', 'elsewhere', { metadata: { leader: String(leader) } })

/** A router of a node that holds no replica; each call to another node takes a millisecond. */
function routerTo(
  answers: (asked: Asked, count: number) => WriteAnswer | SchedulerError,
  locals: RouterOptions['shards'] = new Map(),
  more: Pick<RouterOptions, 'level' | 'isHealthy'> = {},
): { router: Router; asked: Asked[]; clock: FrozenClock } {
  const clock = new FrozenClock()
  const asked: Asked[] = []
  const remote: RemoteCall = async (node, _raftGroup, request, timeoutMs) => {
    clock.pass(1)
    const call = { node, request, timeoutMs }
    asked.push(call)
    const result = answers(call, asked.length)
    if (result instanceof SchedulerError) throw result
    return result
  }
  const options = { self, clock, shards: locals, replicasOf: () => replicas, remote, ...more }
  return { router: new Router(options), asked, clock }
}

const nodesOf = (asked: readonly Asked[]): number[] => asked.map(({ node }) => node)

test('a hint leads to the leader at once, and is remembered', async () => {
  const { router, asked, clock } = routerTo(({ node }) => (node === 3 ? answer : notLeader(3)))
  assert.equal(await router.call(shard, 'write', write, clock.monotonicMs() + 1_000), answer)
  assert.deepEqual(nodesOf(asked), [1, 3])
  await router.call(shard, 'write', write, clock.monotonicMs() + 1_000)
  assert.deepEqual(nodesOf(asked), [1, 3, 3])
})

test('a hint that does not lead on is dropped, and every replica is asked in turn', async () => {
  const silent = new SchedulerError('OUTCOME_UNKNOWN', 'no answer')
  const { router, asked, clock } = routerTo(({ node }, count) => {
    if (count === 1) return notLeader(2)
    return node === 3 ? answer : silent
  })
  assert.deepEqual(await router.call(shard, 'write', write, clock.monotonicMs() + 10_000), {
    ...answer,
    isResent: true,
  })
  assert.deepEqual(nodesOf(asked).slice(0, 2), [1, 2])
  assert.equal(asked.at(-1)?.node, 3)
})

test('every try carries the very same request: its hashes make it happen once', async () => {
  const { router, asked, clock } = routerTo((_, count) =>
    count < 4 ? new SchedulerError('OUTCOME_UNKNOWN', 'lost') : answer,
  )
  await router.call(shard, 'write', write, clock.monotonicMs() + 10_000)
  assert.equal(asked.length, 4)
  for (const { request } of asked) {
    assert.equal(request.name, 'write')
    assert.equal(request.request, write)
  }
})

test('what may be tried again is, until the deadline; a refusal is final', async () => {
  for (const code of Object.keys(errorTable) as ErrorCode[]) {
    // The leader is only behind. A test below covers that.
    if (code === 'UPGRADE_NOT_FINALIZED') continue
    const error = new SchedulerError(code, 'as told')
    const { router, asked, clock } = routerTo(() => error)
    // Each try takes a millisecond of this clock; the wait that comes next must fit into the rest.
    const deadlineMs = clock.monotonicMs() + 14
    await assert.rejects(router.call(shard, 'write', write, deadlineMs), error)
    const again = error.tryAgain !== 'no' && code !== 'OVERLOADED' && code !== 'STOPPING'
    assert.equal(asked.length > 1, again, `${code} was asked ${asked.length} times`)
    assert.ok(clock.monotonicMs() <= deadlineMs, 'not beyond the deadline')
  }
})

test('a write that may have been done is unknown, whatever later tries were told', async () => {
  // Otherwise a client would consider a task rejected that runs later.
  const lost = new SchedulerError('OUTCOME_UNKNOWN', 'lost')
  const none = new SchedulerError('NO_LEADER', 'none')
  const { router, clock } = routerTo((_, count) => (count === 1 ? lost : none))
  await assert.rejects(router.call(shard, 'write', write, clock.monotonicMs() + 14), lost)
  const read = { tasks: [], schedules: [], stale: false }
  const { router: reader, clock: other } = routerTo((_, count) => (count === 1 ? lost : none))
  await assert.rejects(reader.call(shard, 'read', read, other.monotonicMs() + 14), none)
  // A rejection by the leader is definite, because it would remember an earlier try that had
  // succeeded.
  const ended = new SchedulerError('TASK_ENDED', 'over')
  const { router: refused, clock: third } = routerTo((_, count) => (count === 1 ? lost : ended))
  await assert.rejects(refused.call(shard, 'write', write, third.monotonicMs() + 1_000), ended)
})

test('a call waits no longer than what is left', async () => {
  const { router, asked, clock } = routerTo((_, count) =>
    count < 3 ? new SchedulerError('NO_LEADER', 'none') : answer,
  )
  await router.call(shard, 'write', write, clock.monotonicMs() + 60)
  assert.deepEqual(
    asked.map(({ timeoutMs }) => timeoutMs),
    [60, 59, 58],
  )
  const { router: patient, asked: capped, clock: other } = routerTo(() => answer)
  await patient.call(shard, 'write', write, other.monotonicMs() + 1e6)
  assert.ok((capped[0]?.timeoutMs ?? 0) < 10_000, 'a dead node does not eat the whole deadline')
})

test('nodes that point at each other are not asked in a ring', async () => {
  const { router, asked, clock } = routerTo(({ node }) => notLeader(node === 1 ? 2 : 1))
  const deadlineMs = clock.monotonicMs() + 40
  const ended = router.call(shard, 'write', write, deadlineMs).then(
    () => 'answered',
    (error: SchedulerError) => error.code,
  )
  // Only a few hints are followed without a pause. Without that limit, these turns would make
  // hundreds of calls.
  for (let turn = 0; turn < 50; turn += 1) await Promise.resolve()
  assert.ok(asked.length <= 5, `asked ${asked.length} times at once`)
  assert.equal(await ended, 'NOT_LEADER')
})

test('errors that are ours, not the shard’s, are not retried', async () => {
  const broken = new Error('a bug')
  const clock = new FrozenClock()
  let calls = 0
  const remote: RemoteCall = () => {
    calls += 1
    return Promise.reject(broken)
  }
  const options = { self, clock, shards: new Map(), replicasOf: () => replicas, remote }
  await assert.rejects(
    new Router(options).call(shard, 'write', write, clock.monotonicMs() + 1e3),
    broken,
  )
  assert.equal(calls, 1)
})

test('a stopped router tries once more nowhere', async () => {
  const { router, asked, clock } = routerTo(() => new SchedulerError('NO_LEADER', 'none'))
  router.stop()
  await assert.rejects(router.call(shard, 'write', write, clock.monotonicMs() + 1e6), {
    code: 'NO_LEADER',
  })
  assert.equal(asked.length, 1)
})

test('the leader here is asked here; without any replica known nobody leads', async (t) => {
  const { local } = await startSoloShard(t)
  const { router, asked, clock } = routerTo(() => answer, new Map([[local.group, local]]))
  const create = commandToFields({
    type: 'CreateTask',
    key: 'default/a',
    definition: anyDefinition,
    requestHash: 1,
  })
  const request = { ...write, commands: [create], returnTasks: ['default/a'] }
  const created = await router.call(local.group, 'write', request, clock.monotonicMs() + 1e6)
  assert.equal(created.tasks[0]?.version, 1)
  const read = { tasks: ['default/a', 'default/b'], schedules: [], stale: false }
  const seen = await router.call(local.group, 'read', read, clock.monotonicMs() + 1e6)
  assert.deepEqual(seen.tasks[0]?.definition, anyDefinition)
  assert.equal(seen.tasks[1], undefined)
  assert.deepEqual(asked, [])

  const remote: RemoteCall = () => Promise.reject(new Error('nobody to ask'))
  const lost = new Router({ self, clock, shards: new Map(), replicasOf: () => [], remote })
  await assert.rejects(lost.call(shard, 'write', write, clock.monotonicMs() + 1), {
    code: 'NO_LEADER',
  })
})

test('TOPOLOGY-17: a leader of an older build is not sent what it does not know', async () => {
  const reservation = { key: 'k', windowMs: 0, onConflict: 'DEBOUNCE' } as const
  const named = { type: 'CreateTask', key: 'default/a', requestHash: 1 } as const
  const create = { ...named, definition: anyDefinition }
  const known = commandToFields({ ...create, reservation })
  const newer = commandToFields({ ...create, reservation: { ...reservation, maxWaitMs: 3 } })
  for (const allowsNewFields of [false, true]) {
    const { asked, clock, router } = routerTo(() => answer, new Map(), {
      level: () => (allowsNewFields ? 7 : 6),
    })
    await router.call(shard, 'write', { ...write, commands: [newer] }, clock.monotonicMs() + 1_000)
    assert.deepEqual(asked[0]?.request.request, {
      ...write,
      commands: [allowsNewFields ? newer : known],
    })
  }
})

test('TOPOLOGY-17: a command above the level fails the call, and is sent nowhere', async () => {
  const { asked, clock, router } = routerTo(() => answer, new Map(), { level: () => 9 })
  const commands = [commandToFields({ type: 'RaiseLevel', level: 10 })]
  const call = router.call(shard, 'write', { ...write, commands }, clock.monotonicMs() + 1_000)
  await assert.rejects(call, { code: 'UPGRADE_NOT_FINALIZED' })
  assert.deepEqual(asked, [])
})

test('a leader that has not learned of the finalization yet is asked again', async () => {
  const refusal = new SchedulerError('UPGRADE_NOT_FINALIZED', 'it is new in this version')
  const { clock, router } = routerTo((_, count) => (count < 3 ? refusal : answer))
  const hurried = router.call(shard, 'write', write, clock.monotonicMs() + 1)
  await assert.rejects(hurried, { tryAgain: 'yes' })
  assert.equal(await router.call(shard, 'write', write, clock.monotonicMs() + 1_000), answer)
})

test('a node that stood still does not write what its client has given up', async () => {
  const { router, asked, clock } = routerTo(() => answer)
  const late = router.call(shard, 'write', write, clock.monotonicMs())
  await assert.rejects(late, { code: 'PROPOSAL_DROPPED' })
  assert.deepEqual(asked, [])
})

test('a disk that fails under a question is no answer to it', async (t) => {
  const { local, store } = await startSoloShard(t)
  const place = { kind: 'schedule', namespace: '', afterId: '', filter: {} } as const
  const list = { ...place, scanMax: 10, limit: 10, stale: true }
  const ask = async (): Promise<unknown> =>
    await answerLocally(local, { name: 'list', request: list }, 1_000)
  await ask()
  Object.assign(store, { failure: new StateDamageError('for the test') })
  await assert.rejects(ask(), (error: unknown) => {
    assert.ok(error instanceof SchedulerError)
    assert.deepEqual([error.code, error.tryAgain], ['OUTCOME_UNKNOWN', 'sameRequestId'])
    return true
  })
  Object.assign(store, { failure: undefined })
})

test('an order is under way while somebody may grant it, and not between two tries', async () => {
  // Otherwise a shard without a leader would keep a node from confirming a pause.
  const sizes: number[] = []
  const { router, asked, clock } = routerTo((_, count) => {
    sizes.push(router.leaseRequests.size)
    return count === 1 ? new SchedulerError('NO_LEADER', 'none') : answer
  })
  const ordered = router.call(shard, 'steal', {} as never, clock.monotonicMs() + 1_000)
  await until(() => asked.length === 1)
  await nextTurn()
  assert.equal(router.leaseRequests.size, 0)
  clock.pass(500)
  await ordered
  assert.deepEqual([sizes, router.leaseRequests.size], [[1, 1], 0])
})

test('a sick node is called when it is named as the leader, but not because it once was', async () => {
  const { router, asked, clock } = routerTo(
    (_, count) => (count === 1 ? notLeader(1) : answer),
    new Map(),
    { isHealthy: (node) => node !== 1 },
  )
  await router.call(shard, 'write', write, clock.monotonicMs() + 1_000)
  await router.call(shard, 'write', write, clock.monotonicMs() + 1_000)
  assert.deepEqual(
    asked.map(({ node }) => node),
    [2, 1, 2],
  )
})
