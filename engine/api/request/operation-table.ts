// Declares how the server treats each kind of long-running operation. A kind that is missing here
// does not compile. The words for each kind are in proto/operation-words.ts.

import type { OperationKind } from '#engine/catalog/operation-record'
import { apiLimits } from '#proto'
import type { MethodPath } from './method-table.ts'

interface OperationProperties {
  /** A method that starts the operation. Cancelling the operation needs that method's role. */
  readonly startedBy: MethodPath
  /** The rate of a request that names none. It protects targets, which may just have failed. */
  readonly perSecondDefault: number
  /**
   * An operation that `adds` tasks waits while a disk is full. One that `relieves` the cluster may
   * be meant to end a peak, so it does not rest between its pages as the others do then.
   */
  readonly load: 'adds' | 'relieves' | 'neutral'
  /**
   * What a restore does with an unfinished operation, which the old cluster may have continued
   * (RESTORED-1). Choose `cancel` if it restarts tasks: at-most-once tasks may have run already,
   * and only a person may decide to repeat them. With `resumeInDoubt`, its step gets `lostMs` in
   * the details, and must take care of such tasks itself.
   */
  readonly atRestore: 'resume' | 'resumeInDoubt' | 'cancel' | 'drop'
}

const unlimited = 0

export const operationTable = {
  OPERATION_KIND_CANCEL_TASKS: {
    startedBy: 'OperationService/BulkCancelTasks',
    perSecondDefault: unlimited,
    load: 'relieves',
    atRestore: 'resume',
  },
  OPERATION_KIND_DELETE_TASKS: {
    startedBy: 'OperationService/BulkDeleteTasks',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_RUN_TASKS: {
    startedBy: 'OperationService/BulkRunTasks',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_UPDATE_TASK_LABELS: {
    startedBy: 'OperationService/BulkUpdateTaskLabels',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_UPDATE_TASK_POLICY: {
    startedBy: 'OperationService/BulkUpdateTaskPolicy',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_RERUN_TASKS: {
    startedBy: 'OperationService/BulkRerunTasks',
    perSecondDefault: apiLimits.redrivePerSecondDefault,
    load: 'adds',
    atRestore: 'cancel',
  },
  OPERATION_KIND_UNCANCEL_TASKS: {
    startedBy: 'OperationService/UncancelTasks',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'cancel',
  },
  OPERATION_KIND_PAUSE_SCHEDULES: {
    startedBy: 'OperationService/BulkPauseSchedules',
    perSecondDefault: unlimited,
    load: 'relieves',
    atRestore: 'resume',
  },
  OPERATION_KIND_RESUME_SCHEDULES: {
    startedBy: 'OperationService/BulkResumeSchedules',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_DELETE_SCHEDULES: {
    startedBy: 'OperationService/BulkDeleteSchedules',
    perSecondDefault: unlimited,
    load: 'relieves',
    atRestore: 'resume',
  },
  OPERATION_KIND_BACKFILL: {
    startedBy: 'ScheduleService/BackfillSchedule',
    perSecondDefault: apiLimits.backfillPerSecondDefault,
    load: 'adds',
    atRestore: 'resumeInDoubt',
  },
  OPERATION_KIND_REDRIVE: {
    startedBy: 'QueueService/RedriveDeadLetters',
    perSecondDefault: apiLimits.redrivePerSecondDefault,
    load: 'neutral',
    atRestore: 'cancel',
  },
  OPERATION_KIND_PURGE_DEAD_LETTERS: {
    startedBy: 'QueueService/PurgeDeadLetters',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_PURGE_QUEUE: {
    startedBy: 'QueueService/PurgeQueue',
    perSecondDefault: unlimited,
    load: 'relieves',
    atRestore: 'resume',
  },
  OPERATION_KIND_DELETE_QUEUE: {
    startedBy: 'QueueService/DeleteQueue',
    perSecondDefault: unlimited,
    load: 'relieves',
    atRestore: 'resume',
  },
  OPERATION_KIND_BACKUP: {
    startedBy: 'ClusterService/CreateBackup',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'drop',
  },
  OPERATION_KIND_DRAIN_NODE: {
    startedBy: 'ClusterService/DrainNode',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_MOVE_REPLICAS: {
    startedBy: 'ClusterService/MoveReplica',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_SCRUB: {
    startedBy: 'ClusterService/ScrubShard',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
  OPERATION_KIND_REWIND_CLOCKS: {
    startedBy: 'ClusterService/RewindClocks',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'cancel',
  },
  OPERATION_KIND_REMOVE_NODE: {
    startedBy: 'ClusterService/RemoveNode',
    perSecondDefault: unlimited,
    load: 'neutral',
    atRestore: 'resume',
  },
} as const satisfies Record<OperationKind, OperationProperties>
