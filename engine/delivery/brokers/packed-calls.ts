// Packs the messages that the main thread hands to a driver's thread in one turn. They travel in
// one buffer, because a structured clone of each message and of its gate costs several times as
// much. Both threads run the same build, so the layout can change freely.

import { Packr } from 'msgpackr'
import { defined } from '#base/assert'
import type { MessageDestination } from '../attempt.ts'
import { SessionDeadline } from '../lease-deadline.ts'
import type { OutgoingMessage } from './publisher.ts'
import { SendGate } from './send-gate.ts'

/** One call of `publish`. The main thread numbers the calls of each publisher. */
export interface PublishCall {
  readonly call: number
  readonly message: OutgoingMessage
}

export interface PackedCalls {
  readonly bytes: Uint8Array<ArrayBuffer>
  /** Shared memory cannot be packed, so the calls refer to it by its position in these lists. */
  readonly slabs: readonly Int32Array[]
  readonly sessions: readonly SharedArrayBuffer[]
}

type CallFields = [
  call: number,
  gate: [slab: number, cell: number],
  lease: [session: number, run: number] | null,
  taskId: string,
  deduplicationId: string,
  token: number,
  destination: MessageDestination,
  /** These are pairs, because the library would misread a header named `constructor`. */
  headers: [name: string, value: string][],
  contentType: string,
  body: Uint8Array,
  timeoutMs: number,
]

const packr = new Packr({ useRecords: false })

export function packCalls(calls: readonly PublishCall[]): PackedCalls {
  const slabs: Int32Array[] = []
  const sessions: SharedArrayBuffer[] = []
  const fields = calls.map(({ call, message }): CallFields => {
    const { cell, lease } = defined(message.gate, 'a message for another thread has a gate')
    return [
      call,
      [findOrAppend(slabs, cell.slab), cell.index],
      lease === undefined ? null : [findOrAppend(sessions, lease.session.shared), lease.run],
      message.taskId,
      message.deduplicationId,
      message.token,
      message.destination,
      Object.entries(message.headers),
      message.contentType,
      message.body,
      message.timeoutMs,
    ]
  })
  // The library returns a view of a buffer that it reuses, which cannot be transferred.
  return { bytes: new Uint8Array(packr.pack(fields)), slabs, sessions }
}

/** `monotonicMs` must read the main thread's clock, on which the leases expire. */
export function unpackCalls(packed: PackedCalls, monotonicMs: () => number): PublishCall[] {
  const sessions = packed.sessions.map((shared) => new SessionDeadline(shared))
  return (packr.unpack(packed.bytes) as CallFields[]).map((fields) => {
    const [call, [slab, index], lease, ...content] = fields
    const [taskId, deduplicationId, token, destination, headers, contentType, body, timeoutMs] =
      content
    const gate = new SendGate(
      lease === null ? undefined : { session: takeListed(sessions, lease[0]), run: lease[1] },
      { slab: takeListed(packed.slabs, slab), index },
    )
    const message: OutgoingMessage = {
      taskId,
      deduplicationId,
      token,
      destination,
      headers: Object.fromEntries(headers),
      contentType,
      body,
      timeoutMs,
      isWanted: () => gate.isOpen,
      tryLeave: () => gate.tryPass(monotonicMs()),
    }
    return { call, message }
  })
}

/** Consecutive calls mostly use the same memory, so the search starts at the end. */
function findOrAppend<T>(list: T[], item: T): number {
  const position = list.lastIndexOf(item)
  return position === -1 ? list.push(item) - 1 : position
}

function takeListed<T>(list: readonly T[], position: number): T {
  return defined(list[position], 'shared memory is posted with the calls that use it')
}
