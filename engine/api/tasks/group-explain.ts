// The part of ExplainTask about groups: which tasks one waits for, and which of them have failed.

import {
  type Barrier,
  barrierOf,
  hasFailedWaiting,
  idOf,
  isBlocked,
  isTolerable,
  liveStates,
  stageOf,
  stateAt,
  type TaskRecord,
  totalOf,
  type VisibleTaskState,
  waitDeadlineMs,
} from '#machine'
import type { CallContext, ShardContext } from '../request/context.ts'
import { readAwaited } from './awaited-tasks.ts'
import type { ReadTask } from './task-calls.ts'
import { type Explanation, finding } from './task-explain.ts'

/** Tasks that one sentence names. */
const namedMax = 5

export async function explainWait(
  context: ShardContext,
  { task, shard }: ReadTask,
  call: CallContext,
): Promise<Explanation[]> {
  const [stage, barrier] = [stageOf(task), barrierOf(task)]
  if (!stage || !barrier || !(isBlocked(task) || hasFailedWaiting(task))) return []
  const named = async (count: number, states: readonly VisibleTaskState[]): Promise<string> => {
    const query = { task, shard, stage, states, limit: namedMax, after: '' }
    const { tasks, clockMs } = await readAwaited(context, query, call)
    const names = tasks.map((one) => `${one.extra?.family?.link?.name} (${stateAt(one, clockMs)})`)
    const more = count > namedMax ? ` and ${count - names.length} more` : ''
    return `${count} of ${totalOf(barrier)}: ${names.join(', ')}${more}`
  }
  const findings: Explanation[] = []
  if (barrier.unfinished > 0) {
    const which = await named(barrier.unfinished, [...liveStates, 'READY'])
    const how = isBlocked(task) ? 'it waits for' : 'a redrive would wait for'
    const why = stage === 'started' ? 'its attempt has started children, and ' : ''
    findings.push(finding('AWAITS_TASKS', `${why}${how} ${which}`, 0))
  }
  const lost = barrier.failed + barrier.cancelled
  if (lost > 0) {
    const which = await named(lost, ['FAILED', 'CANCELLED', 'EXPIRED'])
    findings.push(
      finding('AWAITED_FAILED', `no success for ${which}; ${outlook(task, barrier)}`, 0),
    )
  }
  if (barrier.state === 'OPEN') {
    const message = `its group is not sealed, so more children may come; it has ${totalOf(barrier)}`
    findings.push(finding('NOT_SEALED', message, 0))
  }
  if (!isBlocked(task)) return findings
  const deadlineMs = waitDeadlineMs(task.definition, barrier)
  return [...findings, finding('WAIT_DEADLINE', 'it fails if it still waits then', deadlineMs)]
}

function outlook({ key }: TaskRecord, barrier: Barrier): string {
  if (isTolerable(barrier)) return 'it tolerates that'
  const force = `"schedctl task run ${idOf(key)}" lets it go on without them`
  const redrive = isTolerable({ ...barrier, failed: 0 }) ? 'redrive the failed ones, or ' : ''
  return `it tolerates ${barrier.toleratedFailures}: ${redrive}${force}`
}
