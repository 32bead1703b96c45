// Tests the index of dead letters. A failure means that after a mass failure, dead letters are
// missing from their list or come in the wrong order, or a node that is rolled back meets pages
// that it cannot read.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { soloRaftGroup, FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import type { Entry } from '#raft/core'
import { listSeeds } from '#seeds'
import { keys, scanIndex } from '#storage'
import { type DeadCursor, findDeadLetters } from './query/dead-letters.ts'

const namespaces = ['shop', 'shop-1']
const queues = ['mail', 'sms']
const sessionId = 5
const failure = {
  ...({
    outcome: 'FAILED_PERMANENT',
    status: 400,
    error: '',
    response: new Uint8Array(0),
  } as const),
  startedAtMs: 0,
  endedAtMs: 0,
  retryAfterMs: 0,
  jitter: 0,
}

interface Dead {
  readonly key: string
  readonly queue: string
}

class Failing {
  readonly driven: DrivenReplica
  private readonly log: Entry[] = []
  /** The plain model: later failures first, those of one entry in order of creation. */
  dead: Dead[] = []

  constructor(driven: DrivenReplica) {
    this.driven = driven
  }

  async fail(prng: Prng, name: string): Promise<void> {
    const { clock, replica } = this.driven
    clock.pass(10)
    const tasks = Array.from({ length: prng.range(1, 120) }, (_, at) => {
      return { key: `${prng.pick(namespaces)}/${name}-${at}`, queue: prng.pick(queues) }
    })
    const nowMs = clock.wallMs()
    await this.apply([
      { type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false },
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 60_000 },
      ...tasks.map(({ key, queue }): Command => {
        const definition = { ...anyDefinition, queue, fireAtMs: nowMs }
        return { type: 'CreateTask', key, definition, requestHash: 0 }
      }),
      { type: 'GrantLeases', sessionId, start: true, keys: tasks.map(({ key }) => key) },
    ])
    const results = replica.machine
      .leasesOf(sessionId)
      .map(({ number, token }) => ({ ...failure, task: number, token }))
    await this.apply([{ type: 'CompleteAttempts', sessionId, results }])
    this.dead.unshift(...tasks)
  }

  async removeSome(prng: Prng): Promise<void> {
    const gone = this.dead.filter(() => prng.chance({ numerator: 1, denominator: 5 }))
    const guards = { expectedVersion: 0, requestHash: 0, memoryMs: 0, force: false }
    await this.apply(gone.map(({ key }) => ({ type: 'DeleteTask', key, ...guards })))
    this.dead = this.dead.filter((one) => !gone.includes(one))
  }

  private async apply(commands: readonly Command[]): Promise<void> {
    append(this.log, commands)
    await this.driven.follow(this.log)
  }
}

async function listed(
  { store, replica }: DrivenReplica,
  asked: { readonly namespace: string; readonly queue: string; readonly limit: number },
): Promise<string[]> {
  const source = { group: soloRaftGroup, store, machine: replica.machine }
  const found: string[] = []
  let from: DeadCursor | undefined
  do {
    const query = { ...asked, filter: {}, scanMax: 50, from }
    const { tasks, next } = await findDeadLetters(source, query, () => replica.waitUntilFlushed())
    found.push(...tasks.map(({ key }) => key))
    from = next
  } while (from !== undefined)
  return found
}

async function countsOf({ store }: DrivenReplica): Promise<{ rows: number; entries: number }> {
  const counts = { rows: 0, entries: 0 }
  const range = keys.allDeadRange(soloRaftGroup)
  for await (const rows of store.scan(range)) counts.rows += rows.length
  for await (const entries of scanIndex(store, range)) counts.entries += entries.length
  return counts
}

async function play(t: TestContext, seed: number): Promise<void> {
  const prng = createPrng(seed)
  const driven = await DrivenReplica.open(await temporaryStore(t), new FrozenClock())
  const failing = new Failing(driven)
  for (let round = 0; round < 10; round += 1) {
    const what = `seed: ${seed}, round ${round}`
    driven.stateFormat = round < 3 ? 2 : 3
    await failing.fail(prng, `r${round}`)
    if (prng.chance({ numerator: 1, denominator: 2 })) await failing.removeSome(prng)
    const [namespace, queue] = [prng.pick(namespaces), prng.pick([...queues, ''])]
    const expected = failing.dead
      .filter((one) => one.key.startsWith(`${namespace}/`) && [one.queue, ''].includes(queue))
      .map(({ key }) => key)
    const found = await listed(driven, { namespace, queue, limit: prng.pick([7, 1_000]) })
    assert.deepEqual(found, expected, what)
    const { rows, entries } = await countsOf(driven)
    assert.equal(entries, 2 * failing.dead.length, `${what}: PAGE-2`)
    if (round < 3) assert.equal(rows, entries, `${what}: FORMAT-1`)
    if (round === 9) assert.ok(rows < entries, `${what}: some lie in pages`)
  }
}

test('dead letters are listed alike from rows and from pages', async (t) => {
  for (const seed of listSeeds(4)) await play(t, seed)
})
