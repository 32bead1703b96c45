// Defines a row, which is one test case of the attempt tests (table.ts), and values that rows
// share.

import type { QueueSettings } from '#sdk'
import type { Kind, WorkerNeeds } from './path.ts'
import type { Fields, Trial } from './trial.ts'

export interface Row {
  /** The row's name in docs/reference/attempts.md, which specifies the expected behaviour. */
  readonly name: string
  /** The kinds of delivery path to which the row does not apply, each with the reason. */
  readonly without?: Readonly<Partial<Record<Kind, string>>>
  readonly task?: Fields
  /** The settings of the row's queue. If null, the queue is not created. */
  readonly queue?: QueueSettings | null
  readonly worker?: Partial<WorkerNeeds>
  readonly run: (trial: Trial) => Promise<void>
}

/** The shortest lease that a node grants. */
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
