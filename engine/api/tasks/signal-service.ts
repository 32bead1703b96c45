// Implements SignalTask. It is one command and needs no read, since the state machine decides what
// becomes of the signal.

import { defined } from '#base/assert'
import { Violations } from '#engine/kernel/violations'
import { limits, type SignalTask } from '#machine'
import type { Methods } from '../request/methods.ts'
import {
  assertFeatureEnabled,
  buildCommandGuards,
  buildWriteRequest,
  commandBytes,
  deadlineOf,
} from '../request/shard-calls.ts'
import { toStepError } from '../request/step-refusals.ts'
import { warnOfReplacedSignals } from './calls/signal-warnings.ts'
import { locateTask, requireAccepted, type TaskContext } from './calls/task-calls.ts'
import { checkStepName } from './step-service.ts'

export const signalMethods: Methods<'TaskService', TaskContext> = {
  async SignalTask(context, request, call) {
    assertFeatureEnabled(context, 'signals', 'sending a signal')
    const v = new Violations()
    const { requestHash } = buildCommandGuards(context, v, 'signal', request)
    const { namespace, shard, key } = locateTask(context, v, request)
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
    const { signal, signalledTask } = requireAccepted(outcomes[0], key)
    return {
      outcome: `SIGNAL_OUTCOME_${defined(signal, 'a signal has an outcome')}` as const,
      warnings: warnOfReplacedSignals('task_id', signalledTask),
    }
  },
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
