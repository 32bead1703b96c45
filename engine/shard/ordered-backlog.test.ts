// Compares a replica that keeps restarting on a backlog with ordering keys with one that has listed
// all of it. A failure means that replicas would disagree about which task may start (ORDER-9).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shardsSince } from '#base/feature-levels'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica, randomResult } from '#engine/testing/driven-replica'
import { FrozenClock, soloRaftGroup, until } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command, Machine, TaskDefinition } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { DueCounter } from './query/due-counter.ts'

/** The backlog has one task for each millisecond, and fills several pages of the due index. */
const taskCount = 8_000
const sessionId = 5

function drawDefinition(prng: Prng, fireAtMs: number): TaskDefinition {
  const orderingKey = `account-${Math.floor(fireAtMs / 3)}`
  const jitterMs = prng.pick([0, 2_000])
  const extra = { callbacks: [], basicSpec: new Uint8Array(), orderingKey, jitterMs }
  return { ...anyDefinition, fireAtMs, extra }
}

/** Draws a command that may be refused, such as the grant of a task that is behind another. */
function drawCommand(prng: Prng, machine: Machine, fromMs: number, spanMs: number): Command {
  const key = `default/${prng.range(0, spanMs)}`
  const expectedVersion = machine.readTask(key)?.version ?? 0
  const definition = drawDefinition(prng, fromMs + prng.range(0, taskCount))
  const results = machine.leasesOf(sessionId).map((lease) => randomResult(prng, lease))
  const keys = Array.from({ length: 5 }, () => `default/${prng.range(0, spanMs)}`)
  return prng.pick<Command>([
    { type: 'GrantLeases', sessionId, start: true, keys },
    { type: 'CompleteAttempts', sessionId, results },
    { type: 'CancelTask', key, expectedVersion, requestHash: 0 },
    { type: 'UpdateTask', key, expectedVersion, definition, requestHash: 0 },
  ])
}

for (const seed of listSeeds(1)) {
  test(`ORDER-9: a loading replica grants the same tasks as the others, with seed ${seed}`, async (t) => {
    const [prng, clock, log] = [createPrng(seed), new FrozenClock(), [] as Entry[]]
    const steady = await DrivenReplica.open(await temporaryStore(t), clock)
    const loading = await DrivenReplica.open(await temporaryStore(t), clock)
    const { machine } = steady.replica
    const apply = async (...commands: Command[]): Promise<void> => {
      append(log, commands)
      for (const one of [steady, loading]) await one.follow(log)
      assert.equal(loading.stateHash, steady.stateHash)
    }
    for (const one of [steady, loading])
      one.backlogBudget = { ...one.backlogBudget, oldTasksMin: 8 }
    const fromMs = clock.wallMs()
    clock.pass(taskCount + 20_000)
    await apply(
      { type: 'RaiseLevel', level: shardsSince.orderedBacklogs },
      ...Array.from({ length: taskCount }, (_, at): Command => {
        const definition = drawDefinition(prng, fromMs + at)
        return { type: 'CreateTask', key: `default/${at}`, definition, requestHash: 0 }
      }),
    )
    await apply(
      { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 60_000 },
    )
    steady.replica.due.collectDue(Infinity)
    await new DueCounter(clock).catchUp({ store: steady.store, group: soloRaftGroup, machine })

    let earlyCount = 0
    for (let round = 0; round < 12; round += 1) {
      await (round % 6 === 0 ? loading.install(steady) : loading.restart())
      for (let spanMs = 1_000; spanMs < taskCount; spanMs += 200) {
        await apply(drawCommand(prng, machine, fromMs, spanMs))
        if (loading.replica.isLoading) earlyCount += 1
        if (prng.range(0, 10) === 0) await loading.replica.flush()
      }
      await until(() => !loading.replica.isLoading)
      loading.replica.due.checkInvariants()
    }
    assert.ok(earlyCount > 20, `only ${earlyCount} entries were applied during a load`)
    assert.deepEqual([steady.fatal, loading.fatal], [[], []])
  })
}
