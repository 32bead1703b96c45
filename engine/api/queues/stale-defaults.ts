// Warns that a queue's new defaults do not reach its existing tasks and schedules, which copied
// the old ones when they were created.

import { isDeepStrictEqual } from 'node:util'
import { SchedulerError } from '#engine/kernel/errors'
import { type MessageOutputs, snakeCase } from '#proto'
import type { CallContext, ServiceContext } from '../request/context.ts'
import type { Warning } from '../request/warnings.ts'
import { findSchedulesUsingQueue } from './queue-deletion.ts'
import { liveCount, readQueueNumbers } from './queue-stats-reader.ts'

type Queue = MessageOutputs['Queue']

const copiedFields = ['attemptTimeout', 'retryPolicy', 'startDeadline'] as const
/** The update has been committed, so its response waits no longer than this for the shards. */
const countWaitMs = 1_000

export async function warnOfStaleDefaults(
  context: ServiceContext,
  before: Queue,
  after: Queue,
  call: CallContext,
): Promise<Warning[]> {
  const changed = copiedFields.filter((name) => !isDeepStrictEqual(before[name], after[name]))
  if (changed.length === 0 || !(await mayBeInUse(context, after, call))) return []
  return changed.map((name) => {
    const commands =
      name === 'startDeadline'
        ? '"schedctl task update"'
        : `"schedctl task policy --queue ${after.queueId}", the options of "dlq redrive"`
    const message =
      'applies only to new tasks. Existing tasks, dead letters and schedules keep their value; ' +
      `change it with ${commands} or "schedule update"`
    return { code: 'EXISTING_TASKS_UNCHANGED', field: `queue.${snakeCase(name)}`, message }
  })
}

async function mayBeInUse(
  context: ServiceContext,
  queue: Queue,
  call: CallContext,
): Promise<boolean> {
  const name = { namespace: queue.namespace, id: queue.queueId }
  const brief = { timeoutMs: Math.min(call.timeoutMs / 4, countWaitMs) }
  try {
    const numbers = await readQueueNumbers(context, name, brief)
    if (liveCount(numbers) + numbers.byState.FAILED > 0) return true
    return (await findSchedulesUsingQueue(context, name, brief)).length > 0
  } catch (error) {
    if (error instanceof SchedulerError) return true
    throw error
  }
}
