// A dedupe store over anything that can change one record at once: Redis, a map, a table.
// Owns: when a claim is renewed, given up and let go.  Does not: keep records (ClaimTable).
//   RECEIVER-7. Whoever died at work is followed after `leaseMs`, by an attempt with the same token
//       or a higher one. It can not know how far the dead one had come: only a store whose
//       transaction holds the effects as well can (postgres-store.ts).
//   RECEIVER-8. Whoever can not renew its claim is told to stop before another can follow it; if it
//       does not, its answer is refused.

import { monotonicMs } from '../clock.ts'
import type { Claim, DedupeStore, Done, Result } from './store.ts'

export type Claimed =
  /** It is this one's turn, under this number. */
  | { readonly type: 'HELD' }
  | { readonly type: 'ANSWERED'; readonly answer: string }
  | { readonly type: 'BUSY' }
  | { readonly type: 'STALE'; readonly token: number }

export interface Holder {
  readonly key: string
  /** Of this claim alone: no two have the same. */
  readonly holder: string
}

/** Each of these has to happen at once, as one step, whoever else asks. */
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
  /** Lets go, if it is held by this holder. The token stays remembered. */
  release(claim: Holder): Promise<void>
}

export interface LeaseOptions {
  /** Who says nothing for so long is taken for dead. Default 10,000. */
  readonly leaseMs?: number
}

const leaseMsDefault = 10_000
const answerTriesMax = 4
const answerPauseMs = 50
/** A lease is renewed so often in its time; the last part is there to stop in. */
const partsOfLease = 4

export function leasedStore(table: ClaimTable, options: LeaseOptions = {}): DedupeStore<undefined> {
  const { leaseMs = leaseMsDefault } = options
  return {
    async once(claim, work) {
      const held: Holder = { key: claim.key, holder: crypto.randomUUID() }
      const askedMs = monotonicMs()
      const claimed = await table.claim({ ...held, token: claim.token, leaseMs })
      if (claimed.type === 'ANSWERED') return { type: 'REPEATED', answer: claimed.answer }
      if (claimed.type !== 'HELD') return claimed
      const lease = new Lease({ table, held, leaseMs, claim }, askedMs)
      try {
        return await finish(table, held, await work(undefined))
      } catch (error) {
        // The work may go on after its time: the next one begins when the lease has ended.
        if (!claim.control.signal.aborted) await table.release(held)
        throw error
      } finally {
        lease.stop()
      }
    },
  }
}

async function finish(table: ClaimTable, held: Holder, done: Done): Promise<Result> {
  const { answer, final } = done
  if (!final) {
    // What can not be let go ends with its lease.
    await table.release(held).catch(() => {})
  } else if (!(await remembered(table, held, answer))) {
    throw new Error('the lease ended before the work did: another attempt has followed')
  }
  return { type: 'WORKED', answer }
}

/**
 * False: another attempt has followed. Where nobody can know, since the table can not be reached,
 * the answer is given all the same: to refuse it would surely have the work repeated.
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

interface LeaseOf {
  readonly table: ClaimTable
  readonly held: Holder
  readonly leaseMs: number
  readonly claim: Claim
}

/** Lives as long as this process does, and can reach the table. */
class Lease {
  private readonly o: LeaseOf
  private renewedMs: number
  private isAsking = false
  private timer: NodeJS.Timeout | undefined

  constructor(options: LeaseOf, askedMs: number) {
    this.o = options
    this.renewedMs = askedMs
    this.arm()
  }

  stop(): void {
    clearTimeout(this.timer)
    this.timer = undefined
  }

  private arm(): void {
    this.timer = setTimeout(() => this.look(), this.o.leaseMs / partsOfLease)
    this.timer.unref()
  }

  private look(): void {
    const { leaseMs } = this.o
    if (monotonicMs() - this.renewedMs >= leaseMs - leaseMs / partsOfLease) return this.lose()
    this.arm()
    if (!this.isAsking) void this.renew()
  }

  private lose(): void {
    this.stop()
    this.o.claim.control.abort(new Error('the claim was lost: another attempt may follow'))
  }

  private async renew(): Promise<void> {
    const askedMs = monotonicMs()
    this.isAsking = true
    try {
      const { table, held, leaseMs } = this.o
      if (await table.renew({ ...held, leaseMs })) this.renewedMs = askedMs
      else if (this.timer !== undefined) this.lose()
    } catch {
      // The next one may succeed; without one in time the claim is given up (RECEIVER-8).
    } finally {
      this.isAsking = false
    }
  }
}
