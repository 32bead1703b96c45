// A lease-based dedupe store over any table with atomic single-record updates, such as Redis.
//   RECEIVER-7. After `leaseMs`, an attempt with the same or a higher token takes over from a
//       crashed holder. It cannot know how far that holder got: only a store whose transaction also
//       holds the effects can (postgres-store.ts).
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
  /** Unique per claim. */
  readonly holder: string
}

/** Each method must be atomic. */
export interface ClaimTable {
  /**
   * In this order: ANSWERED if there is an answer; STALE if a higher token was seen; BUSY if
   * somebody holds it whose lease has not ended; else HELD, with `token` remembered.
   */
  claim(claim: Holder & { readonly token: number; readonly leaseMs: number }): Promise<Claimed>
  /** False if this holder does not hold it any more. */
  renew(claim: Holder & { readonly leaseMs: number }): Promise<boolean>
  /** Remembers the answer; false, and nothing changed, if this holder does not hold it any more. */
  answer(claim: Holder & { readonly answer: string }): Promise<boolean>
  /** Releases the key if this holder holds it. The token stays stored. */
  release(claim: Holder): Promise<void>
}

export interface LeaseOptions {
  /** A holder that does not renew for this long is presumed dead. Default 10,000. */
  readonly leaseMs?: number
}

const leaseMsDefault = 10_000
const answerTriesMax = 4
const answerPauseMs = 50
/** Renewals per lease time; the last interval is reserved for the handler to stop. */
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
  } else if (!(await remembered(table, held, answer))) {
    throw new Error('the lease ended before the work did: another attempt has followed')
  }
  return { type: 'WORKED', answer }
}

/**
 * False if another attempt has taken over. If the table is unreachable the answer is sent anyway,
 * because refusing it would certainly repeat the work.
 */
async function remembered(table: ClaimTable, held: Holder, answer: string): Promise<boolean> {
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
