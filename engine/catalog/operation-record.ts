// The catalog record of a long-running operation: its public state, its request and its progress.

import { Packr } from 'msgpackr'
import { apiCodec, type MessageOutputs } from '#proto'

export type OperationMessage = MessageOutputs['Operation']
export type OperationKind = OperationMessage['kind']

/** Everything that the operation's steps need, also after a failover. */
export interface OperationRequest {
  readonly kind: OperationKind
  readonly namespace: string
  /** Specific to the kind: encoded messages and plain values. */
  readonly details: Readonly<Record<string, unknown>>
  readonly dryRun: boolean
  /** If more items match, the operation fails without changing anything. 0: no limit. */
  readonly maxAffected: number
  /** 0: no rate limit. */
  readonly maxPerSecond: number
}

export interface OperationRecord {
  readonly operation: OperationMessage
  readonly request: OperationRequest
  /** Counting comes first if `maxAffected` or a dry run needs it. */
  readonly phase: 'count' | 'change'
  /** Where the next step continues; '' at the start. Only the step interprets it. */
  readonly cursor: string
  /** The page after `cursor`, if it may have been written but is not counted yet. */
  readonly begun?: BegunPage | undefined
}

/** What a page is about to change: enough for another runner to finish and count it. */
export interface BegunPage {
  readonly records: readonly (readonly [key: string, version: number])[]
  /** Records of the page that need no change. */
  readonly unchanged: number
  /** The id that the next page starts after; null: the shard has no more. */
  readonly nextAfterId: string | null
}

type StoredFields = [1, Uint8Array, OperationRequest, OperationRecord['phase'], string, BegunPage?]

const packr = new Packr({ useRecords: false })
const codec = apiCodec('Operation')

export function encodeOperation(record: OperationRecord): Uint8Array {
  const { operation, request, phase, cursor, begun } = record
  const fields: StoredFields = [1, codec.encode(operation), request, phase, cursor]
  return packr.pack(begun === undefined ? fields : [...fields, begun])
}

export function decodeOperation(value: Uint8Array): OperationRecord {
  const [, operation, request, phase, cursor, begun] = packr.unpack(value) as StoredFields
  return { operation: codec.decode(operation), request, phase, cursor, ...(begun && { begun }) }
}

/**
 * Whether a cancellation leaves the end to the runner, which knows the counts. Operations of the
 * cluster count no user's records, and a page of theirs can take long.
 */
export function isEndedByRunner({ namespace }: OperationRequest): boolean {
  return namespace !== ''
}

const ended = ['OPERATION_STATE_SUCCEEDED', 'OPERATION_STATE_FAILED', 'OPERATION_STATE_CANCELLED']

export function hasEnded({ state }: Pick<OperationMessage, 'state'>): boolean {
  return ended.includes(state)
}
