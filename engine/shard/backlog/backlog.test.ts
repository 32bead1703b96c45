// Tests replicas whose due tasks and removals exceed their memory. A failure means that a backlog
// fills the heap, that a task on disk never starts or starts out of turn, or that replicas diverge.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createPrng } from '#base/prng'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import {
  type Command,
  DueCounts,
  dueTaskBytes,
  plainDefinition,
  type TaskDefinition,
} from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { DueCounter } from '../query/due-counter.ts'
import { unlimitedBudget } from './backlog.ts'
import type { WaitSource } from './feeder.ts'

const tinyBudget = { bytesMax: 0, frontTasksMax: 40, frontLengthMax: 8 }

/** A replica with a tiny budget, and its log. */
class Shard {
  readonly log: Entry[] = []
  readonly driven: DrivenReplica
  readonly waits: WaitSource = { classify: () => undefined, findWaitMs: () => 0, limitsVersion: 0 }

  constructor(driven: DrivenReplica) {
    this.driven = driven
    driven.backlogBudget = tinyBudget
  }

  get machine(): DrivenReplica['replica']['machine'] {
    return this.driven.replica.machine
  }

  async apply(commands: readonly Command[], afterMs = 1): Promise<void> {
    const { clock } = this.driven
    clock.pass(afterMs)
    const advance = { clockMs: clock.wallMs(), sparesSessions: true }
    append(this.log, [{ type: 'AdvanceClock', ...advance }, ...commands], clock.wallMs())
    await this.driven.follow(this.log)
  }

  /** Creates the due tasks `name-0`, `name-1` and so on, and returns their keys. */
  async create(
    name: string,
    count: number,
    fields: (at: number) => Partial<TaskDefinition> = () => ({}),
  ): Promise<string[]> {
    const keys = Array.from({ length: count }, (_, at) => `default/${name}-${at}`)
    const plain = { ...anyDefinition, fireAtMs: this.driven.clock.wallMs() }
    await this.apply(
      keys.map((key, at) => {
        return { type: 'CreateTask', key, definition: { ...plain, ...fields(at) }, requestHash: 0 }
      }),
    )
    return keys
  }

  /** Does the work of the node's background jobs, until none is left. */
  async settle(): Promise<void> {
    const { replica, fatal } = this.driven
    await replica.loadAhead()
    replica.machine.collectDue(Infinity)
    replica.backlog.tick(this.waits, () => false)
    await replica.backlog.clearing
    for (let step = replica.pageOnce(); step !== undefined; step = replica.pageOnce()) await step
    while (replica.backlog.isFeeding && fatal.length === 0) await setImmediate()
    assert.deepEqual(fatal, [])
  }

  /** Ends the due tasks in the order in which a leader gets them, and returns their keys. */
  async drain(): Promise<string[]> {
    this.driven.isLeader = true
    const order: string[] = []
    for (let idleCount = 0; idleCount < 3; idleCount += 1) {
      await this.settle()
      const keys = this.machine.takeReady(4).map(({ key }) => key)
      if (keys.length > 0) idleCount = 0
      else await this.driven.replica.flush()
      order.push(...keys)
      await this.apply(keys.map(cancel), 0)
    }
    return order
  }
}

async function openShard(t: TestContext, clock = new FrozenClock()): Promise<Shard> {
  return new Shard(await DrivenReplica.open(await temporaryStore(t), clock))
}

async function countDue({ replica, store, clock }: DrivenReplica): Promise<unknown> {
  const { group, machine } = replica
  await new DueCounter(clock).catchUp({ group, machine, store })
  return machine.dueCounts.readAll()
}

function cancel(key: string): Command {
  return { type: 'CancelTask', key, expectedVersion: 0, requestHash: 0 }
}

function ofCustomer(key: string, weight = 1): Partial<TaskDefinition> {
  return { extra: { ...plainDefinition, fairness: { key, weight } } }
}

function inOrder(orderingKey: string): Partial<TaskDefinition> {
  return { extra: { ...plainDefinition, orderingKey } }
}

function grant(keys: readonly string[]): Command[] {
  return [
    { type: 'OpenSession', sessionId: 5, nodeId: 1, ttlMs: 60_000 },
    { type: 'GrantLeases', sessionId: 5, start: true, keys },
  ]
}

