// Tests replicas that have little memory for records and removals. A failure means that a backlog
// hides other queues, that a task never starts or starts out of turn, or that replicas diverge.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { shardsSince } from '#base/feature-levels'
import { createPrng } from '#base/prng'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { append, DrivenReplica, nextCommands } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import { type Command, DueCounts, plainDefinition, type TaskDefinition } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { DueCounter } from './query/due-counter.ts'
import { unlimitedBudget } from './backlog-budget.ts'

const tinyBudget = { ...unlimitedBudget, cachedTasksMax: 4, removalsMax: 0, oldTasksMin: 8 }

/** A replica with a tiny budget, and its log. */
class Shard {
  readonly log: Entry[] = []
  readonly driven: DrivenReplica

  constructor(driven: DrivenReplica) {
    this.driven = driven
    driven.backlogBudget = tinyBudget
  }

  get machine(): DrivenReplica['replica']['machine'] {
    return this.driven.replica.machine
  }

  get due(): DueTasks {
    return this.driven.replica.due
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
    while (replica.isLoading) await setImmediate()
    replica.due.collectDue(Infinity)
    for (let step = replica.pageOnce(); step !== undefined; step = replica.pageOnce()) await step
    assert.deepEqual(fatal, [])
  }

  /** Ends the due tasks in the order in which a leader gets them, and returns their keys. */
  async drain(): Promise<string[]> {
    this.driven.isLeader = true
    const order: string[] = []
    for (let idleCount = 0; idleCount < 3; idleCount += 1) {
      await this.settle()
      const keys = this.due.takeReady(4).map(({ key }) => key)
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

test("a queue's peak does not hide the next task of another, also after a restart", async (t) => {
  const shard = await openShard(t)
  const fireAtMs = shard.driven.clock.wallMs() + 1_000
  const peak = await shard.create('peak', 3_000, () => ({ queue: 'campaign', fireAtMs }))
  const [other] = await shard.create('other', 1, () => ({ queue: 'mail', fireAtMs: fireAtMs + 1 }))
  for (let run = 0; run < 2; run += 1) {
    await shard.driven.replica.loadAhead()
    shard.due.collectDue(10, fireAtMs + 1)
    const taken = shard.due.takeReady(3, fireAtMs + 1).map(({ key }) => key)
    assert.deepEqual(taken, [peak[0], other, peak[1]])
    await shard.driven.replica.flush()
    await shard.driven.restart()
  }
})

test('the due counts of a backlog stay exact while their times are rounded', () => {
  const counts = new DueCounts()
  for (let at = 0; at < 30_000; at += 1) counts.adjust('q', 100 * at, false, 1)
  for (let at = 0; at < 10_000; at += 1) counts.adjust('q', 100 * at, false, -1)
  const { pending, oldestMs } = counts.read('q')
  assert.equal(pending, 20_000)
  assert.ok(oldestMs < 1_000_000 && oldestMs >= 994_000, `${oldestMs}`)
  for (let at = 10_000; at < 30_000; at += 1) counts.adjust('q', 100 * at, false, -1)
  assert.equal(counts.readAll().size, 0)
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

test("no replica grants a task out of its ordering key's turn", async (t) => {
  const shard = await openShard(t)
  const createEverySecondMs = (name: string, fromMs: number): Promise<string[]> =>
    shard.create(name, 200, (at) => ({ ...inOrder('long'), fireAtMs: fromMs + 2 * at }))
  const odd = await createEverySecondMs('odd', 1_001)
  const short = await shard.create('short', 60, (at) => inOrder(`k${at % 30}`))
  await shard.settle()
  const even = await createEverySecondMs('even', 1_000)
  await shard.settle()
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
  assert.deepEqual(await shard.drain(), short)
  await shard.apply(long.splice(0, 1).map(cancel))
  await shard.apply([], 3_600_000)
  assert.deepEqual(await shard.drain(), long)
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
      if (round === 15) append(log, [{ type: 'RaiseLevel', level: shardsSince.orderedBacklogs }])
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
      if (round % 10 === 9) {
        // The next entries are applied while an old backlog loads (WHEEL-9).
        await shard.apply([], 6_000)
        await whole.follow(log)
        await shard.settle()
        await countDue(driven)
        await driven.replica.flush()
        await driven.restart()
        assert.ok(driven.replica.isLoading, `seed ${seed}`)
      } else if (event === 0) await driven.restart()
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
    assert.equal(shard.due.countDue(), 0, `seed ${seed}`)
  }
})
