// Tests the history of task counts. A failure means that it counts something twice, shows missing
// data as zero, shows one tenant another's work, or grows without bound.

import assert from 'node:assert/strict'
import test from 'node:test'
import { pack } from 'msgpackr'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { Violations } from '#engine/kernel/violations'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import {
  type HistoryPart,
  type HistoryQuery,
  HistorySums,
} from '#engine/shard/history/history-sums'
import { NodeHistory, type ShardSteps } from '#engine/shard/history/node-history'
import { ShardHistory, tiers } from '#engine/shard/history/shard-history'
import { columns, stepLimits, unpackStep } from '#engine/shard/history/step-counts'
import { EntrySummary } from '#engine/shard/entry-summary'
import type { ApplyListener } from '#engine/shard/replica'
import type { Measurement } from '#machine'
import type { MessageOutputs } from '#proto'
import type { Entry } from '#raft/core'
import { firstSeed, listSeeds } from '#seeds'
import { checkHistory } from './history-input.ts'
import { readHistory, type HistorySources } from './history-view.ts'

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const startMs = 20_000 * dayMs

const created = (queue: string, namespace = 'shop'): Measurement => {
  return { type: 'created', key: `${namespace}/task`, queue }
}

/** One shard's log, and nodes that apply it, crash, and skip parts of it as a snapshot does. */
class Shard {
  nowMs = startMs
  readonly log: { atMs: number; measurements: Measurement[] }[] = []
  readonly nodes: Node[]

  constructor(nodeCount: number) {
    this.nodes = Array.from({ length: nodeCount }, () => new Node(this))
  }

  commit(afterMs: number, ...measurements: Measurement[]): void {
    this.nowMs += afterMs
    this.log.push({ atMs: this.nowMs, measurements })
    for (const node of this.nodes) node.apply()
  }

  read(more: Partial<HistoryQuery> = {}): Promise<HistoryPart> {
    const { stepMs } = tiers[more.tier ?? 0] ?? tiers[0]
    const untilMs = (Math.floor(this.nowMs / stepMs) + 1) * stepMs
    const whole = { namespace: 'shop', createdMs: 0, tier: 0, stepMs, fromMs: startMs, untilMs }
    type Asked = { tier: number; query: HistoryQuery; shards: ShardSteps[] }
    const tryCall = async (id: number, name: string, { tier, query, shards }: Asked) => {
      const history = this.nodes[id]?.history
      return name === 'history'
        ? history?.read(query, shards)
        : { shards: history?.getCoverage(tier) }
    }
    const sources = { calls: { tryCall }, nodes: [...this.nodes.keys()], nowMs: this.nowMs }
    return readHistory({ ...sources, shardCount: 1 } as HistorySources, { ...whole, ...more })
  }
}

class Node {
  readonly group = 1 as RaftGroupId
  readonly appliedTerm = 1 as Term
  appliedIndex = 0 as LogIndex
  history: NodeHistory | undefined
  records: Uint8Array[] = []
  isDiskFull = false
  isCutOff = false
  leads = true
  readonly warnings: string[] = []
  readonly #shard: Shard
  #listener: Partial<ApplyListener> = {}

  constructor(shard: Shard) {
    this.#shard = shard
    this.start(0)
  }

  listen(listener: Partial<ApplyListener>): void {
    this.#listener = listener
  }

