// A dedupe store, which prevents a task's work from running twice, built on any table with atomic
// single-record updates, such as Redis. An attempt holds a lease on the task's key while it works,
// and then stores its answer for later attempts to replay.
//   RECEIVER-7. After `leaseMs`, an attempt with the same or a higher fencing token (a number that
//       grows with each attempt) takes over from a holder that has crashed. It cannot know how much
//       that holder did, so work may be repeated. Only a store that commits the work and its record
//       in one transaction prevents that (postgres-store.ts).
//   RECEIVER-8. A holder that cannot renew its lease is aborted before another can take over; if it
//       continues anyway, its answer is refused.

import { monotonicMs } from '../base/clock.ts'
import type { DedupeStore, Done, Result } from './store.ts'

export type Claimed =
  /** The caller now holds the key. */
  | { readonly type: 'HELD' }
  | { readonly type: 'ANSWERED'; readonly answer: string }
  | { readonly type: 'BUSY' }
  | { readonly type: 'STALE'; readonly token: number }

export interface Holder {
  readonly key: string
  /** A random id that is unique to this claim. */
  readonly holder: string
}

/** The storage behind a leased store. Each method must be atomic. */
export interface ClaimTable {
  /**
   * Tries to acquire a key, and returns the first result that applies:
   * - ANSWERED if an answer is stored.
   * - STALE if a higher token has been seen.
   * - BUSY if another holder's lease has not expired.
   * - HELD otherwise. The table must then store `token`.
   */
  claim(claim: Holder & { readonly token: number; readonly leaseMs: number }): Promise<Claimed>
  /** Extends the lease. Returns false if this holder no longer holds the key. */
  renew(claim: Holder & { readonly leaseMs: number }): Promise<boolean>
  /**
   * Stores the answer. If this holder no longer holds the key, it changes nothing and returns
   * false.
   */
  answer(claim: Holder & { readonly answer: string }): Promise<boolean>
  /** Releases the key if this holder holds it. The token stays stored. */
  release(claim: Holder): Promise<void>
}

export interface LeaseOptions {
  /**
   * How long a key stays locked without a renewal before its holder is presumed dead. Defaults to
   * 10,000.
   */
  readonly leaseMs?: number
}

const leaseMsDefault = 10_000
const answerTriesMax = 4
const answerPauseMs = 50
/**
 * The lease time is divided into this many renewal intervals. The last one is reserved for the
 * handler to stop.
 */
const partsOfLease = 4

export function leasedStore(table: ClaimTable, options: LeaseOptions = {}): DedupeStore<undefined> {
  const { leaseMs = leaseMsDefault } = options
  return {
    async once(claim, work) {
      const held: Holder = { key: claim.key, holder: crypto.randomUUID() }
      const claimedMs = monotonicMs()
      const claimed = await table.claim({ ...held, token: claim.token, leaseMs })
      if (claimed.type === 'ANSWERED') return { type: 'REPEATED', answer: claimed.answer }
      if (claimed.type !== 'HELD') return claimed
      const renew = (): Promise<boolean> => table.renew({ ...held, leaseMs })
      const stopRenewing = keepRenewing(renew, claim.control, { leaseMs, claimedMs })
      try {
        return await finish(table, held, await work(undefined))
      } catch (error) {
        // Aborted work may still be running, so the next attempt waits for the lease to expire.
        if (!claim.control.signal.aborted) await table.release(held)
        throw error
      } finally {
        stopRenewing()
      }
    },
  }
}

async function finish(table: ClaimTable, held: Holder, done: Done): Promise<Result> {
  const { answer, final } = done
  if (!final) {
    // If the release fails, the lease expires.
    await table.release(held).catch(() => {})
  } else if (!(await tryStoreAnswer(table, held, answer))) {
    throw new Error('the lease ended before the work did: another attempt has taken over')
  }
  return { type: 'WORKED', answer }
}

/**
 * Stores the answer, and returns false if another attempt has taken over. If the table stays
 * unreachable it returns true, because failing the attempt would certainly repeat the work.
 */
async function tryStoreAnswer(table: ClaimTable, held: Holder, answer: string): Promise<boolean> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await table.answer({ ...held, answer })
    } catch {
      if (tries === answerTriesMax) return true
      await new Promise((resolve) => setTimeout(resolve, tries * answerPauseMs))
    }
  }
}

/** Renews a lease until the returned function is called, and aborts the work if it is lost. */
function keepRenewing(
  renew: () => Promise<boolean>,
  control: AbortController,
  { leaseMs, claimedMs }: { readonly leaseMs: number; readonly claimedMs: number },
): () => void {
  const intervalMs = leaseMs / partsOfLease
  let renewedMs = claimedMs
  let isRenewing = false
  let isStopped = false
  const timer = setTimeout(() => void tick(), intervalMs).unref()
  const stop = (): void => {
    isStopped = true
    clearTimeout(timer)
  }
  const lose = (): void => {
    stop()
    control.abort(new Error('the claim was lost: another attempt may follow'))
  }
  const tick = async (): Promise<void> => {
    const nowMs = monotonicMs()
    if (nowMs - renewedMs >= leaseMs - intervalMs) return lose()
    timer.refresh()
    if (isRenewing) return
    isRenewing = true
    try {
      if (await renew()) renewedMs = nowMs
      else if (!isStopped) lose()
    } catch {
      // The next renewal may succeed; if none does in time, the lease is lost (RECEIVER-8).
    }
    isRenewing = false
  }
  return stop
}
