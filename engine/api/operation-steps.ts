// What each kind of operation does, for whoever runs them.
// Owns: the table.  Does not: do anything itself.

import { calendarsOf } from '#engine/scheduler/schedules/schedule-times'
import { type BackupContext, backupStep } from './backup/backup-steps.ts'
import { type DrainContext, drainNodeStep } from './cluster/drain-step.ts'
import { type MoveContext, moveSteps } from './cluster/move-steps.ts'
import { type ScrubContext, scrubStep } from './cluster/scrub-step.ts'
import type { OperationSteps } from './operations/operation-runner.ts'
import { statsReader } from './queues/queue-stats-reader.ts'
import { deleteQueueStep } from './queues/queue-steps.ts'
import type { ResourceContext } from './request/resource-calls.ts'
import { bulkScheduleSteps } from './schedules/bulk-schedules.ts'
import { backfillStep } from './schedules/schedule-backfill.ts'
import { taskSteps, type TaskStepsContext } from './tasks/task-steps.ts'

export function operationSteps(
  context: TaskStepsContext &
    ResourceContext &
    DrainContext &
    MoveContext &
    BackupContext &
    ScrubContext,
): OperationSteps {
  const calendars = calendarsOf(() => context.view)
  return {
    ...taskSteps(context),
    ...bulkScheduleSteps({ ...context, calendars }),
    OPERATION_KIND_DELETE_QUEUE: deleteQueueStep({ ...context, stats: statsReader(context) }),
    OPERATION_KIND_BACKUP: backupStep(context),
    OPERATION_KIND_SCRUB: scrubStep(context),
    OPERATION_KIND_DRAIN_NODE: drainNodeStep(context),
    ...moveSteps(context),
    OPERATION_KIND_BACKFILL: backfillStep({ ...context, calendars }),
  }
}
