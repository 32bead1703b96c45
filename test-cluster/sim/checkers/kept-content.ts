// A receiver and a broker that drop repeats, as the real ones do: each keeps the first content that
// it gets under a key. The checker compares what they kept with the tasks that are COMPLETED
// (CONTENT-1, CONTENT-2).

import { decodeSpec } from '#engine/shard/codec/task-spec'
import { findDecidingAttempt, isContentInDoubt, type TaskRecord } from '#machine'
import type { Arrival } from '../receivers.ts'

export class KeptContent {
  readonly #byIdempotencyKey = new Map<string, string>()
  readonly #byDeduplicationId = new Map<string, string>()
  readonly #arrivals: Arrival[] = []

  add(arrival: Arrival): void {
    const { envelope, body, manner } = arrival
    if (envelope === undefined || manner === 'refuses' || manner === 'asksForRetry') return
    this.#arrivals.push(arrival)
    const { address, idempotencyKey, deduplicationId } = envelope
    const content = formatContent(body, address)
    // A message reaches the receiver only if the broker has taken it.
    if (deduplicationId !== undefined) {
      if (this.#byDeduplicationId.has(deduplicationId)) return
      this.#byDeduplicationId.set(deduplicationId, content)
    }
    if (!this.#byIdempotencyKey.has(idempotencyKey)) {
      this.#byIdempotencyKey.set(idempotencyKey, content)
    }
  }

  hasProcessed(task: TaskRecord): boolean {
    const key = this.#findSuccess(task)?.envelope?.idempotencyKey ?? ''
    return this.#byIdempotencyKey.get(key) === readContent(task)
  }

  /** Says what is untrue about a COMPLETED task, or returns undefined if nothing is. */
  findFault(task: TaskRecord): string | undefined {
    const { envelope, body = '' } = this.#findSuccess(task) ?? {}
    if (envelope === undefined) return 'no successful attempt has arrived'
    const sent = formatContent(body, envelope.address)
    const stored = this.#byDeduplicationId.get(envelope.deduplicationId ?? '') ?? sent
    if (stored !== sent) return `the broker dropped ${sent} as a repeat of ${stored}`
    if (this.hasProcessed(task) || isContentInDoubt(task)) return undefined
    const kept = this.#byIdempotencyKey.get(envelope.idempotencyKey)
    return `it has ${readContent(task)}, and the receiver kept ${kept}`
  }

  #findSuccess(task: TaskRecord): Arrival | undefined {
    const token = findDecidingAttempt(task)?.token
    return this.#arrivals.find((arrival) => arrival.key === task.key && arrival.token === token)
  }
}

function readContent({ definition }: TaskRecord): string {
  const { payload, target } = decodeSpec(definition.spec)
  const address = target.webhook?.url ?? target.queue?.nats?.subject ?? ''
  return formatContent(Buffer.from(payload).toString(), address)
}

const formatContent = (body: string, address: string): string => `"${body}" for ${address}`