test('a follower keeps no due task in memory, and a leader only the front', async (t) => {
  const shard = await openShard(t)
  const keys = await shard.create('old', 100)
  const urgent = await shard.create('urgent', 20, () => ({ priority: 9 }))
  await shard.settle()
  assert.equal(shard.machine.readyCount, 0)
  await shard.driven.restart()
  assert.equal(shard.driven.replica.backlog.taskCount, 120)
  assert.equal(shard.machine.dueCounts.read('default/default').pending, 120, 'without a scan')
  await shard.driven.replica.loadAhead()
  assert.deepEqual(shard.machine.paging.unreadTasks, [], 'a start skips what is sorted')
  shard.driven.isLeader = true
  await shard.settle()
  assert.equal(shard.machine.readyCount, 2 * tinyBudget.frontLengthMax)
  shard.driven.backlogBudget = { ...tinyBudget, bytesMax: Infinity }
  const fresh = await shard.create('fresh', 5)
  assert.deepEqual(await shard.drain(), [...urgent, ...keys, ...fresh])
  assert.equal(shard.driven.replica.backlog.taskCount, 0)
})

test('too many customers for memory take turns in order of arrival, by their weights', async (t) => {
  const shard = await openShard(t)
  await shard.create('big', 50, () => ofCustomer('big', 3))
  const small = await shard.create('small', 60, (at) => ofCustomer(`small-${at}`))
  await shard.settle()
  const order = await shard.drain()
  assert.equal(order.length, 110)
  const lastSmall = order.findLastIndex((key) => small.includes(key))
  assert.ok(lastSmall >= 62 && lastSmall < 70, `the last small customer was number ${lastSmall}`)
  assert.deepEqual(
    order.filter((key) => small.includes(key)),
    small,
  )
})

test('a key behind many blocked ones is found soon, and stays while its tasks start', async (t) => {
  const shard = await openShard(t)
  shard.driven.backlogBudget = { ...tinyBudget, frontTasksMax: 2_000 }
  shard.waits.classify = () => 'LINE'
  await shard.create('blocked', 1_200, (at) => ofCustomer(`c${at}`))
  const keys = await shard.create('busy', 12, () => ofCustomer('busy'))
  await shard.settle()
  shard.driven.isLeader = true
  const passSeconds = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) await shard.apply([], 1_000).then(() => shard.settle())
  }
  await passSeconds(5)
  for (const key of keys) {
    assert.ok(shard.machine.paging.isQueued(key), key)
    await shard.apply([cancel(key)])
    await passSeconds(3)
  }
})

test('a fresh task does not pass those that were parked behind a backlog', async (t) => {
  const shard = await openShard(t)
  const old = await shard.create('old', 10)
  await shard.settle()
  shard.driven.isLeader = true
  shard.driven.backlogBudget = { ...tinyBudget, bytesMax: Infinity }
  await shard.settle()
  const parked = await shard.create('parked', 300)
  await shard.settle()
  const front = shard.machine.takeReady(Infinity).map(({ key }) => key)
  const fresh = await shard.create('fresh', 1)
  await shard.settle()
  await shard.apply(front.map(cancel), 0)
  assert.deepEqual([...front, ...(await shard.drain())], [...old, ...parked, ...fresh])
})

test('changes that are made during a sort are counted and queued', async (t) => {
  const shard = await openShard(t)
  const keys = await shard.create('old', 200)
  const sorting = shard.settle()
  while (shard.driven.replica.backlog.taskCount === 0 && keys.length > 1) {
    await shard.apply(keys.splice(0, 1).map(cancel), 0)
    await setImmediate()
  }
  await sorting
  assert.equal(shard.machine.dueCounts.read('default/default').pending, keys.length)
  assert.deepEqual(await shard.drain(), keys)
})

test('the due counts of a backlog stay exact in bounded memory', () => {
  const counts = new DueCounts()
  for (let at = 0; at < 30_000; at += 1) counts.adjust('q', 100 * at, false, 1)
  assert.ok((counts.save('q')?.length ?? 0) < 5_000)
  for (let at = 0; at < 10_000; at += 1) counts.adjust('q', 100 * at, false, -1)
  const { pending, oldestMs } = counts.read('q')
  assert.equal(pending, 20_000)
  assert.ok(oldestMs <= 1_000_000 && oldestMs >= 994_000, `${oldestMs}`)
  for (let at = 10_000; at < 30_000; at += 1) counts.adjust('q', 100 * at, false, -1)
  assert.equal(counts.save('q'), undefined)
})

test('an index is rebuilt if the state has changed without it, as in a rollback', async (t) => {
  const shard = await openShard(t)
  const keys = await shard.create('old', 40)
  await shard.settle()
  shard.driven.replica.backlog.close()
  await shard.apply(keys.splice(0, 10).map(cancel))
  const earlier = await shard.create('earlier', 5, () => ({ fireAtMs: 1 }))
  await shard.driven.replica.flush()
  await shard.driven.restart()
  await shard.settle()
  assert.equal(shard.driven.replica.backlog.taskCount, 35)
  assert.deepEqual(await shard.drain(), [...earlier, ...keys])
})

