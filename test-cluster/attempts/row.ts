// The form of the table's rows, and what several of them have in common.

import type { QueueSettings } from '#sdk'
import type { Kind, WorkerNeeds } from './path.ts'
import type { Fields, Trial } from './trial.ts'

export interface Row {
  /** As in docs/reference/attempts.md, from which the expectations come. */
  readonly name: string
  /** Why the row has no meaning on a kind of path. */
  readonly without?: Readonly<Partial<Record<Kind, string>>>
  readonly task?: Fields
  /** Null: the queue does not exist. */
  readonly queue?: QueueSettings | null
  readonly worker?: Partial<WorkerNeeds>
  readonly run: (trial: Trial) => Promise<void>
}

/** The shortest that a node grants. */
export const shortLeaseMs = 5_000

export const done = { type: 'return', text: 'done' } as const
export const failure = { type: 'throw', text: 'not now' } as const

export const once = { deliveryGuarantee: 'AT_MOST_ONCE' } as const

export const onlyWorkers = {
  webhook: 'there is no worker',
  broker: 'there is no worker',
} as const

export const withoutRequests = {
  broker: 'a broker only takes or refuses a message',
  exec: 'a command has only its exit code',
} as const
