// Decides the race between a driver that is about to send a message, and the main thread that is
// about to give its attempt up. The decision is in shared memory, so the main thread knows whether
// the message was sent even if the driver's thread has crashed or hangs.
//   BROKER-12. No message passes a closed gate, so what `hasPassed` says after `close` is final.

import { type LeaseDeadline, mayBeSent, SessionDeadline } from '../lease-deadline.ts'

// These are the bits of a gate's cell.
const passed = 1
const closed = 2
const leaseExpired = 4

/** Cells are cut from slabs and never reused. A slab is collected with the last of its gates. */
const slabCells = 1_024
let freeCells: Int32Array = new Int32Array(0)

function allocateCell(): Int32Array {
  if (freeCells.length === 0) freeCells = new Int32Array(new SharedArrayBuffer(4 * slabCells))
  const cell = freeCells.subarray(0, 1)
  freeCells = freeCells.subarray(1)
  return cell
}

/** A gate in the form that can be posted to another thread. */
export interface SharedGate {
  readonly cell: Int32Array
  readonly lease: { readonly session: SharedArrayBuffer; readonly run: number } | undefined
}

export class SendGate {
  private readonly lease: LeaseDeadline | undefined
  private readonly cell: Int32Array

  constructor(lease: LeaseDeadline | undefined, cell: Int32Array = allocateCell()) {
    this.lease = lease
    this.cell = cell
  }

  static fromShared({ cell, lease }: SharedGate): SendGate {
    return new SendGate(lease && { ...lease, session: new SessionDeadline(lease.session) }, cell)
  }

  toShared(): SharedGate {
    const { cell, lease } = this
    return { cell, lease: lease && { ...lease, session: lease.session.shared } }
  }

  get isOpen(): boolean {
    return !this.has(closed)
  }

  /** Whether the broker may have the message. */
  get hasPassed(): boolean {
    return this.has(passed)
  }

  /** Whether the gate turned the message away because its lease may have expired. */
  get hasLeaseExpired(): boolean {
    return this.has(leaseExpired)
  }

  /** Returns whether the message may be sent now. A redirected message passes more than once. */
  tryPass(monotonicMs: number): boolean {
    if (!mayBeSent({ trust: this.lease }, monotonicMs)) {
      Atomics.or(this.cell, 0, closed | leaseExpired)
    }
    return (Atomics.compareExchange(this.cell, 0, 0, passed) & closed) === 0
  }

  close(): void {
    Atomics.or(this.cell, 0, closed)
  }

  private has(bit: number): boolean {
    return (Atomics.load(this.cell, 0) & bit) !== 0
  }
}