test('overdue removals load in pieces, and every replica removes the same tasks', async (t) => {
  const shard = await openShard(t)
  const { driven, log } = shard
  const whole = await DrivenReplica.open(await temporaryStore(t), driven.clock)
  const ended = await shard.create('ended', 7_000, () => ({ retentionMs: 3_600_000 }))
  await shard.apply(ended.map(cancel))
  await driven.replica.flush()
  await shard.apply([], 86_400_000)
  assert.ok(shard.machine.paging.removalWheels.RETENTION.size < 2_000)
  await shard.create('due', 1)
  await shard.settle()
  // The frontier has now passed the removals that are left.
  await driven.restart()
  for (let count = 0; count < 5; count += 1) await shard.apply([])
  assert.equal(shard.machine.taskCount, 1)
  await whole.follow(log)
  assert.equal(driven.stateHash, whole.stateHash)
})

test('overdue reservations load in pieces, and every replica removes the same ones', async (t) => {
  const shard = await openShard(t)
  const { driven, log } = shard
  const whole = await DrivenReplica.open(await temporaryStore(t), driven.clock)
  const definition = { ...anyDefinition, fireAtMs: driven.clock.wallMs() + 2 * 86_400_000 }
  const reserve = (name: string, count: number): Command[] =>
    Array.from({ length: count }, (_, at) => {
      const reservation = {
        key: `default/unique-${at}`,
        windowMs: 3_600_000,
        onConflict: 'REJECT' as const,
      }
      return {
        type: 'CreateTask',
        key: `default/${name}${at}`,
        definition,
        reservation,
        requestHash: 0,
      }
    })
  await shard.apply(reserve('old', 7_000))
  await driven.replica.flush()
  await shard.apply(reserve('new', 2_100), 86_400_000)
  assert.ok(shard.machine.paging.removalWheels.RESERVATION.size < 2_000)
  await shard.create('due', 1)
  await shard.settle()
  await driven.restart()
  for (let count = 0; count < 5; count += 1) await shard.apply([])
  assert.equal(shard.machine.readReservation('default/unique-6999'), undefined)
  await whole.follow(log)
  assert.equal(driven.stateHash, whole.stateHash)
})

test('tasks with ordering keys wait on disk, and no replica grants one out of turn', async (t) => {
  const shard = await openShard(t)
  const createEverySecondMs = (name: string, fromMs: number): Promise<string[]> =>
    shard.create(name, 200, (at) => ({ ...inOrder('long'), fireAtMs: fromMs + 2 * at }))
  const odd = await createEverySecondMs('odd', 1_001)
  const short = await shard.create('short', 60, (at) => inOrder(`k${at % 30}`))
  await shard.settle()
  const even = await createEverySecondMs('even', 1_000)
  await shard.settle()
  assert.deepEqual([shard.machine.readyCount, shard.machine.waitLists()], [0, []])
  const long = even.flatMap((key, at) => [key, odd[at] ?? ''])
  const other = await openShard(t, shard.driven.clock)
  await other.driven.install(shard.driven)
  await shard.driven.restart()
  await shard.apply([...long.splice(0, 250).map(cancel), ...grant(long.toReversed())])
  assert.deepEqual(
    shard.machine.leasesOf(5).map(({ key }) => key),
    long.slice(0, 1),
  )
  await other.driven.follow(shard.log)
  assert.equal(other.driven.stateHash, shard.driven.stateHash)
  assert.equal(other.driven.replica.backlog.taskCount, 460, 'a new replica sorts before a grant')
  assert.deepEqual(await shard.drain(), short)
  await shard.apply(long.splice(0, 1).map(cancel))
  await shard.apply([], 3_600_000)
  assert.deepEqual(await shard.drain(), long)
  assert.equal(shard.driven.replica.backlog.taskCount, 0)
})

test('a leader that has yet to sort its ordering keys starts only other tasks', async (t) => {
  const shard = await openShard(t)
  const old = await shard.create('old', 20, () => inOrder('k'))
  await shard.driven.replica.flush()
  await shard.driven.restart()
  shard.driven.isLeader = true
  const fresh = await shard.create('fresh', 1, () => inOrder('k'))
  const free = await shard.create('free', 1, () => inOrder('other'))
  const plain = await shard.create('plain', 1)
  assert.deepEqual(
    shard.machine.takeReady(Infinity).map(({ key }) => key),
    plain,
  )
  await shard.apply(grant(plain))
  assert.equal(shard.driven.replica.backlog.taskCount, 0, 'the grant did not wait for the sort')
  const order = await shard.drain()
  assert.equal(order.length, 22)
  assert.deepEqual(
    order.filter((key) => !free.includes(key)),
    [...old, ...fresh],
  )
})

