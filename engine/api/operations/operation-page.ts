// An operation does its work in units called pages. These types are the contract between the runner
// in engine/operations, the step function of each kind, and the API's readers that steps call.

import type { TransferProgress } from '#base/transfer-progress'
import type {
  BegunPage,
  OperationKind,
  OperationMessage,
  OperationRequest,
} from '#engine/catalog/operation-record'
import type { OperationNotes } from './operation-notes.ts'
import type { RaftGroupId } from '#base/brand'

export interface PageResult {
  /** The position at which the next page starts, or undefined if this was the last page. */
  readonly cursor: string | undefined
  /** The number of resources that were changed, or that would be changed if this is a dry run. */
  readonly succeeded: number
  readonly unchanged: number
  readonly failures: OperationMessage['failures']
  readonly notes?: OperationNotes | undefined
  /** The number of tasks whose payloads were searched. */
  readonly scanned?: number
  /** A new description of the operation, which may say what it is waiting for. */
  readonly detail?: string
  /** The bytes that a backup or a move has copied. They are shown until the next page. */
  readonly transfer?: TransferProgress | undefined
  /** True if the page stopped at its cursor because there is no room for more now. */
  readonly waitsForRoom?: boolean
  /** Replaces the request's details, so that later pages know what this one has found. */
  readonly details?: OperationRequest['details']
}

export interface PageOptions {
  /** The id that the page's cancels and deletes carry, so that they can be undone. */
  readonly operationId?: string
  /** If true, the step only counts the resources that it would change. */
  readonly onlyCounts: boolean
  /** The maximum number of resources to change. */
  readonly limit: number
  readonly timeoutMs: number
  /** The number of resources that the earlier pages have changed. */
  readonly succeededCount?: number
  /** True if the previous page has found no room. */
  readonly hasWaited?: boolean
  /**
   * The saved page of an interrupted attempt, which the step must finish and count (OPERATION-4).
   */
  readonly begun?: BegunPage | undefined
  /** Saves the page's keys before the step changes them. Rejects if the step must not proceed. */
  readonly begin?: (page: BegunPage) => Promise<void>
}

/** Processes one page of an operation. Rejects when the page has to be tried again. */
export type OperationStep = (
  request: OperationRequest,
  cursor: string,
  options: PageOptions,
) => Promise<PageResult>

export type OperationSteps = Readonly<Partial<Record<OperationKind, OperationStep>>>

/** The parameters and outcome counts of one page of records in one shard. */
export interface BulkPage extends PageOptions {
  readonly request: OperationRequest
  readonly shard: RaftGroupId
  readonly afterId: string
  readonly deadlineMs: number
  readonly tally: { -readonly [Name in keyof Omit<PageResult, 'cursor'>]: PageResult[Name] }
}

export interface Listed<R> {
  /** The selected records, in the order in which to change them. */
  readonly records: readonly R[]
  /** The number of further records that matched the filter but need no change. */
  readonly skipped?: number
  /** The id after which the next page starts, or undefined if the shard has no more records. */
  readonly nextAfterId: string | undefined
}
