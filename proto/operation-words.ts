// Declares how `schedctl` and the dashboard speak of each kind of long-running operation.

import type { MessageOutputs } from './gen/types.ts'

interface OperationWords {
  /** The verb in the progress line of `schedctl`, as in "3 of 5 changed". */
  readonly done: string
  /**
   * The dashboard's verb for an operation that only queues tasks. It does not call such an
   * operation "succeeded", because the tasks themselves may still fail.
   */
  readonly queued: string | null
  /** What `schedctl op undo` takes back, or null if the operation cannot be undone. */
  readonly undoes: 'cancel' | 'delete' | null
}

const wordsByKind = {
  OPERATION_KIND_UNSPECIFIED: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_CANCEL_TASKS: { done: 'changed', queued: null, undoes: 'cancel' },
  OPERATION_KIND_DELETE_TASKS: { done: 'changed', queued: null, undoes: 'delete' },
  OPERATION_KIND_RUN_TASKS: { done: 'changed', queued: 'made due', undoes: null },
  OPERATION_KIND_UPDATE_TASK_LABELS: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_UPDATE_TASK_POLICY: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_RERUN_TASKS: { done: 'copied', queued: 'copied', undoes: null },
  OPERATION_KIND_UNCANCEL_TASKS: { done: 'changed', queued: 'queued again', undoes: null },
  OPERATION_KIND_PAUSE_SCHEDULES: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_RESUME_SCHEDULES: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_DELETE_SCHEDULES: { done: 'changed', queued: null, undoes: 'delete' },
  OPERATION_KIND_BACKFILL: { done: 'changed', queued: 'queued', undoes: null },
  OPERATION_KIND_REDRIVE: { done: 'changed', queued: 'queued again', undoes: null },
  OPERATION_KIND_PURGE_DEAD_LETTERS: { done: 'changed', queued: null, undoes: 'delete' },
  OPERATION_KIND_PURGE_QUEUE: { done: 'changed', queued: null, undoes: 'cancel' },
  OPERATION_KIND_DELETE_QUEUE: { done: 'changed', queued: null, undoes: 'cancel' },
  OPERATION_KIND_BACKUP: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_DRAIN_NODE: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_MOVE_REPLICAS: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_SCRUB: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_REWIND_CLOCKS: { done: 'corrected', queued: null, undoes: null },
  OPERATION_KIND_REMOVE_NODE: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_DELETE_NAMESPACE: { done: 'changed', queued: null, undoes: null },
  OPERATION_KIND_RESTORE: { done: 'changed', queued: null, undoes: null },
} as const satisfies Record<MessageOutputs['Operation']['kind'], OperationWords>

/** A newer server may report a kind that this build does not know, which gets neutral words. */
export function findOperationWords(kind: string): OperationWords {
  const known: Readonly<Record<string, OperationWords>> = wordsByKind
  return known[kind] ?? wordsByKind.OPERATION_KIND_UNSPECIFIED
}
