// Checks that the judge of chaos runs notices lost, duplicated and unfinished tasks. Valid evidence
// comes from a simulated cluster, and each test falsifies one part of it.
// Run: slow

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import type { TaskRecord } from '#machine'
import { epochMs } from '#test-cluster/sim/machine-clock'
import type { Arrival } from '#test-cluster/sim/receivers'
import { runSeed } from '#test-cluster/sim/run'
import { hasSecond, nameOfRun } from '#test-cluster/sim/schedule-story'
import type { Simulation } from '#test-cluster/sim/simulation'
import type { StoredShard } from '#test-cluster/rig/stored-state'
import { deriveExecutorFaults } from './executor-faults.ts'
import { type Evidence, judge, type StoredNode } from './judge.ts'

/** These seeds produce every kind of task outcome, as well as schedules, updates and reads. */
const seeds = [10, 26]
const triesPerKind = 8

const good = new Map<number, Evidence>()

before(async () => {
  for (const seed of seeds) {
    const { violations } = await runSeed(seed, {
      onEnd: (sim) => good.set(seed, evidenceOf(sim)),
    })
    assert.deepEqual(violations, [])
  }
})

/** Converts the simulation's final state into evidence, as if it had been read from disks. */
function evidenceOf(sim: Simulation): Evidence {
  const { history, receivers, entryTimes, queue } = sim
  const untilMs = Math.floor((queue.nowMs - 6_000) / 1_000) * 1_000
  const keys = new Set([...history.tasks.keys(), ...receivers.arrivals.map(({ key }) => key)])
  for (const story of history.schedules.values()) {
    for (const { key } of story.triggers) keys.add(key)
    for (let ms = 0; ms <= queue.nowMs; ms += 1_000) keys.add(nameOfRun(story.key, ms))
  }
  const shards = new Map<number, Map<string, TaskRecord>>()
  for (const key of keys) {
    const record = sim.recordOf(key)
    const shard = sim.shardOfKey(key)
    const records = shards.get(shard) ?? new Map<string, TaskRecord>()
    shards.set(shard, records)
    if (record !== undefined) records.set(key, structuredClone(record))
  }
  return {
    history,
    untilMs,
    arrivals: receivers.arrivals.filter(({ key }) => !key.includes('/work-')),
    answeredMs: new Map(receivers.listSuccesses().map((one) => [one, one.arrivedMs])),
    executorFaults: sim.executorFaults,
    sessionTtlMs: sim.plan.timing.sessionTtlMs,
    stored: [1, 2].map((node) => ({
      node,
      shards: new Map([...shards].map(([shard, records]) => [shard, storedShard(records)])),
    })),
    beganMs: 0,
    slackMs: 100,
    aheadMs: 0,
    holdLagMs: 20_000,
    isCalm: false,
    notYetMs: (shard, index) => entryTimes.notYetMs(shard as never, index),
    mayBeHeldUp: () => false,
  }
}

function storedShard(records: ReadonlyMap<string, TaskRecord>): StoredShard {
  const tasks = new Map([...records].map(([key, record]) => [key, JSON.stringify(record)]))
  return { appliedIndex: 1_000, installedIndex: 0, records, tasks }
}

const faultsOf = (evidence: Evidence): readonly string[] => {
  const { open, violations } = judge(evidence)
  return open === '' ? violations : [open, ...violations]
}

test('what nobody falsified is sound', () => {
  for (const evidence of good.values()) assert.deepEqual(faultsOf(evidence), [])
})

// ------------------------------------------------------------------------------- falsifications

type Falsify = (evidence: Evidence, prng: Prng) => Evidence | undefined

const recordsOf = ({ stored }: Evidence): TaskRecord[] =>
  [...(stored[0]?.shards.values() ?? [])].flatMap(({ records }) => [...records.values()])

function some<T>(prng: Prng, items: readonly T[]): T | undefined {
  return items.length === 0 ? undefined : prng.pick(items)
}

/** Changes a record on all disks or on the given ones. A change to undefined deletes it. */
function withRecord(
  evidence: Evidence,
  key: string,
  change: (record: TaskRecord) => TaskRecord | undefined,
  nodes: readonly number[] = [1, 2],
): Evidence {
  const changed = ({ node, shards }: StoredNode): StoredNode => ({
    node,
    shards: new Map(
      [...shards].map(([shard, state]) => {
        const record = state.records.get(key)
        if (record === undefined || !nodes.includes(node)) return [shard, state]
        const records = new Map(state.records)
        const other = change(record)
        if (other === undefined) records.delete(key)
        else records.set(key, other)
        return [shard, storedShard(records)]
      }),
    ),
  })
  return { ...evidence, stored: evidence.stored.map(changed) }
}

function withArrival(
  evidence: Evidence,
  prng: Prng,
  change: (arrival: Arrival) => readonly Arrival[],
  fits: (arrival: Arrival) => boolean = () => true,
): Evidence | undefined {
  const chosen = some(prng, evidence.arrivals.filter(fits))
  if (chosen === undefined) return undefined
  const arrivals = evidence.arrivals.flatMap((one) => (one === chosen ? change(one) : [one]))
  return { ...evidence, arrivals }
}

const endedAs = (evidence: Evidence, prng: Prng, state: string): TaskRecord | undefined =>
  some(
    prng,
    recordsOf(evidence).filter(
      (record) => record.state === state && evidence.history.tasks.has(record.key),
    ),
  )

