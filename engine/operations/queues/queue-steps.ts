// The long-running operation that force-deletes a queue. It cancels the queue's tasks first,
// because only a queue without unfinished tasks may be removed (RESOURCE-4).

import { pause } from '#base/clock'
import { buildQueueRemoval } from '#engine/catalog/queue-record'
import { SchedulerError } from '#engine/kernel/errors'
import type { OperationStep } from '#engine/api/operations/operation-page'
import type { ServiceContext } from '#engine/api/request/context'
import { progress } from '#engine/api/service/admin-operation'
import { tryChange } from '#engine/api/service/leader-job'
import { cancelStep } from '../tasks/task-steps.ts'
import { liveCount, readQueueNumbers } from '#engine/api/queues/queue-stats-reader'

/**
 * The cursor value of the last phase, which checks for newly arrived tasks and removes the queue.
 */
const removalCursor = 'remove'
/** The delay before another cancellation pass, if unfinished tasks remain. */
const nextPassDelayMs = 200

export function deleteQueueStep(context: ServiceContext): OperationStep {
  const cancel = cancelStep(context)
  return async (request, cursor, options) => {
    if (cursor !== removalCursor) {
      const page = await cancel(request, cursor, options)
      return { ...page, cursor: page.cursor ?? removalCursor }
    }
    const { namespace } = request
    const queue = String(request.details['queue'])
    const { timeoutMs } = options
    // A task that was validated before the queue became DRAINING may commit only now.
    const live = liveCount(await readQueueNumbers(context, { namespace, id: queue }, { timeoutMs }))
    if (live > 0) {
      await pause(context.clock, nextPassDelayMs)
      return progress('')
    }
    await context.store.refresh(timeoutMs)
    const changes = buildQueueRemoval(context, namespace, queue)
    if (changes.length === 0) return progress(undefined)
    const outcome = await tryChange(context, changes, timeoutMs)
    // A concurrent change caused a conflict. This error makes the operation runner retry the step.
    if (!outcome.ok) throw new SchedulerError('PROPOSAL_DROPPED', `it was ${outcome.code}`)
    return progress(removalCursor)
  }
}
