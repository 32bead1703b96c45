// Holds each large answer of the API back until it has its turn (kernel/load/message-budget.ts).
//   ANSWER-3. The answers that wait keep a bounded amount of memory. Beyond that a read is refused,
//       since its client can repeat it. The answer of a write is never dropped.
//   ANSWER-5. The answers of writes, such as leases, have a budget of their own, whose reserve has
//       no bound. They keep their memory while they wait, so holding them back behind frozen
//       clients would save little, and would stop the workers that are healthy.

import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import { MessageBudget, messageLimits } from '#engine/kernel/load/message-budget'
import { readHeapBytes } from '#engine/kernel/memory-plan'
import type { CallContext } from './context.ts'
import { propertiesOf } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'

/** A field is taken to have this size, beside the length of its text or bytes. */
const fieldBytes = 8

export function withAnswerTurns(
  handlers: Handlers,
  clock: Clock,
  heapBytes: number = readHeapBytes(),
): Handlers {
  const ofReads = new MessageBudget(clock, heapBytes / 16, heapBytes / 8)
  const ofWrites = new MessageBudget(clock, heapBytes / 16, Infinity)
  const waiting = new KeptMemory()
  const holdBack = async (answer: object, call: CallContext, isRead: boolean): Promise<object> => {
    const { peer = '', onSent, untilMs = Infinity } = call
    const bytes = measure(answer)
    if (bytes <= messageLimits.smallBytesMax || onSent === undefined) return answer
    const budget = isRead ? ofReads : ofWrites
    const recipient = { peer, onSent }
    if (!budget.isBusy(bytes, recipient)) {
      await budget.takeTurn(bytes, recipient)
      return answer
    }
    const forget = waiting.add(answer)
    try {
      if (isRead && waiting.bytes > heapBytes / 4) throw buildRefusal()
      await budget.takeTurn(bytes, recipient)
    } finally {
      forget()
    }
    // A client that has stopped reading must not get its outdated answers encoded one by one.
    if (isRead && clock.monotonicMs() > untilMs) throw buildRefusal()
    return answer
  }
  const entries = Object.entries(handlers).map(([path, handle]): [string, Handler] => {
    const isRead = !propertiesOf(path).writes
    const limited: Handler = (request, call) => {
      const answered = handle(request, call)
      // A call within the process encodes nothing.
      if (call.onSent === undefined) return answered
      return answered.then((answer) => holdBack(answer, call, isRead))
    }
    return [path, limited]
  })
  return Object.fromEntries(entries)
}

function buildRefusal(): Error {
  const message = 'this node has more large answers to send than memory for them: try again'
  return overloaded('memory', message, 1_000)
}

/** Counts the memory of the waiting answers. A payload that many of them share counts once. */
class KeptMemory {
  bytes = 0
  readonly #userCounts = new Map<ArrayBufferLike, number>()

  /** Returns a function that stops counting the answer. */
  add(answer: object): () => void {
    const views: Uint8Array[] = []
    const ownBytes = measure(answer, views)
    const count = (change: 1 | -1): void => {
      this.bytes += change * ownBytes
      for (const { buffer } of views) {
        const before = this.#userCounts.get(buffer) ?? 0
        const after = before + change
        if (before === 0 || after === 0) this.bytes += change * buffer.byteLength
        if (after === 0) this.#userCounts.delete(buffer)
        else this.#userCounts.set(buffer, after)
      }
    }
    count(1)
    return () => count(-1)
  }
}

/** Estimates the size of a message. If `views` is given, its bytes are collected there instead. */
function measure(value: unknown, views?: Uint8Array[]): number {
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  if (value instanceof Uint8Array) {
    if (value.length > 0) views?.push(value)
    return views === undefined ? value.length : 0
  }
  let bytes = 0
  if (Array.isArray(value)) {
    for (const item of value) bytes += fieldBytes + measure(item, views)
  } else {
    for (const name in value) bytes += fieldBytes + measure(value[name as never], views)
  }
  return bytes
}
