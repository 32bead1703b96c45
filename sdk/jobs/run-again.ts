// Implements `handle.runAgain()`. The server decides how a task runs again. Only for a cluster that
// cannot do so yet does the client make a copy itself.

import { answered, SchedulerError } from '../base/errors.ts'
import { pick } from '../base/wire-values.ts'
import type { SchedulerClient } from '../client.ts'
import type { Task } from '../generated/types.ts'

const oldServerCodes: readonly string[] = ['UNIMPLEMENTED', 'UPGRADE_NOT_FINALIZED']
/** The fields that a copy takes from its original, if the client has to make it. */
const copiedFields = [
  'namespace',
  'target',
  'payload',
  'contentType',
  'queue',
  'priority',
  'labels',
  'metadata',
  'retryPolicy',
  'attemptTimeout',
  'startDeadline',
  'deliveryGuarantee',
  'callbacks',
  'concurrencyKey',
  'orderingKey',
  'fairness',
] as const
/** Members are redriven faster than in an operator's rerun, because the caller waits for that. */
const membersPerSecond = 1_000

/** Runs a finished task again, and returns the id of the task that will have the new result. */
export async function runAgain(client: SchedulerClient, task: Task): Promise<string> {
  if (task.state !== 'FAILED') assertHasNotWaited(task)
  try {
    return (await client.rerunTask(task.taskId)).taskId
  } catch (error) {
    const { code } = error as SchedulerError
    if (oldServerCodes.includes(code)) return await copyInClient(client, task)
    const isDependent = code === 'TASK_NOT_REPEATABLE' && task.endReason === 'DEPENDENCY_FAILED'
    if (isDependent && (await rerunFailedMembers(client, task))) return task.taskId
    if (isDependent) assertHasNotWaited(task)
    throw error
  }
}

/** Redrives the failed descendants of a task, which then resumes. Returns whether it had any. */
async function rerunFailedMembers({ operations }: SchedulerClient, task: Task): Promise<boolean> {
  const filter = { parentId: task.taskId, includeDescendants: true, states: ['FAILED'] } as const
  const { operationId } = await operations.rerunTasks(filter, { perSecond: membersPerSecond })
  return (await operations.wait(operationId)).succeededCount > 0
}

async function copyInClient(client: SchedulerClient, task: Task): Promise<string> {
  assertHasNotWaited(task)
  const { namespace, taskId, nominalTime, started } = task
  const losses = [nominalTime && 'lacks its scheduled time', started && 'repeats all its children']
  for (const loss of losses.filter((one) => one !== undefined)) {
    const message = `the copy of the job ${taskId} ${loss}; upgrade the cluster to schedd 0.10.0`
    process.emitWarning(message, { type: 'SchedulerWarning', code: 'COPIED_BY_CLIENT' })
  }
  const stored = answered((await client.call('GetTask', { namespace, taskId })).task, 'GetTask')
  const created = await client.call('CreateTask', { task: pick(stored, ...copiedFields) })
  return answered(created.task, 'CreateTask').taskId
}

function assertHasNotWaited({ taskId, awaited }: Task): void {
  if (awaited === undefined) return
  const why = 'has waited for other jobs, whose results a new job would not get'
  const message = `the job ${taskId} ${why}: enqueue its group or chain again`
  throw new SchedulerError('FAILED_PRECONDITION', message, { tryAgain: 'no' })
}