  /** Starts the node from a state that was flushed at this log index. */
  start(appliedIndex: number): void {
    const write = async (before: Uint8Array[], records: Iterable<Uint8Array>): Promise<void> => {
      const all = [...before, ...records]
      if (this.isDiskFull) throw new Error('ENOSPC')
      this.records = all
    }
    this.history = NodeHistory.open({
      clock: { ...systemClock, wallMs: () => this.#shard.nowMs, soon: queueMicrotask },
      file: {
        read: () => this.records,
        append: (records) => write(this.records, records),
        replace: (records) => write([], records),
      },
      warn: (message) => this.warnings.push(message),
    })
    this.appliedIndex = appliedIndex as LogIndex
    this.history.follow(this, () => this.leads && !this.isCutOff)
    this.apply()
  }

  async save(): Promise<void> {
    await this.history?.saveNow()
  }

  apply(): void {
    if (this.history === undefined || this.isCutOff) return
    for (const { atMs, measurements } of this.#shard.log.slice(this.appliedIndex)) {
      this.appliedIndex = (this.appliedIndex + 1) as LogIndex
      const entry = { term: this.appliedTerm, index: this.appliedIndex } as Entry
      this.#listener.applied?.(entry, new EntrySummary(atMs, measurements), [])
    }
  }
}

/** Tasks created in each step; a `?` marks an incomplete one. */
function textOf({ steps, incomplete }: HistoryPart): string {
  const texts = steps.map(
    (one, at) => `${one[columns.created]}${incomplete.includes(at) ? '?' : ''}`,
  )
  return texts.join(' ')
}

test('through crashes, replays and snapshots a step is exact, or says that it is not', async () => {
  const seen = { exact: 0, incomplete: 0 }
  for (const seed of listSeeds(12)) {
    const prng = createPrng(seed)
    const shard = new Shard(1 + (seed % 3))
    for (let round = 0; round < 60; round += 1) {
      shard.commit(prng.range(0, 40_000), created('mail'))
      const node = shard.nodes[prng.range(0, shard.nodes.length)] as Node
      const fault = prng.range(0, 8)
      if (fault < 3) await node.save()
      if (fault === 3) node.history = undefined
      if (fault === 4) node.start(prng.range(0, shard.log.length + 1))
      if (fault === 5) node.isCutOff = !node.isCutOff
      if (fault === 6) node.appliedIndex = shard.log.length as LogIndex
      if (fault === 7) node.records.pop()
      if (fault === 7) node.start(node.appliedIndex)
      node.apply()
    }
    for (const [tier, { stepMs }] of tiers.entries()) {
      const { steps, incomplete } = await shard.read({ tier })
      for (const [at, counts] of steps.entries()) {
        const within = shard.log.filter(({ atMs }) => Math.floor((atMs - startMs) / stepMs) === at)
        const count = counts[columns.created] ?? 0
        const isExact = !incomplete.includes(at)
        seen[isExact ? 'exact' : 'incomplete'] += 1
        assert.ok(isExact ? count === within.length : count <= within.length, `seed ${seed}`)
      }
    }
  }
  // The fixed seeds must produce both outcomes often. Others need not.
  if (firstSeed === 1) assert.ok(seen.exact > 50 && seen.incomplete > 50, JSON.stringify(seen))
})

test('a gap of one replica is filled by another, and a clean restart leaves none', async () => {
  const shard = new Shard(2)
  const [first, second] = shard.nodes as [Node, Node]
  shard.commit(0, created('mail'))
  await first.save()
  first.history = undefined
  shard.commit(2 * minuteMs, created('mail'), created('mail'))
  first.start(2)
  shard.commit(2 * minuteMs, created('mail'))
  assert.equal(textOf(await shard.read()), '1 0 2 0 1')
  second.history = undefined
  assert.equal(textOf(await shard.read()), '1? 0? 0? 0 1')
  second.start(0)
  await second.save()
  first.history = undefined
  shard.nowMs += minuteMs
  second.start(3)
  assert.equal(textOf(await shard.read()), '1 0 2 0 1 0')
})

test('a follower fills the gap of its leader, unless it is behind', async () => {
  const shard = new Shard(2)
  const [leader, follower] = shard.nodes as [Node, Node]
  follower.leads = false
  shard.commit(1, created('mail'))
  leader.start(1)
  shard.nowMs += minuteMs
  assert.equal(textOf(await shard.read()), '1 0')
  follower.isCutOff = true
  shard.commit(1, created('mail'))
  leader.start(2)
  assert.equal(textOf(await shard.read()), '1? 0?')
})

test('a late follower counts by the time of each entry, and the one furthest ahead is read', async () => {
  const shard = new Shard(3)
  const [leader, late, punctual] = shard.nodes as [Node, Node, Node]
  late.leads = punctual.leads = false
  shard.commit(1, created('mail'))
  late.isCutOff = true
  shard.commit(1, created('mail'))
  leader.start(2)
  assert.equal(textOf(await shard.read()), '2')
  shard.nowMs += minuteMs
  punctual.history = undefined
  late.isCutOff = false
  late.apply()
  assert.equal(textOf(await shard.read()), '2 0')
})

test('a full disk costs one warning, and nothing once there is room again', async () => {
  const shard = new Shard(1)
  const [node] = shard.nodes as [Node]
  for (const isDiskFull of [false, true, true, false]) {
    node.isDiskFull = isDiskFull
    shard.commit(minuteMs, created('mail'))
    await node.save()
  }
  node.start(4)
  assert.deepEqual([textOf(await shard.read()), node.warnings.length], ['0 1 1 1 1', 1])
})

test('beyond the listed queues the total is exact, and a single queue is unknown', async () => {
  const shard = new Shard(1)
  const many = Array.from({ length: 3 * stepLimits.namesMax }, (_, at) => created(`q${at}`))
  shard.commit(0, ...many, created('q0', 'other'))
  shard.commit(minuteMs, created('q0'), created('q250'))
  const only = (name: string) => shard.read({ only: { kind: 'queues', name } }).then(textOf)
  assert.deepEqual(
    [textOf(await shard.read()), await only('q0'), await only('q250')],
    ['300 2', '1 1', '0? 1'],
  )
})

test('a new namespace sees nothing of a deleted one of the same name', async () => {
  const shard = new Shard(1)
  shard.commit(0, created('secret'))
  shard.commit(minuteMs, created('secret'))
  shard.commit(minuteMs, created('mail'))
  const found = await shard.read({ createdMs: startMs + 1.5 * minuteMs })
  assert.deepEqual([textOf(found), found.queues.map(([name]) => name)], ['0 0? 1', ['mail']])
})

test('without room, or with age, the oldest steps become a gap', () => {
  const history = new ShardHistory(() => 10_000)
  for (let index = 1; index <= 200; index += 1) {
    history.note(
      { term: 1, index },
      new EntrySummary(startMs + index * hourMs, [created(`q${index}`)]),
    )
  }
  const keptHours = (): number =>
    201 - ((history.getCoverage(2).gaps[0]?.untilMs ?? 0) - startMs) / hourMs
  assert.equal(history.tierAt(2).steps.size, keptHours())
  assert.ok(history.bytes <= 30_000 && keptHours() > 30, `${history.bytes} bytes`)
  history.trim(startMs + 191 * hourMs + 8 * dayMs)
  assert.deepEqual([history.tierAt(2).steps.size, keptHours()], [10, 10])
})

test('a request gets the finest steps that are kept, or is told what to ask for', () => {
  const nowMs = startMs + 90_000
  const ask = (agoMs: number, more: object = {}): HistoryQuery => {
    const plain = { namespace: '', queue: '', receiver: '', endTime: null, step: null }
    const request = { ...plain, startTime: toTimestamp(nowMs - agoMs), ...more }
    const query = checkHistory(
      new Violations(),
      request as MessageOutputs['GetHistoryRequest'],
      nowMs,
    )
    return { ...query, createdMs: 0 }
  }
  const shapeOf = ({ tier, stepMs, fromMs, untilMs }: HistoryQuery) => [
    tier,
    (untilMs - fromMs) / stepMs,
  ]
  assert.deepEqual(
    [hourMs, dayMs, 7 * dayMs, 30 * dayMs].map((agoMs) => shapeOf(ask(agoMs))),
    [
      [0, 61],
      [1, 145],
      [2, 169],
      [2, 193],
    ],
  )
  assert.deepEqual(shapeOf(ask(hourMs, { step: toDuration(dayMs) })), [1, 2])
  assert.throws(() => ask(dayMs, { step: toDuration(minuteMs) }), /multiple of 10 minutes/)
  assert.throws(() => ask(-hourMs), /start_time/)
  assert.throws(() => ask(hourMs, { receiver: 'example.com' }), /such as https:/)
  assert.equal(ask(hourMs, { receiver: 'https://A.example:443/x' }).only?.name, 'https://a.example')
})

test('the steps and answers of 0.8.0 count their successes as completed tasks', () => {
  const counts = [5, 5, 4, 1, 1, 0, 0, 0, 0, 0]
  const sums = new HistorySums({
    namespace: 'n',
    createdMs: 0,
    tier: 0,
    fromMs: 0,
    untilMs: 1,
    stepMs: 1,
  })
  sums.addStep(0, unpackStep(pack([['n', 0, [['q', counts]], []]])))
  sums.addPart({ steps: [counts], incomplete: [], queues: [], receivers: [] })
  const { steps, jobs } = sums.toPart()
  assert.deepEqual([steps[0]?.[columns.completed], jobs], [8, []])
})
