// Maps each kind of long-running operation to its step function. The operation runner calls that
// function repeatedly until the operation is done.

import { createBackupStep, type BackupStepContext } from './cluster/backup-steps.ts'
import { type DrainContext, drainNodeStep } from './cluster/drain-step.ts'
import { moveReplicasStep, removeNodeStep } from './cluster/move-steps.ts'
import { rewindStep } from './cluster/rewind-step.ts'
import { scrubStep } from './cluster/scrub-step.ts'
import type { OperationSteps } from '#engine/api/operations/operation-page'
import { deleteQueueStep } from './queues/queue-steps.ts'
import type { ServiceContext } from '#engine/api/request/context'
import { bulkScheduleSteps } from './schedules/bulk-schedules.ts'
import { backfillStep } from './schedules/backfill-step.ts'
import { scheduleCacheOf } from '#engine/api/schedules/schedule-cache'
import { rerunStep } from './tasks/rerun-step.ts'
import { taskSteps } from './tasks/task-steps.ts'
import { uncancelStep } from './tasks/uncancel-step.ts'

export function operationSteps(
  context: ServiceContext & BackupStepContext & DrainContext,
): Required<OperationSteps> {
  const withTimes = { ...context, cache: scheduleCacheOf(context) }
  return {
    ...taskSteps(context),
    ...bulkScheduleSteps(withTimes),
    OPERATION_KIND_DELETE_QUEUE: deleteQueueStep(context),
    OPERATION_KIND_UNCANCEL_TASKS: uncancelStep(context),
    OPERATION_KIND_RERUN_TASKS: rerunStep(context),
    OPERATION_KIND_BACKUP: createBackupStep(context),
    OPERATION_KIND_SCRUB: scrubStep(context),
    OPERATION_KIND_REWIND_CLOCKS: rewindStep(context),
    OPERATION_KIND_DRAIN_NODE: drainNodeStep(context),
    OPERATION_KIND_MOVE_REPLICAS: moveReplicasStep(context),
    OPERATION_KIND_REMOVE_NODE: removeNodeStep(context),
    OPERATION_KIND_BACKFILL: backfillStep(withTimes),
  }
}
