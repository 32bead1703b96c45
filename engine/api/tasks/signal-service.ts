// Implements SignalTask. It is one command, and the state machine decides what becomes of the
// signal. Warnings tell the sender why it is too late, or what else it needs to take effect.

import { defined } from '#base/assert'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { findStep, limits, type SignalTask, type TaskRecord } from '#machine'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import {
  buildCommandGuards,
  buildWriteRequest,
  commandBytes,
  deadlineOf,
  type Located,
  readShard,
} from '../request/shard-calls.ts'
import { toStepError } from '../request/step-refusals.ts'
import type { Warning } from '../request/warnings.ts'
import {
  warnOfLateSignal,
  warnOfNeededRedrive,
  warnOfReplacedSignals,
  warnOfWaitingChild,
} from './calls/signal-warnings.ts'
import { locateTask, requireAccepted, type TaskContext } from './calls/task-calls.ts'
import { familyPrefix } from './groups/child-id.ts'
import { checkStepName } from './step-service.ts'

/** The search for a waiting child only serves a warning, so it reads few of a large group. */
const childrenReadMax = 100
const deadChildrenMax = 20

export const signalMethods: Methods<'TaskService', TaskContext> = {
  async SignalTask(context, request, call) {
    const v = new Violations()
    const { requestHash } = buildCommandGuards(context, v, 'signal', request)
    const job = locateTask(context, v, request)
    const { namespace, shard, key } = job
    const { name, value } = request
    const result = Buffer.from(value)
    if (result.length > limits.stepResultBytesMax) throw toStepError('RESULTS_TOO_LARGE', key)
    checkStepName(v, name)
    checkValue(v, value)
    v.check()
    context.quotas.admitChanges(namespace)
    await context.quotas.admitPayload(namespace, result.length, call)
    const sender = { actor: call.actor ?? 'anonymous', requestHash }
    const command: SignalTask = { type: 'SignalTask', key, name, result, sender }
    const bytes = commandBytes + Buffer.byteLength(key + name + sender.actor) + result.length
    const write = buildWriteRequest([command], bytes)
    const { outcomes } = await context.router.call(shard, 'write', write, deadlineOf(context, call))
    const { signal, signalledTask, signalNote } = requireAccepted(outcomes[0], key)
    const warnings = warnOfReplacedSignals('task_id', signalledTask)
    if (signalNote === 'NEEDS_REDRIVE')
      warnings.push(...(await checkDeadLetter(context, job, name, call)))
    else if (signalNote === 'EARLY_FOR_PARENT')
      warnings.push(...(await checkChildren(context, job, name, call)))
    else if (signalNote !== undefined) warnings.push(warnOfLateSignal(signalNote))
    return {
      outcome: `SIGNAL_OUTCOME_${defined(signal, 'a signal has an outcome')}` as const,
      warnings,
    }
  },
}

/** Advises a redrive, unless the signal is for a child, which that redrive would not give it to. */
async function checkDeadLetter(
  context: TaskContext,
  job: Located,
  name: string,
  call: CallContext,
): Promise<Warning[]> {
  const read = readShard(context, job.shard, { tasks: [job.key] }, call)
  const [task] = await readForWarning(read)
  const mayBeForChild = task?.extra?.family !== undefined && findStep(task, name) === undefined
  const ofChildren = mayBeForChild ? await checkChildren(context, job, name, call) : []
  if (ofChildren.length > 0) return ofChildren
  const link = task?.extra?.family?.link
  return [warnOfNeededRedrive(job.key, link?.stage === 'called' ? link.parentKey : undefined)]
}

/**
 * Warns if the sender has named a chain, a group or a caller instead of the child that waits, or
 * that has failed after its wait timed out.
 */
async function checkChildren(
  context: TaskContext,
  { namespace, shard, id, key }: Located,
  name: string,
  call: CallContext,
): Promise<Warning[]> {
  const list = (more: TaskFilter, limit: number): Promise<readonly (TaskRecord | undefined)[]> => {
    const filter = { parentId: id, includesDescendants: true, idPrefix: familyPrefix(id), ...more }
    const page = { afterId: '', limit, scanMax: childrenReadMax, stale: false }
    const query = { kind: 'task', namespace, filter, ...page } as const
    return readForWarning(context.router.call(shard, 'list', query, deadlineOf(context, call)))
  }
  const [waiting] = await list({ awaitedSignal: name }, 1)
  if (waiting !== undefined) return [warnOfWaitingChild(key, waiting.key, 'waits for')]
  const dead = (await list({ states: ['FAILED'] }, deadChildrenMax)).find((child) => {
    const step = child && findStep(child, name)
    return step?.kind === 'SIGNAL' && step.sender === undefined
  })
  return dead ? [warnOfWaitingChild(key, dead.key, 'has failed without')] : []
}

async function readForWarning(
  read: Promise<{ readonly tasks: readonly (TaskRecord | undefined)[] }>,
): Promise<readonly (TaskRecord | undefined)[]> {
  try {
    return (await read).tasks
  } catch (error) {
    // The signal is stored, so its sender must not be told that the call has failed.
    if (error instanceof SchedulerError) return []
    throw error
  }
}

/** A value can never be replaced, so one that no handler could read must not be stored. */
function checkValue(v: Violations, value: string): void {
  try {
    if (JSON.parse(value) === null)
      v.add('value', 'must not be null, which a handler would take for a timeout; send true')
  } catch {
    // The parser's message would quote the value, which is protected like a payload.
    v.add('value', 'must be JSON, such as {"by":"ada"}, true, or a text in double quotes')
  }
}
