// Warns that a change of a job's policy does not reach the schedules that the application has
// created at run time, such as one for each customer. The server cannot update them, because it
// does not know which of their fields were meant to differ from the job's.

import type { JobMessage } from '#engine/catalog/job-record'
import { addNamespaceOption } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { type MessageOutputs, toJson, wholeMessage } from '#proto'
import type { CallContext, ServiceContext } from '../request/context.ts'
import type { Handler } from '../request/methods.ts'
import { hashDeclared } from './config-kinds.ts'
import { describeJobChange } from './declared-jobs.ts'

type Change = MessageOutputs['ResourceChange']

export interface StaleScheduleContext extends ServiceContext {
  /** The handler of CountSchedules. */
  readonly countSchedules: Handler
}

/** A changed default touches every job. Each costs a call to all shards, so we check only some. */
const jobsCheckedMax = 20

/** Call this before the changed jobs are stored. */
export async function warnOfStaleSchedules(
  context: StaleScheduleContext,
  changed: readonly JobMessage[],
  call: CallContext,
): Promise<Change[]> {
  const pairs = changed.flatMap((job) => {
    const named = context.view.jobsNamed(job.namespace, job.jobId)
    const before = named.find(({ application }) => application === job.application)
    return before === undefined || hashPolicy(before) === hashPolicy(job) ? [] : [{ job, before }]
  })
  const warned = pairs.slice(0, jobsCheckedMax).map(async ({ job, before }): Promise<Change[]> => {
    const declared = new Set([job.scheduleId, before.scheduleId].filter(Boolean)).size
    const count = (await countSchedules(context, job, call)) - declared
    if (count <= 0) return []
    const list = addNamespaceOption(
      `schedctl schedule list --filter target=${job.jobId}`,
      job.namespace,
    )
    const warning =
      `has new options, but the schedules that were created for it at run time (${count}) keep ` +
      `their old ones until they are created again; "${list}" lists them`
    return [{ ...describeJobChange(job, 'CHANGE_ACTION_NONE'), warnings: [warning] }]
  })
  return (await Promise.all(warned)).flat()
}

function hashPolicy({ declaration }: JobMessage): string {
  return hashDeclared(toJson('JobDeclaration', { ...declaration, inputSchema: '' }))
}

/** Returns 0 if the schedules cannot be counted, since a warning must not fail a deploy. */
async function countSchedules(
  context: StaleScheduleContext,
  { namespace, jobId }: JobMessage,
  call: CallContext,
): Promise<number> {
  const filter = wholeMessage('ScheduleFilter', { target: jobId })
  const request = wholeMessage('CountSchedulesRequest', { namespace, filter })
  try {
    const answer = await context.countSchedules(request as never, call)
    return Number((answer as MessageOutputs['CountSchedulesResponse']).count)
  } catch (error) {
    if (error instanceof SchedulerError) return 0
    throw error
  }
}
