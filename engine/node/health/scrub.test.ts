// Checks that the scrub finds corruption in unread data within a day, and leaves a healthy node
// running.

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { createTicker } from '#engine/testing/job-ticker'
import { nextTurn, FrozenClock, until } from '#engine/testing/solo-raft-group'
import { keys, openStateStore, StateDamageError } from '#storage'
import { Scrubber } from './scrub.ts'

const hourMs = 60 * 60 * 1000

test('a flipped bit in a table ends the node at the next scrub, and not before', async (t) => {
  // Otherwise, the damage could go unnoticed until this replica is the only copy.
  const directory = mkdtempSync(join(tmpdir(), 'schedd-scrub-'))
  t.after(() => rmSync(directory, { recursive: true, force: true }))
  const state = join(directory, 'state')
  const prng = createPrng(1)
  for (let session = 0; session < 2; session += 1) {
    const store = await openStateStore(state)
    const batch = store.batch()
    for (let i = 0; i < 500; i += 1) {
      const value = Buffer.from(Array.from({ length: 50 }, () => prng.range(0, 256)))
      batch.put(keys.taskKey(1 as never, `a/${session}-${i}`), value)
    }
    await store.write(batch)
    await store.close()
  }
  const store = await openStateStore(state)
  const clock = new FrozenClock()
  const damage: unknown[] = []
  const scrubber = new Scrubber({ store, clock })
  const tick = createTicker(clock, scrubber.backgroundJobs(), (error) => damage.push(error))
  const scrubs: Promise<unknown>[] = []
  const scrub = store.scrub.bind(store)
  store.scrub = (options) => {
    const running = scrub(options)
    scrubs.push(running)
    return running
  }
  tick()
  assert.equal(scrubs.length, 0, 'a node that starts has other work')
  clock.pass(hourMs)
  tick()
  tick()
  assert.equal(scrubs.length, 1)
  await scrubs[0]
  const table = readdirSync(state).find((name) => name.endsWith('.ldb')) ?? ''
  const bytes = readFileSync(join(state, table))
  bytes[3000] = (bytes[3000] ?? 0) ^ 4
  writeFileSync(join(state, table), bytes)
  await until(() => {
    tick()
    return scrubs.length === 1
  })
  clock.pass(13 * hourMs)
  await until(() => {
    tick()
    return scrubs.length === 2
  })
  await Promise.allSettled(scrubs)
  await nextTurn()
  assert.ok(damage[0] instanceof StateDamageError)
  await store.close()
})

test('reported damage stops the node soon, but not before it is recorded', async () => {
  // If this broke, a node would keep serving data that has been reported as damaged.
  const clock = new FrozenClock()
  let scrubs = 0
  const store = { scrub: async () => void (scrubs += 1) }
  const scrubber = new Scrubber({ store: store as never, clock })
  const tick = createTicker(clock, scrubber.backgroundJobs())
  scrubber.scheduleSoon()
  clock.pass(4_000)
  tick()
  assert.equal(scrubs, 0)
  clock.pass(1_000)
  tick()
  assert.equal(scrubs, 1)
  // Damage is reported during a scrub, which may already have passed the damaged place.
  scrubber.scheduleSoon()
  await nextTurn()
  clock.pass(5_000)
  tick()
  assert.equal(scrubs, 2)
})