test('a start counts overdue tasks with and without ordering keys against one budget', async (t) => {
  const shard = await openShard(t)
  shard.driven.backlogBudget = { ...tinyBudget, bytesMax: 12 * dueTaskBytes.heavy }
  await shard.create('old', 20, (at) => (at < 10 ? ofCustomer('c') : inOrder('k')))
  await shard.driven.replica.flush()
  await shard.driven.restart()
  await shard.driven.replica.loadAhead()
  assert.equal(shard.machine.paging.fireWheel.size, 10)
  assert.equal((await shard.drain()).length, 20)
})

test('an old task that joins a line goes ahead of its full front', async (t) => {
  const shard = await openShard(t)
  shard.driven.isLeader = true
  const later = await shard.create('later', 20)
  await shard.settle()
  for (const { key } of shard.machine.takeReady(Infinity)) shard.machine.holdReady(key, 'default/')
  const old = await shard.create('old', 1, () => ({ fireAtMs: 1 }))
  await shard.driven.replica.flush()
  shard.machine.releaseHeld('default/', Infinity)
  assert.deepEqual(await shard.drain(), [...old, ...later])
})

test('no task is stranded by changes, crashes, snapshots and changes of leader', async (t) => {
  for (const seed of listSeeds(1)) {
    const prng = createPrng(seed)
    const shard = await openShard(t)
    const { driven, log } = shard
    const whole = await DrivenReplica.open(await temporaryStore(t), driven.clock)
    const drawFields = (): Partial<TaskDefinition> => ({
      ...prng.pick([ofCustomer(`c${prng.range(0, 30)}`), inOrder(`o${prng.range(0, 8)}`)]),
      queue: prng.pick(['a', 'b']),
      fireAtMs: driven.clock.wallMs() + prng.pick([-500_000, 0, 0, 150_000]),
    })
    const keys: string[] = []
    for (let round = 0; round < 60; round += 1) {
      append(log, nextCommands(prng, whole))
      keys.push(...(await shard.create(`r${round}`, 5, drawFields)))
      await whole.follow(log)
      const task = whole.replica.machine.readTask(prng.pick(keys))
      if (task !== undefined) {
        const change = prng.pick([
          drawFields(),
          { extra: { ...task.definition.extra, ...plainDefinition, concurrencyKey: 'k' } },
        ])
        const definition = { ...task.definition, ...change }
        const update = { key: task.key, definition, expectedVersion: task.version, requestHash: 0 }
        await shard.apply([
          { type: 'UpdateTask', ...update },
          cancel(prng.pick(keys)),
          ...grant([prng.pick(keys), task.key]),
        ])
        await whole.follow(log)
      }
      const event = prng.range(0, 16)
      if (event === 0) await driven.restart()
      else if (event === 1) await driven.install(whole)
      else if (event < 4) driven.isLeader = !driven.isLeader
      else if (event < 10) await shard.settle()
      else driven.startBackgroundWork()
    }
    await driven.follow(log)
    assert.equal(driven.stateHash, whole.stateHash, `seed ${seed}`)
    await shard.apply([])
    await whole.follow(log)
    const [counted, expected] = await Promise.all([driven, whole].map(countDue))
    assert.deepEqual(counted, expected, `seed ${seed}`)
    const plain = new Shard(whole)
    whole.backlogBudget = unlimitedBudget
    plain.log.push(...log)
    const due = await plain.drain()
    assert.deepEqual((await shard.drain()).toSorted(), due.toSorted(), `seed ${seed}`)
    // Only the tasks behind an attempt or a retry with their ordering key are left.
    await shard.apply(keys.map(cancel), 0)
    await driven.replica.flush()
    assert.equal(driven.replica.backlog.taskCount, 0, `seed ${seed}`)
  }
})

test('a replica with a small budget sorts its backlog in small pieces', async (t) => {
  const shard = await openShard(t)
  const { replica } = shard.driven
  await shard.create('job', 600)
  await replica.flush()
  await replica.backlog.demandSorting()
  await replica.flush()
  assert.equal(replica.backlog.taskCount, 128)
  await shard.settle()
  assert.equal(replica.backlog.taskCount, 600)
})
