// Implements SignalTask. It is one command, and the state machine decides what becomes of the
// signal. Warnings tell the sender why it is too late, or what else it needs to take effect.

import { defined } from '#base/assert'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { limits, type SignalTask } from '#machine'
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
      warnings.push(warnOfNeededRedrive(key, await findCallerKey(context, job, call)))
    else if (signalNote === 'EARLY_FOR_PARENT')
      warnings.push(...(await checkChildren(context, job, name, call)))
    else if (signalNote !== undefined) warnings.push(warnOfLateSignal(signalNote))
    return {
      outcome: `SIGNAL_OUTCOME_${defined(signal, 'a signal has an outcome')}` as const,
      warnings,
    }
  },
}

async function findCallerKey(
  context: TaskContext,
  { shard, key }: Located,
  call: CallContext,
): Promise<string | undefined> {
  try {
    const { tasks } = await readShard(context, shard, { tasks: [key] }, call)
    const link = tasks[0]?.extra?.family?.link
    return link?.stage === 'called' ? link.parentKey : undefined
  } catch (error) {
    // The signal is stored, so its sender must not be told that the call has failed.
    if (error instanceof SchedulerError) return undefined
    throw error
  }
}

/** Warns if the sender has named a chain, a group or a caller instead of the child that waits. */
async function checkChildren(
  context: TaskContext,
  { namespace, shard, id, key }: Located,
  awaitedSignal: string,
  call: CallContext,
): Promise<Warning[]> {
  const filter = {
    parentId: id,
    includesDescendants: true,
    idPrefix: familyPrefix(id),
    awaitedSignal,
  }
  const page = { afterId: '', limit: 1, scanMax: childrenReadMax, stale: false }
  const list = { kind: 'task', namespace, filter, ...page } as const
  try {
    const { tasks } = await context.router.call(shard, 'list', list, deadlineOf(context, call))
    return tasks.map((child) => warnOfWaitingChild(key, child.key))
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
