// The part of ExplainTask that covers groups: which tasks a task waits for, and which of them have
// failed. A task's "barrier" holds the counts and the policy of that wait.

import { defined } from '#base/assert'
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
  sumTally,
  type VisibleTaskState,
  waitDeadlineMs,
} from '#machine'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import { readShard } from '#engine/api/request/shard-calls'
import { type AwaitedPage, readAwaited } from '../groups/awaited-tasks.ts'
import type { ReadTask } from '../calls/task-calls.ts'
import {
  buildExplanation,
  type Explanation,
  explainCurrentState,
  findPause,
  type TaskCircumstances,
  type WorkerInterests,
} from './task-explain.ts'

type ExplainContext = ServiceContext & { workers: () => Promise<readonly WorkerInterests[]> }

/** The maximum number of tasks that one sentence lists. */
const namedMax = 5

/** The maximum number of dependencies to follow, since a chain of siblings can be long. */
const hopsMax = 8

/**
 * Explains what a task waits for. If an awaited task is itself waiting, the first such task is
 * explained next, and so on down to the root cause.
 */
export async function explainWait(
  context: ExplainContext,
  { task: first, shard }: ReadTask,
  call: CallContext,
): Promise<Explanation[]> {
  const findings = explainStartedChildren(first)
  const undone = first.endedAtMs === 0 ? first.extra?.cancelMark?.operation : undefined
  if (undone !== undefined) {
    const remedy = `if that was stopped, "schedctl op undo ${undone}" finishes it`
    findings.push(
      buildExplanation(
        'AWAITED_HELD',
        `an undo is bringing back its group; ${remedy}`,
        first.updatedAtMs,
      ),
    )
  }
  let task = isAtBarrier(first) ? first : undefined
  for (let hop = 0; task !== undefined && hop < hopsMax; hop += 1) {
    const stage = defined(stageOf(task), 'it is at a barrier')
    const query = { task, shard, stage, limit: namedMax, after: '' }
    const open = await readAwaited(context, { ...query, states: [...liveStates, 'READY'] }, call)
    const lost = await readAwaited(context, { ...query, states: unsuccessful }, call)
    const subject = hop === 0 ? '' : `${nameOf(task)} (${idOf(task.key)}): `
    for (const one of explainBarrier(task, open, lost)) {
      findings.push({ ...one, message: subject + one.message })
    }
    findings.push(...(await explainHeldTasks(context, { ...open, shard }, call)))
    task = [...lost.tasks, ...open.tasks].find(isAtBarrier)
  }
  return findings
}

export async function readCircumstances(
  context: ExplainContext,
  {
    task,
    clockMs,
    hold,
    lacksMemory,
    awaitsHandshake,
  }: Pick<ReadTask, 'task' | 'clockMs' | 'hold' | 'lacksMemory' | 'awaitsHandshake'>,
): Promise<TaskCircumstances> {
  const workers = hold?.reason === 'NO_WORKER' ? await context.workers() : []
  return {
    clockMs,
    presentMs: context.clock.wallMs(),
    hold,
    lacksMemory,
    awaitsHandshake,
    workers,
    pause: findPause(context, task),
  }
}

/**
 * Explains why awaited tasks that are due do not start, for example because their queue is paused.
 * The members of a group tend to be alike, so each reason is given once.
 */
async function explainHeldTasks(
  context: ExplainContext,
  open: AwaitedPage & Pick<ReadTask, 'shard'>,
  call: CallContext,
): Promise<Explanation[]> {
  const due = open.tasks.filter((one) => stateAt(one, open.clockMs) === 'READY')
  if (due.length === 0) return []
  const read = { tasks: due.map(({ key }) => key), explains: true }
  const answer = await readShard(context, open.shard, read, call)
  const { tasks, clockMs, holds, lackMemory, awaitHandshakes } = answer
  const findings = new Map<string, Explanation>()
  for (const [at, task] of tasks.entries()) {
    if (task === undefined || stateAt(task, clockMs) !== 'READY') continue
    const moment = await readCircumstances(context, {
      task,
      clockMs,
      hold: holds?.[at],
      lacksMemory: lackMemory?.[at],
      awaitsHandshake: awaitHandshakes?.[at],
    })
    const [finding] = explainCurrentState(task, moment)
    const reason = `${finding?.code} ${task.definition.queue}`
    if (finding === undefined || findings.has(reason)) continue
    const message = `${nameOf(task)} (${idOf(task.key)}): ${finding.message}`
    findings.set(reason, { ...finding, code: 'AWAITED_HELD', message })
  }
  return [...findings.values()]
}

