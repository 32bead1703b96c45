// Checks that every proposal gets exactly one answer, and that the answer is true (HOST-3). The
// test changes leaders, partitions nodes, compacts logs, installs snapshots and stops hosts. It
// then compares each answer with the state machines.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { createPrng, type Prng } from '#base/prng'
import { listSeeds } from '#seeds'
import type { ProposalOutcome, ReadOutcome } from './pending.ts'
import { nextTurn, until } from './testing/memory-ports.ts'
import { propose, Trio } from './testing/trio.ts'

const seeds = listSeeds(40)
const steps = 300
const oneIn = (prng: Prng, denominator: number): boolean =>
  prng.chance({ numerator: 1, denominator })

interface Ask {
  readonly text: string
  readonly outcomes: ProposalOutcome[]
}

interface Run {
  readonly trio: Trio
  readonly prng: Prng
  readonly asks: Ask[]
  readonly reads: ReadOutcome[][]
}

function ask({ trio, prng, asks, reads }: Run): void {
  const node = trio.node(prng.range(1, 4))
  const deadlineMs = systemClock.monotonicMs() + (oneIn(prng, 6) ? 1 : 1e9)
  if (oneIn(prng, 4)) {
    const outcomes: ReadOutcome[] = []
    reads.push(outcomes)
    node.handle.read(deadlineMs, (outcome) => outcomes.push(outcome))
    return
  }
  const asked: Ask = { text: `${asks.length}`, outcomes: [] }
  asks.push(asked)
  node.handle.propose(Buffer.from(asked.text), deadlineMs, (outcome) =>
    asked.outcomes.push(outcome),
  )
}

function disturb({ trio, prng }: Run): void {
  const node = trio.node(prng.range(1, 4))
  const { cutOff } = trio.network
  switch (prng.range(0, 8)) {
    case 0:
      if (cutOff.size === 0) cutOff.add(trio.leader?.id ?? node.id)
      return
    case 1:
    case 2:
      cutOff.clear()
      return
    case 3:
      node.handle.campaign()
      return
    case 4:
      if (trio.leader !== undefined) trio.leader.handle.transferLeadership(node.id)
      return
    case 5:
      node.disk.hold()
      return
    case 6:
      for (const { disk } of trio.nodes) disk.release()
      return
    default: {
      const meta = node.handle.appliedMeta()
      // Compact all applied entries, so that lagging followers need snapshots.
      if (meta !== undefined && meta.index > 0 && node.core.firstIndex <= meta.index) {
        node.core.compact(meta.index)
        node.disk.releaseUpTo(meta)
      }
    }
  }
}

async function settle({ trio }: Run): Promise<void> {
  trio.network.cutOff.clear()
  for (const { disk } of trio.nodes) disk.release()
  for (;;) {
    // The deadline is short, because a proposal that a new leader replaced is answered only then.
    const outcome = await propose(
      await trio.waitForLeader(),
      'last',
      systemClock.monotonicMs() + 50,
    )
    if (outcome.type === 'applied') break
    await nextTurn()
  }
  await until(() => trio.nodes.every(({ machine }) => machine.texts.includes('last')))
}

/** Returns the longest applied history. The other replicas must hold prefixes of it. */
function historyOf({ trio }: Run): readonly string[] {
  const lists = trio.nodes.map(({ machine }) => machine.texts).sort((a, b) => b.length - a.length)
  const longest = lists[0] ?? []
  for (const texts of lists) assert.deepEqual(texts, longest.slice(0, texts.length))
  return longest
}

function judge({ asks, reads }: Run, texts: readonly string[]): void {
  const done = new Set(texts)
  const asked = texts.filter((text) => text !== 'last')
  assert.equal(new Set(asked).size, asked.length, 'none is applied twice')
  for (const { text, outcomes } of asks) {
    assert.equal(outcomes.length, 1, `proposal ${text} is answered once, not ${outcomes.length}`)
    const [outcome] = outcomes
    if (outcome?.type === 'applied') assert.ok(done.has(text), `${text} was said to be applied`)
    if (outcome?.type === 'refused') assert.ok(!done.has(text), `${text} was said to be refused`)
    if (outcome?.type === 'dropped') assert.ok(!done.has(text), `${text} was said to be dropped`)
  }
  for (const outcomes of reads) assert.equal(outcomes.length, 1, 'a read is answered once')
}

test('every answer comes once and is true (HOST-3)', async (t) => {
  const seen = new Map<string, number>()
  for (const seed of seeds) {
    const prng = createPrng(seed)
    const run: Run = { trio: new Trio({ seed, electionTicks: 4 }), prng, asks: [], reads: [] }
    t.after(() => run.trio.stop())
    run.trio.node(1).handle.campaign()
    await run.trio.waitForLeader()
    for (let step = 0; step < steps; step += 1) {
      for (let asks = prng.range(0, 6); asks > 0; asks -= 1) ask(run)
      if (oneIn(prng, 6)) disturb(run)
      for (let turns = prng.range(0, 6); turns > 0; turns -= 1) await nextTurn()
    }
    await settle(run)
    run.trio.check()
    await run.trio.stop()
    try {
      judge(run, historyOf(run))
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
    for (const { outcomes } of run.asks) {
      const type = outcomes[0]?.type ?? ''
      seen.set(type, (seen.get(type) ?? 0) + 1)
    }
    const installs = run.trio.nodes.reduce((sum, { machine }) => sum + machine.installs, 0)
    seen.set('snapshots', (seen.get('snapshots') ?? 0) + installs)
  }
  t.diagnostic([...seen].map(([type, count]) => `${count} ${type}`).join(', '))
})
