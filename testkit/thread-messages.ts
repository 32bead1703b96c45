// The messages between a test and the thread that runs its clusters.

import type { Move } from './time-input.ts'

export interface NodeSettings {
  readonly startMs: number
  /** A cell of shared memory, in which the node publishes its time for the test to read. */
  readonly time: BigInt64Array
  readonly dateOffsetMs: number
  readonly attemptWaitMs: number
  readonly shards: number
  readonly allowHosts: readonly string[]
  readonly host: string
  /** In a request, 0 asks for a free port. */
  readonly port: number
  readonly restPort: number
}

export interface Addresses {
  readonly endpoint: string
  readonly url: string
}

/** `dateMs` is what the test's `Date` shows, which fake timers may have set. */
export type ThreadRequest =
  | {
      readonly type: 'open'
      readonly settings: Omit<NodeSettings, 'dateOffsetMs'>
      readonly dateMs: number
    }
  | { readonly type: 'advance'; readonly move: Move; readonly dateMs: number }
  | { readonly type: 'route'; readonly origin: string; readonly port: number }
  | { readonly type: 'close' }

export interface ThreadCall {
  readonly id: number
  readonly cluster: number
  readonly request: ThreadRequest
}

export type ThreadMessage =
  | { readonly type: 'done'; readonly id: number; readonly addresses: Addresses }
  | {
      readonly type: 'failed'
      readonly id: number
      readonly message: string
      readonly isBadInput: boolean
    }
  /** No cluster has been open for a while. */
  | { readonly type: 'idle' }