const falsifications: Readonly<Record<string, Falsify>> = {
  'an acknowledged task is on no disk': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'COMPLETED')
    const creation = evidence.history.tasks.get(record?.key ?? '')?.writes[0]
    // A task whose creation was never acknowledged may legitimately be missing.
    if (record === undefined || creation?.outcome !== 'done') return undefined
    return withRecord(evidence, record.key, () => undefined)
  },
  'a task never ended': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'COMPLETED')
    return record && withRecord(evidence, record.key, (one) => ({ ...one, state: 'PENDING' }))
  },
  'a success that no receiver saw': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'COMPLETED')
    const arrivals = evidence.arrivals.filter(({ key }) => key !== record?.key)
    return record && { ...evidence, arrivals }
  },
  'a cancelled task is done': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'CANCELLED')
    const done = record?.attempts.length === 0
    return done
      ? withRecord(evidence, record.key, (one) => ({ ...one, state: 'COMPLETED' }))
      : undefined
  },
  'a second success': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'COMPLETED')
    return (
      record &&
      withRecord(evidence, record.key, (one) => {
        const last = one.attempts.at(-1)
        return last === undefined ? one : { ...one, attempts: [...one.attempts, last] }
      })
    )
  },
  'a healthy node made a dead letter of a success': (evidence, prng) => {
    const record = endedAs(evidence, prng, 'COMPLETED')
    const healthy = { ...evidence, executorFaults: deriveExecutorFaults([], [1, 2, 3]) }
    const loseSuccess = (one: TaskRecord): TaskRecord => ({
      ...one,
      state: 'FAILED',
      attempts: one.attempts.map((attempt) => ({ ...attempt, outcome: 'LEASE_EXPIRED' })),
    })
    return record && withRecord(healthy, record.key, loseSuccess)
  },
  'an attempt came twice': (evidence, prng) => withArrival(evidence, prng, (one) => [one, one]),
  'an attempt came early': (evidence, prng) =>
    withArrival(
      evidence,
      prng,
      (one) => [{ ...one, sentMs: one.scheduledMs - epochMs - 1 }],
      // Use only unchanged tasks, because "run now" legitimately starts a task early.
      ({ key }) => evidence.history.tasks.get(key)?.writes.length === 1,
    ),
  'another body': (evidence, prng) =>
    withArrival(
      evidence,
      prng,
      (one) => [{ ...one, body: `${one.body}!` }],
      ({ key }) => !/callback-\d+$/.test(key),
    ),
  'a token that is none': (evidence, prng) => {
    const records = new Map(recordsOf(evidence).map((record) => [record.key, record]))
    return withArrival(
      evidence,
      prng,
      (one) => [{ ...one, token: one.token + 1 }],
      // The tokens of a redriven or deleted task are no longer on record.
      ({ key, token }) =>
        records.get(key)?.attempts.some((attempt) => attempt.token === token) === true,
    )
  },
  'two disks disagree': (evidence, prng) => {
    const record = some(prng, recordsOf(evidence))
    const later = (one: TaskRecord): TaskRecord => ({ ...one, updatedAtMs: one.updatedAtMs + 1 })
    return record && withRecord(evidence, record.key, later, [2])
  },
  'one disk lacks a task': (evidence, prng) => {
    const record = some(prng, recordsOf(evidence))
    return record && withRecord(evidence, record.key, () => undefined, [2])
  },
  'an occurrence is missing': (evidence, prng) => {
    const surelyThere = [...evidence.history.schedules.values()].flatMap((story) => {
      const { key, definitions, deletion, pauses } = story
      const [created, ...changes] = definitions
      const isPlain = deletion === undefined && changes.length + pauses.length === 0
      if (!isPlain || created?.outcome !== 'done') return []
      const fromMs = Math.ceil((created.answeredMs + evidence.slackMs) / 1_000 + 0.1) * 1_000
      const times = Array.from(
        { length: Math.max(0, (evidence.untilMs - fromMs) / 1_000) },
        (_, i) => fromMs + i * 1_000,
      )
      return times
        .filter((ms) => hasSecond(created.rule, (ms + epochMs) / 1_000))
        .map((ms) => nameOfRun(key, ms))
    })
    const name = some(prng, surelyThere)
    return name === undefined ? undefined : withRecord(evidence, name, () => undefined)
  },
  'an occurrence that no rule has': (evidence, prng) => {
    const record = some(
      prng,
      recordsOf(evidence).filter(({ origin }) => origin?.run?.source === 'SCHEDULE'),
    )
    if (record === undefined) return undefined
    const scheduleKey = record.key.slice(0, record.key.lastIndexOf('@'))
    return withArrival(evidence, prng, (one) => [
      one,
      { ...one, key: `${scheduleKey}@x`, scheduleId: 'x', scheduledMs: one.scheduledMs + 1 },
    ])
  },
}

for (const [name, falsify] of Object.entries(falsifications)) {
  test(`noticed: ${name}`, () => {
    let tried = 0
    for (const [seed, evidence] of good) {
      for (let i = 0; i < triesPerKind; i += 1) {
        const prng = createPrng(seed * 1_000 + i)
        const falsified = falsify(evidence, prng)
        if (falsified === undefined) continue
        tried += 1
        assert.notDeepEqual(faultsOf(falsified), [], `seed ${seed}, try ${i}`)
      }
    }
    assert.ok(tried > 0, 'there was nothing to falsify')
  })
}
