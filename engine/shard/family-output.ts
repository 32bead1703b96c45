// Converts a task's link to its parent, and its counts of awaited tasks, to messages of the public
// API.

import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  idOf,
  isBlocked,
  type Stage,
  stageOf,
  type TaskRecord,
  sumTally,
  waitDeadlineMs,
} from '#machine'

export function parentToWire({ extra }: TaskRecord): Output<'ParentLink'> | null {
  const link = extra?.family?.link
  if (link === undefined) return null
  const { parentKey, name, after, stage } = link
  return { taskId: idOf(parentKey), name, after, startedByParent: stage !== 'before' }
}

export function progressToWire(task: TaskRecord, stage: Stage): Output<'GroupProgress'> | null {
  const barrier = task.extra?.family?.[stage]
  if (barrier === undefined) return null
  const waits = isBlocked(task) && stageOf(task) === stage
  return {
    totalCount: sumTally(barrier),
    unfinishedCount: barrier.unfinished,
    completedCount: barrier.completed,
    failedCount: barrier.failed,
    cancelledCount: barrier.cancelled,
    sealed: barrier.state !== 'OPEN',
    toleratedFailures: barrier.toleratedFailures,
    deadlineTime: waits ? toTimestamp(waitDeadlineMs(task.definition, barrier)) : null,
  }
}