const unsuccessful: readonly VisibleTaskState[] = ['FAILED', 'CANCELLED', 'EXPIRED']
const isAtBarrier = (task: TaskRecord): boolean =>
  (isBlocked(task) && stageOf(task) !== undefined) || hasFailedWaiting(task)

/** Clients name a member by its position, such as `#2`, if the user does not. Its job says more. */
function nameOf({ extra, definition }: TaskRecord): string {
  const name = extra?.family?.link?.name ?? ''
  const job = definition.extra?.handler
  return job && name.startsWith('#') ? `${job} ${name}` : name
}

/**
 * Reports the unfinished children of an attempt that has not succeeded. The task starts to wait for
 * its children only after a success.
 */
function explainStartedChildren({ extra }: TaskRecord): Explanation[] {
  const started = extra?.family?.started
  if (started?.state !== 'OPEN' || started.unfinished === 0) return []
  const count = `${started.unfinished} of ${sumTally(started)}`
  return [
    buildExplanation('STARTED_TASKS', `it has started children, and ${count} are unfinished`, 0),
  ]
}

function explainBarrier(task: TaskRecord, open: AwaitedPage, lost: AwaitedPage): Explanation[] {
  const barrier = defined(barrierOf(task), 'it is at a barrier')
  const formatTaskList = (count: number, { tasks, clockMs }: AwaitedPage): string => {
    const names = tasks.map((one) => `${nameOf(one)} (${stateAt(one, clockMs)})`)
    const more = count > namedMax ? ` and ${count - names.length} more` : ''
    return `${count} of ${sumTally(barrier)}: ${names.join(', ')}${more}`
  }
  const findings: Explanation[] = []
  if (barrier.unfinished > 0) {
    const how = isBlocked(task) ? 'it waits for' : 'a redrive would wait for'
    const why = stageOf(task) === 'started' ? 'its attempt has started children, and ' : ''
    findings.push(
      buildExplanation(
        'AWAITS_TASKS',
        `${why}${how} ${formatTaskList(barrier.unfinished, open)}`,
        0,
      ),
    )
  }
  const lostCount = barrier.failed + barrier.cancelled
  if (lostCount > 0) {
    // Give no advice if an awaited task failed only because of its own dependencies. Forcing this
    // task to run would skip that one, which gets its own advice next.
    const advice = lost.tasks.some(isAtBarrier) ? '' : `; ${adviseOnFailures(task, barrier)}`
    findings.push(
      buildExplanation(
        'AWAITED_FAILED',
        `no success for ${formatTaskList(lostCount, lost)}${advice}`,
        0,
      ),
    )
  }
  if (barrier.state === 'OPEN') {
    const count = sumTally(barrier)
    const message = `its group is not sealed, so more children may come; it has ${count}`
    findings.push(buildExplanation('NOT_SEALED', message, 0))
  }
  if (!isBlocked(task)) return findings
  const deadlineMs = waitDeadlineMs(task.definition, barrier)
  return [
    ...findings,
    buildExplanation('WAIT_DEADLINE', 'it fails if it still waits then', deadlineMs),
  ]
}

function adviseOnFailures({ key }: TaskRecord, barrier: Barrier): string {
  if (isTolerable(barrier)) return 'it tolerates that'
  const force = `"schedctl task run ${idOf(key)}" lets it continue without them`
  const redrive = isTolerable({ ...barrier, failed: 0 }) ? 'redrive the failed ones, or ' : ''
  return `it tolerates ${barrier.toleratedFailures}: ${redrive}${force}`
}
