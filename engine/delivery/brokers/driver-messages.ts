// The messages between the main thread and a driver's thread. They mirror the interface in
// publisher.ts. Events are posted in arrays. The main thread numbers the publishers and the calls.

import type { BrokerKind } from '#engine/catalog/broker-kinds'
import type { FailureKind } from '#machine'
import type { PartitionLeaders } from '../partitions.ts'
import type { PackedCalls } from './packed-calls.ts'
import {
  messageOf,
  OpenError,
  type PublisherOptions,
  PublishError,
  type PublishOutcome,
  type Receipt,
} from './publisher.ts'

export interface DriverThreadData {
  readonly kind: BrokerKind
  /** The kernel time at which the node's monotonic clock, which times the leases, was zero. */
  readonly monotonicZeroMs: number
}

export interface OpenRequest {
  readonly type: 'open'
  readonly publisher: number
  readonly options: Omit<
    PublisherOptions,
    'isRefused' | 'onLost' | 'onLeaving' | 'onBlocked' | 'onLeaders'
  >
  readonly allowNetworks: readonly string[]
}

export type DriverRequest =
  | OpenRequest
  | { readonly type: 'publish'; readonly publisher: number; readonly calls: PackedCalls }
  | { readonly type: 'close'; readonly publisher: number }

export type PublisherEvent = { readonly publisher: number } & (
  | { readonly type: 'opened'; readonly serverVersion: string }
  /** The publisher could not be opened, or has lost its connection. */
  | { readonly type: 'lost'; readonly error: PostedError }
  | { readonly type: 'leaving' }
  | { readonly type: 'leaders'; readonly topic: string; readonly leaders: PartitionLeaders }
  | { readonly type: 'blocked'; readonly reason: string | undefined }
  | { readonly type: 'confirmed'; readonly call: number; readonly receipt: Receipt }
  | { readonly type: 'failed'; readonly call: number; readonly error: PostedError }
)

export type DriverEvent =
  | PublisherEvent
  | { readonly type: 'loaded'; readonly windowMax: number }
  | { readonly type: 'unloadable'; readonly error: PostedError }

/** An error as plain data. Posting the error itself would drop its class and its fields. */
interface PostedError {
  readonly message: string
  readonly kind?: FailureKind
  readonly outcome?: PublishOutcome
  readonly isLost?: boolean
}

export function toPostedError(error: unknown): PostedError {
  const message = messageOf(error)
  if (error instanceof OpenError) return { message, kind: error.kind }
  if (!(error instanceof PublishError)) return { message }
  return { message, kind: error.kind, outcome: error.outcome, isLost: error.isLost }
}

export function fromPostedError({ message, kind, outcome, isLost = false }: PostedError): Error {
  if (kind === undefined) return new Error(message)
  if (outcome === undefined) return new OpenError(kind, message)
  return new PublishError(outcome, message, { kind, isLost })
}
