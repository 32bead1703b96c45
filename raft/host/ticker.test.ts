// Tests late ticks. A failure means that a node mistakes a stall of its own event loop for its
// leader's death.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { LogIndex, Term } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { PeerMessage } from '#raft/core'
import { group1, HeldLog, MemoryNetwork, nodeIds } from './testing/memory-ports.ts'
import { startNode, type TrioNode } from './testing/trio.ts'
import { createTicker } from './ticker.ts'

/** A manual event loop. Each turn runs timers, then socket events, then deferred callbacks. */
class HandLoop implements Clock {
  #nowMs = 0
  #timers: { readonly atMs: number; readonly act: () => void }[] = []
  #soon: (() => void)[] = []
  /** The pending socket events. */
  arrived: (() => void)[] = []

  monotonicMs(): number {
    return this.#nowMs
  }
  wallMs(): number {
    return this.#nowMs
  }
  after(delayMs: number, act: () => void): Timer {
    const timer = { atMs: this.#nowMs + delayMs, act }
    this.#timers.push(timer)
    return { cancel: () => void (this.#timers = this.#timers.filter((other) => other !== timer)) }
  }
  soon(act: () => void): void {
    this.#soon.push(act)
  }

  /** One turn of the loop, `ms` after the last one. */
  turn(ms: number): void {
    this.#nowMs += ms
    const due = this.#timers.filter(({ atMs }) => atMs <= this.#nowMs)
    this.#timers = this.#timers.filter(({ atMs }) => atMs > this.#nowMs)
    for (const { act } of due) act()
    const { arrived } = this
    this.arrived = []
    for (const act of arrived) act()
    const soon = this.#soon
    this.#soon = []
    for (const act of soon) act()
  }
}

/** The log's writes take turns of the real loop. */
async function settled(): Promise<void> {
  for (let i = 0; i < 10; i += 1) await new Promise((resolve) => setImmediate(resolve))
}

describe('a tick', () => {
  function record(): {
    readonly loop: HandLoop
    readonly seen: string[]
    readonly stop: () => void
  } {
    const loop = new HandLoop()
    const seen: string[] = []
    const ticker = createTicker({ clock: loop, tickMs: 10, onTick: () => seen.push('tick') })
    ticker.start()
    return { loop, seen, stop: () => ticker.stop() }
  }

  test('comes every `tickMs`, before what arrives after it', () => {
    const { loop, seen } = record()
    for (let i = 0; i < 3; i += 1) {
      loop.arrived.push(() => seen.push('message'))
      loop.turn(10)
    }
    assert.deepEqual(seen, ['tick', 'message', 'tick', 'message', 'tick', 'message'])
  })

  test('that is late counts once, after what came in meanwhile (PITFALL-34)', () => {
    const { loop, seen } = record()
    loop.arrived.push(() => seen.push('message'))
    loop.turn(5_000)
    assert.deepEqual(seen, ['message', 'tick'])
    loop.turn(10)
    assert.deepEqual(seen, ['message', 'tick', 'tick'])
  })

  test('does not come after the end, however late it is', () => {
    const { loop, seen, stop } = record()
    loop.arrived.push(stop)
    loop.turn(5_000)
    loop.turn(10)
    assert.deepEqual(seen, [])
  })
})

describe('a follower', () => {
  const electionTicks = 10
  const heartbeat = {
    type: 'Heartbeat',
    from: nodeIds[0] as never,
    to: nodeIds[1] as never,
    term: 1 as Term,
    commit: 0 as LogIndex,
    readContext: 0,
  } as const satisfies PeerMessage

  /** Starts node 2 of three. The test injects the other nodes' messages. */
  function start(seed: number): {
    readonly loop: HandLoop
    readonly node: TrioNode
    readonly network: MemoryNetwork
    readonly arrive: () => void
  } {
    const loop = new HandLoop()
    const network = new MemoryNetwork()
    // Start in the leader's term, so that no disk write delays a vote request.
    const disk = new HeldLog()
    disk.hardState = { ...disk.hardState, term: heartbeat.term }
    const self = nodeIds[1] as never
    const node = startNode(self, network, { clock: loop, seed, electionTicks, disk })
    const arrive = (): void => {
      const message = { group: group1, message: heartbeat }
      network.handlers.get(self)?.onMessages(heartbeat.from, [message])
    }
    return { loop, node, network, arrive }
  }

  /** Returns how many silent ticks pass before the node requests votes. */
  function timeoutOf(seed: number): number {
    const { loop, network, arrive } = start(seed)
    arrive()
    loop.turn(0)
    for (let ticks = 1; ticks <= 3 * electionTicks; ticks += 1) {
      loop.turn(1)
      loop.turn(0)
      if (network.countSent('RequestVote') > 0) return ticks
    }
    throw new Error('it never asks for votes')
  }

  test('that stood still hears its leader before it counts (PITFALL-34)', async () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const timeoutTicks = timeoutOf(seed)
      const { loop, node, network, arrive } = start(seed)
      arrive()
      loop.turn(0)
      for (let ticks = 1; ticks < timeoutTicks; ticks += 1) loop.turn(1)
      assert.equal(network.countSent('RequestVote'), 0, `seed ${seed}`)
      loop.arrived.push(arrive)
      loop.turn(60_000)
      loop.turn(0)
      assert.equal(network.countSent('RequestVote'), 0, `seed ${seed}: it heard its leader`)
      // After the stall, the leader gets a full election timeout again.
      for (let ticks = 2; ticks < timeoutTicks; ticks += 1) loop.turn(1)
      assert.equal(network.countSent('RequestVote'), 0, `seed ${seed}: the stall was one tick`)
      await settled()
      assert.deepEqual(node.fatal, [])
      await node.host.stop()
    }
  })

  test('that stood still and hears nothing asks for votes as late as any other', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const timeoutTicks = timeoutOf(seed)
      const { loop, network, arrive } = start(seed)
      arrive()
      loop.turn(0)
      loop.turn(60_000)
      for (let ticks = 2; ticks < timeoutTicks; ticks += 1) loop.turn(1)
      loop.turn(0)
      assert.equal(network.countSent('RequestVote'), 0, `seed ${seed}: the stall was one tick`)
      loop.turn(1)
      loop.turn(0)
      assert.ok(network.countSent('RequestVote') > 0, `seed ${seed}`)
    }
  })
})
