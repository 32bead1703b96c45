// The replicated record of a long-running operation, such as a bulk cancel: its public state, its
// request and its progress. A runner processes the operation page by page, and after a failover
// another runner continues from this record.

import { Packr } from 'msgpackr'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'

export type OperationMessage = MessageOutputs['Operation']
/** The kinds that can be started. The schema has a few more, which no release has used. */
export type OperationKind = Exclude<
  OperationMessage['kind'],
  `OPERATION_KIND_${'UNSPECIFIED' | 'DELETE_NAMESPACE' | 'RESTORE'}`
>

/** Everything that the operation's steps need, also after a failover. */
export interface OperationRequest {
  readonly kind: OperationKind
  readonly namespace: string
  /** The parameters of this kind of operation, as encoded messages and plain values. */
  readonly details: Readonly<Record<string, unknown>>
  readonly dryRun: boolean
  /** If more items match, the operation fails without changing anything. 0 means no limit. */
  readonly maxAffected: number
  /** The maximum number of items per second, or 0 for no limit. */
  readonly maxPerSecond: number
}

export interface OperationRecord {
  readonly operation: OperationMessage
  readonly request: OperationRequest
  /** Counting comes first if `maxAffected` or a dry run needs it. */
  readonly phase: 'count' | 'change'
  /** Where the next step continues, or '' at the start. Its format depends on the operation. */
  readonly cursor: string
  /** The page after `cursor`, if it may have been written but is not counted yet. */
  readonly begun?: BegunPage | undefined
}

/** The records that a page is about to change, so that another runner can finish and count it. */
export interface BegunPage {
  readonly records: readonly (readonly [key: string, version: number])[]
  /** The number of the page's records that need no change. */
  readonly unchanged: number
  /** The id that the next page starts after, or null if the shard has no more. */
  readonly nextAfterId: string | null
  /** What the page has found out about the records that it does not change. */
  readonly notes?: OperationMessage['notes'] | undefined
  readonly failures?: OperationMessage['failures']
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
 * Returns whether a cancelled operation is ended by its runner, which knows the final counts.
 * Cluster-wide operations end at once instead: they count no user records, and one of their steps
 * can take long.
 */
export function isEndedByRunner({ namespace }: OperationRequest): boolean {
  return namespace !== ''
}

const ended = ['OPERATION_STATE_SUCCEEDED', 'OPERATION_STATE_FAILED', 'OPERATION_STATE_CANCELLED']

export function hasEnded({ state }: Pick<OperationMessage, 'state'>): boolean {
  return ended.includes(state)
}

/** Returns the ids of the unfinished operations on tasks and schedules. */
export function listUnfinishedBulkOperations(table: ResourceReader): string[] {
  return table
    .list('operation')
    .map(({ value }) => decodeOperation(value))
    .filter(({ operation, request }) => request.namespace !== '' && !hasEnded(operation))
    .map(({ operation }) => operation.operationId)
}
