// Counts the slots of one worker, and lets a job with steps lend its slot to other tasks.
//
// After parallel steps, a client cannot see whether the other branches have ended or are awaiting a
// file. The pass therefore stays open for a grace of up to a second (docs/reference/replay.md). No
// branch usually comes back, so a slot that waited too would serve only one such pass a second.
//   CLIENT-60. A pass in its grace does not keep another task from starting.
//   CLIENT-61. A step's function runs only while its attempt holds a slot. A pass that continues
//       after all gets the next free slot, before any new task.
//
// That slot may not come in time, because the borrower can run for hours. The pass is then snoozed,
// which costs no attempt. Its replay would lose its slot in the same way, so from then on the
// worker lends no slot of that handler. The scenes in test-cluster/features/steps/timed-scenes.ts
// show this.

import { startTimer } from '../base/clock.ts'

/** A pass in its grace still holds memory and a lease, so each slot has at most this many. */
export const lentPerSlotMax = 10

export interface LendableSlot {
  /** Offers the slot to other tasks, unless the worker has a reason to keep it. */
  lend(): void
  /** Returns true if the attempt holds a slot, or else whether it gets one in this time. */
  takeBack(waitMs: number): true | Promise<boolean>
}

export interface Slot extends LendableSlot {
  /** Call this when the handler has ended. */
  leave(): void
}

interface Holder {
  readonly handler: string
  state:
    | { readonly type: 'held' | 'lent' | 'left' }
    | { readonly type: 'returning'; readonly isBack: Promise<boolean>; readonly resume: () => void }
}

export class WorkerSlots {
  readonly #size: number
  readonly #lentMax: number
  readonly #onLent: () => void
  #heldCount = 0
  #lentCount = 0
  /** The passes that wait for a slot, oldest first. */
  readonly #returning = new Set<Holder>()
  /** The handlers that have once failed to get a slot back. */
  readonly #keepers = new Set<string>()

  constructor(size: number, lentMax: number, onLent: () => void) {
    this.#size = size
    this.#lentMax = lentMax
    this.#onLent = onLent
  }

  get freeCount(): number {
    return this.#size - this.#heldCount
  }

  get lentCount(): number {
    return this.#lentCount
  }

  /** The caller has checked that a slot is free. */
  enter(handler: string): Slot {
    const holder: Holder = { handler, state: { type: 'held' } }
    this.#heldCount += 1
    return {
      lend: () => this.#lend(holder),
      takeBack: (waitMs) => this.#takeBack(holder, waitMs),
      leave: () => this.#change(holder, { type: 'left' }),
    }
  }

  #lend(holder: Holder): void {
    const mayLend = this.#lentCount < this.#lentMax && !this.#keepers.has(holder.handler)
    if (holder.state.type !== 'held' || !mayLend) return
    this.#change(holder, { type: 'lent' })
    this.#onLent()
  }

  #takeBack(holder: Holder, waitMs: number): true | Promise<boolean> {
    if (holder.state.type === 'returning') return holder.state.isBack
    if (holder.state.type === 'lent' && this.freeCount > 0) this.#change(holder, { type: 'held' })
    if (holder.state.type !== 'lent') return true
    const { promise: isBack, resolve } = Promise.withResolvers<boolean>()
    const timer = startTimer(waitMs, () => {
      this.#keepers.add(holder.handler)
      resolve(false)
    })
    const resume = (): void => {
      timer.cancel()
      resolve(true)
    }
    this.#change(holder, { type: 'returning', isBack, resume })
    return isBack
  }

  /** Updates the counts, and gives a free slot to the pass that has waited longest. */
  #change(holder: Holder, state: Holder['state']): void {
    const before = holder.state
    holder.state = state
    this.#heldCount += Number(state.type === 'held') - Number(before.type === 'held')
    this.#lentCount += Number(state.type === 'lent') - Number(before.type === 'lent')
    if (state.type === 'returning') this.#returning.add(holder)
    if (before.type === 'returning') {
      this.#returning.delete(holder)
      before.resume()
    }
    if (this.#returning.size === 0 || this.freeCount === 0) return
    const [next] = this.#returning
    if (next !== undefined) this.#change(next, { type: 'held' })
  }
}
