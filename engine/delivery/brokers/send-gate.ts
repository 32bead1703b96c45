// Decides the race between a driver that is about to send a message, and the main thread that is
// about to give its attempt up. The decision is in shared memory, so the main thread knows whether
// the message was sent even if the driver's thread has crashed or hangs.
//   BROKER-12. No message passes a closed gate, so what `hasPassed` says after `close` is final.

import { type LeaseDeadline, mayBeSent } from '../lease-deadline.ts'

// These are the bits of a gate's cell.
const passed = 1
const closed = 2
const leaseExpired = 4

/** Cells are cut from slabs and never reused. A slab is collected with the last of its gates. */
const slabCells = 1_024
let lastCell: GateCell | undefined

interface GateCell {
  readonly slab: Int32Array
  readonly index: number
}

function allocateCell(): GateCell {
  lastCell =
    lastCell === undefined || lastCell.index + 1 === slabCells
      ? { slab: new Int32Array(new SharedArrayBuffer(4 * slabCells)), index: 0 }
      : { slab: lastCell.slab, index: lastCell.index + 1 }
  return lastCell
}

export class SendGate {
  readonly lease: LeaseDeadline | undefined
  readonly cell: GateCell

  /** Pass the `cell` of another thread's gate to share its decision. */
  constructor(lease: LeaseDeadline | undefined, cell: GateCell = allocateCell()) {
    this.lease = lease
    this.cell = cell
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
      Atomics.or(this.cell.slab, this.cell.index, closed | leaseExpired)
    }
    return (Atomics.compareExchange(this.cell.slab, this.cell.index, 0, passed) & closed) === 0
  }

  close(): void {
    Atomics.or(this.cell.slab, this.cell.index, closed)
  }

  private has(bit: number): boolean {
    return (Atomics.load(this.cell.slab, this.cell.index) & bit) !== 0
  }
}
