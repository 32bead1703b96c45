// Implements `handle.runAgain()`. The server decides how a task runs again.

import { answered, SchedulerError } from '../base/errors.ts'
import type { SchedulerClient } from '../client.ts'
import type { Task } from '../generated/types.ts'

/** Runs a finished task again, and returns the id of the task that will have the new result. */
export async function runAgain(
  client: SchedulerClient,
  task: Task,
  force: boolean,
): Promise<string> {
  if (task.state !== 'FAILED') assertHasNotWaited(task)
  try {
    return await rerun(client, task, force)
  } catch (error) {
    const { code } = error as SchedulerError
    if (code !== 'TASK_NOT_REPEATABLE' || task.endReason !== 'DEPENDENCY_FAILED') throw error
    await rerunUnsuccessfulMembers(client, task, force)
    return task.taskId
  }
}

async function rerun(
  client: SchedulerClient,
  { namespace, taskId }: Task,
  force: boolean,
): Promise<string> {
  const { task } = await client.call('RerunTask', { namespace, taskId, asNewTask: true, force })
  return answered(task, 'RerunTask').taskId
}

/**
 * Runs the descendants again because of which a task has failed. It does so one by one, since a
 * bulk operation may have to wait behind others for hours.
 */
async function rerunUnsuccessfulMembers(
  client: SchedulerClient,
  parent: Task,
  force: boolean,
): Promise<void> {
  const states = ['FAILED', 'CANCELLED', 'EXPIRED'] as const
  const members: Task[] = []
  for await (const member of client.tasks({
    parentId: parent.taskId,
    includeDescendants: true,
    states,
  })) {
    if (member.endReason !== 'DEPENDENCY_FAILED') members.push(member)
  }
  const failed = members.filter(({ state }) => state === 'FAILED')
  if (failed.length === 0) assertHasNotWaited(parent)
  // A member ended after those that it waited for, and would run without them if it went first.
  failed.sort((a, b) => Number(a.endTime) - Number(b.endTime))
  const undone: Task[] = []
  for (const member of failed) if (await isUndone(client, member)) undone.push(member)
  // All are checked first, so that a refusal changes nothing.
  for (const { taskId } of force ? [] : undone) {
    const { hazard } = await client.getDeadLetter(taskId)
    if (hazard) throw new SchedulerError('REPAIR_REFUSED', hazard.message, { tryAgain: 'no' })
  }
  for (const { taskId } of undone) await client.retryTask(taskId, { force })
  if ((await client.getTask(parent.taskId)).redriveCount > parent.redriveCount) return
  // Programs rely on a job's handler getting all of its children done when it runs again. A group
  // has never promised that, and its member may have been cancelled because a customer has left.
  for (const member of parent.awaited === undefined ? members : []) {
    const isPlain = member.state !== 'FAILED' && !member.awaited && !member.started
    // Somebody has given up on a child that was cancelled after it had failed, as a dead letter is.
    const isGivenUp = member.state === 'CANCELLED' && member.lastError !== undefined && !force
    if (isPlain && !isGivenUp && (await isUndone(client, member)))
      await rerun(client, member, force)
  }
  const why =
    'members that were cancelled or have expired can run only as copies, outside its group'
  const message = `the job ${parent.taskId} stays FAILED, because ${why}`
  process.emitWarning(message, { type: 'SchedulerWarning', code: 'GROUP_STAYS_FAILED' })
}

async function isUndone(client: SchedulerClient, { namespace, taskId }: Task): Promise<boolean> {
  const { explanations } = await client.call('ExplainTask', { namespace, taskId })
  return !explanations.some(({ code }) => code === 'SUPERSEDED' || code === 'LATE_SUCCESS')
}

function assertHasNotWaited({ taskId, awaited }: Task): void {
  if (awaited === undefined) return
  const why = 'has waited for other jobs, whose results a new job would not get'
  const message = `the job ${taskId} ${why}: enqueue its group or chain again`
  throw new SchedulerError('FAILED_PRECONDITION', message, { tryAgain: 'no' })
}
