// The contract tests that every dedupe store must pass. They cover the invariants at the top of
// receiver/store.ts and receiver/leased-store.ts. Each store has a test file that runs them.

import assert from 'node:assert/strict'
import { monotonicMs } from '../base/clock.ts'
import type { Claim, DedupeStore, Done, Result } from '../receiver/store.ts'

/** Opens the store under test. If it uses leases, they must last {@link suiteLeaseMs}. */
export type OpenStore = (options: { readonly keepMs: number }) => Promise<DedupeStore<unknown>>

/**
 * Registers a test. Pass `test` from node:test, or the subtest function of a test that has started
 * the store's server.
 */
export type RegisterTest = (question: string, check: () => Promise<void>) => Promise<void>

const keepMs = 3_600_000
export const suiteLeaseMs = 1_500

let keyCount = 0
/** A key that no test has used, in this run or another. */
const newKey = (): string => `key ${(keyCount += 1)} ${crypto.randomUUID()} "'\\ü`

const createClaim = (key: string, token = 1): Claim => ({
  key,
  token,
  control: new AbortController(),
})

const final = (answer: string) => async (): Promise<Done> => ({ answer, final: true })

/** Creates work that keeps running until the test resolves `end`. */
function heldWork() {
  const begun = Promise.withResolvers<void>()
  const end = Promise.withResolvers<Done>()
  const work = (): Promise<Done> => {
    begun.resolve()
    return end.promise
  }
  return { work, begun: begun.promise, end }
}

async function untilNotBusy(ask: () => Promise<Result>): Promise<Result> {
  for (;;) {
    const result = await ask()
    if (result.type !== 'BUSY') return result
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

/**
 * Contests a claim for longer than a lease, to check that a live holder keeps it. If this process
 * or the store's server stalls, as in a slow fsync, the holder must give up (RECEIVER-8). Such a
 * try shows nothing about renewals.
 */
async function contestClaim(store: DedupeStore<unknown>): Promise<'kept' | 'stalled'> {
  const key = newKey()
  const claim = createClaim(key, 1)
  const { work, begun, end } = heldWork()
  let lastMs = monotonicMs()
  let stallMs = 0
  const first = store.once(claim, work)
  await begun
  const untilMs = monotonicMs() + 2 * suiteLeaseMs
  while (lastMs < untilMs) {
    const second = await store.once(createClaim(key, 2), final('second'))
    // Let the renewal timers run. With an in-memory store, this loop would starve them.
    await new Promise((resolve) => setTimeout(resolve))
    stallMs = Math.max(stallMs, monotonicMs() - lastMs)
    lastMs = monotonicMs()
    if (claim.control.signal.aborted) {
      assert.ok(stallMs > suiteLeaseMs / 4, `the holder gave up after a stall of ${stallMs} ms`)
      end.reject(claim.control.signal.reason)
      await assert.rejects(first, /the claim was lost/)
      return 'stalled'
    }
    assert.deepEqual(second, { type: 'BUSY' }, 'two at work')
  }
  end.resolve({ answer: 'first', final: true })
  assert.equal((await first).type, 'WORKED')
  const afterwards = await store.once(createClaim(key, 2), () => assert.fail('worked twice'))
  assert.deepEqual(afterwards, { type: 'REPEATED', answer: 'first' })
  return 'kept'
}

export async function testStore(ask: RegisterTest, open: OpenStore): Promise<void> {
  for (const [question, check] of Object.entries(contractTests))
    await ask(question, () => check(open))
}

const contractTests: Readonly<Record<string, (open: OpenStore) => Promise<void>>> = {
  'what is done is done once, and answered the same to everybody': async (open) => {
    const store = await open({ keepMs })
    const key = newKey()
    const answer = 'an answer with "quotes", \n lines and ✓'
    assert.deepEqual(await store.once(createClaim(key), final(answer)), { type: 'WORKED', answer })
    // The tokens represent a repeat of the same attempt, a later attempt, and a delayed earlier
    // attempt.
    for (const token of [1, 9, 0]) {
      const again = await store.once(createClaim(key, token), () => assert.fail('worked twice'))
      assert.deepEqual(again, { type: 'REPEATED', answer })
    }
    const other = await store.once(createClaim(newKey()), final('other'))
    assert.equal(other.type, 'WORKED')
  },

  'what failed is tried again, but not by an older attempt': async (open) => {
    const store = await open({ keepMs })
    const key = newKey()
    const notFinal = { answer: 'not now', final: false }
    const refused = await store.once(createClaim(key, 5), async () => notFinal)
    assert.deepEqual(refused, { type: 'WORKED', answer: 'not now' })
    const failing = store.once(createClaim(key, 2 ** 52), () => Promise.reject(new Error('broken')))
    await assert.rejects(failing, /^Error: broken$/)
    const late = await store.once(createClaim(key, 5), () => assert.fail('an older attempt worked'))
    assert.deepEqual(late, { type: 'STALE', token: 2 ** 52 })
    assert.equal((await store.once(createClaim(key, 2 ** 52), final('done'))).type, 'WORKED')
  },

  'one works, the others are told so until it has ended': async (open) => {
    const store = await open({ keepMs })
    for (let tries = 1; (await contestClaim(store)) === 'stalled'; tries += 1) {
      assert.ok(tries < 3, 'the machine stalled in every try')
    }
  },

  'work that was given up is followed, and its answer is not taken': async (open) => {
    const store = await open({ keepMs })
    const key = newKey()
    const claim = createClaim(key, 1)
    const givenUp = store.once(claim, async () => {
      claim.control.abort(new Error('too long'))
      throw claim.control.signal.reason
    })
    await assert.rejects(givenUp, /too long/)
    const second = await untilNotBusy(() => store.once(createClaim(key, 2), final('second')))
    assert.deepEqual(second, { type: 'WORKED', answer: 'second' })
  },

  'keys are forgotten in time': async (open) => {
    const store = await open({ keepMs: 300 })
    const key = newKey()
    await store.once(createClaim(key, 7), final('old'))
    let answer = 'old'
    while (answer === 'old') {
      const result = await store.once(createClaim(key, 1), final('new'))
      assert.ok(result.type === 'WORKED' || result.type === 'REPEATED', result.type)
      answer = result.answer
      await new Promise((resolve) => setImmediate(resolve))
    }
    assert.equal(answer, 'new')
  },

  'many at once, some failing: each is done exactly once': async (open) => {
    const store = await open({ keepMs })
    const keys = Array.from({ length: 40 }, newKey)
    const atWork = new Set<string>()
    const doneCount = new Map<string, number>()
    const attempt = (key: string, token: number): Promise<Result> =>
      store.once(createClaim(key, token), async () => {
        assert.ok(!atWork.has(key), 'two at work on one key')
        atWork.add(key)
        await new Promise((resolve) => setImmediate(resolve))
        atWork.delete(key)
        if (token % 3 === 1) throw new Error('tried in vain')
        doneCount.set(key, (doneCount.get(key) ?? 0) + 1)
        return { answer: `${token}`, final: true }
      })
    const results = await Promise.all(
      keys.flatMap((key) =>
        [1, 2, 3, 4, 5, 6].map((token) =>
          untilNotBusy(() => attempt(key, token)).catch((error: Error) => {
            assert.equal(error.message, 'tried in vain')
            return { type: 'FAILED' } as const
          }),
        ),
      ),
    )
    assert.deepEqual(
      [...doneCount.values()],
      keys.map(() => 1),
    )
    assert.equal(results.filter((result) => result.type === 'WORKED').length, keys.length)
  },
}
