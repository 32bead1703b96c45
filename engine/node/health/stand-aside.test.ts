// Tests when a node stands aside and returns. A failure means that a false alarm moves leaders,
// that they go to and fro, or that too few nodes are left to lead.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { WireLink, WireVitals } from '#engine/cluster/transport/wire'
import { asideLimits, StandAside, type Symptom } from './stand-aside.ts'
import {
  type Comparison,
  findBadLink,
  findLackingKeys,
  findPacketLoss,
  findSlowDisk,
  isLinked,
} from './symptoms.ts'

const slow: Symptom = { text: 'it is slow', remedy: 'fix it', patienceMs: 2_000, severity: 'MILD' }

class Fixture {
  nowMs = 0
  readonly logged: unknown[] = []
  readonly headcount = { nodes: 3, peersAside: 0, isLastResort: false }
  readonly aside = new StandAside((_, fields) => this.logged.push(fields['isSlow']))

  /** Shows the symptom for a while, and returns whether the node then stands aside. */
  show(
    disk: Symptom | undefined,
    forMs: number,
    stepMs: number = asideLimits.checkEveryMs,
  ): boolean {
    for (let ms = 0; ms < forMs; ms += stepMs) {
      this.nowMs += stepMs
      this.aside.update(this.nowMs, { disk }, this.headcount)
    }
    return this.aside.isAside
  }

  measureRestSeconds(): number {
    let seconds = 1
    while (this.show(undefined, 1_000)) seconds += 1
    return seconds
  }
}

test('ASIDE-2: neither a stall nor a rare symptom makes a node stand aside', () => {
  const f = new Fixture()
  assert.equal(f.show(slow, 60_000, 30_000), false)
  for (let i = 0; i < 20; i += 1)
    assert.equal(f.show(undefined, 4_000) || f.show(slow, 1_600), false)
  assert.deepEqual([f.logged, f.aside.listFindings()], [[], []])
})

test('ASIDE-3: the rest doubles with each relapse, up to a bound', () => {
  const f = new Fixture()
  const relapse = (): number => (f.show(slow, 3_000) ? f.measureRestSeconds() : 0)
  assert.deepEqual(Array.from({ length: 7 }, relapse), [10, 20, 40, 80, 160, 320, 320])
  f.show(undefined, 2 * asideLimits.restMsMax)
  assert.equal(relapse(), 10)
  assert.deepEqual(f.logged.slice(0, 3), [true, false, true])
})

test('ASIDE-4: a slow node leads on if it is needed, but a gravely sick one does not', () => {
  const f = new Fixture()
  f.headcount.peersAside = 1
  assert.equal(f.show(slow, 5_000), false)
  assert.equal(f.aside.listFindings()[0]?.text, 'it is slow: fix it')
  f.headcount.nodes = 5
  assert.deepEqual([f.show(slow, 200), f.aside.isUrgent], [true, false])
  f.headcount.isLastResort = true
  assert.equal(f.show(slow, 200), false)
  assert.deepEqual([f.show({ ...slow, severity: 'GRAVE' }, 200), f.aside.isUrgent], [true, true])
})

function hearing(...links: (Partial<WireLink> & { node: number })[]): WireVitals {
  const all = links.map((link) => ({
    silentMs: 0,
    delayMs: 0,
    spikeCount: 0,
    isolated: false,
    ...link,
  }))
  return { links: all, writeMs: 1, isolated: false, aside: false, lacksKeys: false }
}

/** Node 1 hears only node 2, which has these vitals. */
function compareWith(peer: WireVitals | undefined, own = hearing({ node: 2 })): Comparison {
  return { self: 1, own, peers: new Map([[2, peer]]), noiseMs: 50 }
}

test('ASIDE-1: a link is not blamed for a peer that is dead, starved or isolated', () => {
  const judge = (third: Partial<WireLink>): string | undefined =>
    findBadLink(compareWith(hearing({ node: 1 }, { node: 3, ...third })), [1, 2, 3])?.text
  assert.match(judge({}) ?? '', /link to node 3/)
  for (const third of [{ silentMs: 1_500 }, { delayMs: 600 }, { isolated: true }])
    assert.equal(judge(third), undefined)
})

test('a peer that answers, but cannot connect back, is not linked', () => {
  assert.equal(isLinked(compareWith(hearing({ node: 1, silentMs: 5_000 })), 2), false)
})

test('ASIDE-1: a missing key counts only if a peer has it', () => {
  const lacking = { ...hearing(), lacksKeys: true }
  assert.equal(findLackingKeys(compareWith(hearing(), lacking))?.severity, 'GRAVE')
  assert.equal(findLackingKeys(compareWith(lacking, lacking)), undefined)
})

test('a peer without vitals is no evidence, but still relieves a stalling disk', () => {
  const old = compareWith(undefined, { ...hearing({ node: 2 }), writeMs: 400 })
  const disk = { isStalling: false, isHanging: false, medianMs: 200 }
  assert.equal(isLinked(old, 2), true)
  assert.equal(findBadLink(old, [1, 2, 3]) ?? findSlowDisk(old, disk), undefined)
  assert.equal(findSlowDisk(old, { ...disk, isStalling: true })?.severity, 'MILD')
})

test('a node whose disk stalls stands aside even while another one rests', () => {
  const f = new Fixture()
  f.headcount.peersAside = 1
  const comparison = compareWith(hearing({ node: 1 }), { ...hearing({ node: 2 }), writeMs: 1_200 })
  const stall = findSlowDisk(comparison, { isStalling: true, isHanging: false, medianMs: 1 })
  assert.equal(f.show(stall, 200), true)
})

test('ASIDE-1: spikes are not put down to lost packets if a stall or a peer explains them', () => {
  const isBlamed = (fromTwo: number, fromThree: number, between: number, stalls = 0): boolean => {
    const peers = new Map([
      [2, hearing({ node: 1, spikeCount: fromTwo }, { node: 3, spikeCount: between })],
      [3, hearing({ node: 1, spikeCount: fromThree }, { node: 2, spikeCount: between })],
    ])
    return findPacketLoss({ self: 1, own: hearing(), peers, noiseMs: 50 }, stalls) !== undefined
  }
  assert.equal(isBlamed(6, 4, 0), true)
  assert.deepEqual(
    [isBlamed(6, 4, 0, 5), isBlamed(6, 4, 3), isBlamed(9, 0, 0)],
    [false, false, false],
  )
})
