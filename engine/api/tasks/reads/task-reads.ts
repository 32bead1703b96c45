// Implements the methods of TaskService that get, wait for, count and explain tasks, and that read
// their attempts and results.

import type { RaftGroupId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { countThatFits } from '#engine/shard/query/record-bytes'
import { attemptToWire, resultToWire, taskToWire, visibleState } from '#engine/shard/task-output'
import { countedStates, findDecidingAttempt, terminalStates, type VisibleTaskState } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import { checkPaging } from '#engine/api/request/paging'
import { isStale, type Located, onEveryShard, readShard } from '#engine/api/request/shard-calls'
import { responseMarginMs } from '#engine/api/request/status'
import { checkNamespace, checkSpan } from '#engine/api/request/validate'
import { parseTaskFilter } from './filter-input.ts'
import { describeSuperseder, RelatedTasks } from './related-tasks.ts'
import { findHazard } from './repair-hazards.ts'
import { explainLateSignals, listStepWarnings } from './step-repairs.ts'
import { resolveFilter } from './filter-resolution.ts'
import { explainWait, readCircumstances } from './group-explain.ts'
import {
  failedItem,
  foundToWire,
  locateBatch,
  locateTask,
  notFound,
  readTask,
  type ReadTask,
} from '../calls/task-calls.ts'
import { blockReason, explain, findPause, type WorkerInterests } from './task-explain.ts'

/** How long one read waits at the shard's leader. It is below the timeout of inter-node calls. */
const waitPerReadMs = 2_000

/** The maximum number of tasks, with their payloads, to read from a shard in one call. */
const readPerCallMax = 100

export interface TaskReadContext extends ServiceContext {
  /** The workers connected to any node. */
  readonly workers: () => Promise<readonly WorkerInterests[]>
}

interface ExplainContext extends TaskReadContext {
  /** Asks a schedule about a run that has no record. It gives undefined for any other id. */
  readonly explainUnstoredRun: (
    name: Located,
    call: CallContext,
  ) => Promise<Output<'ExplainTaskResponse'> | undefined>
}

export const taskReadMethods: Methods<'TaskService', ExplainContext> = {
  async GetTask(context, request, call) {
    const read = await readTask(context, request, call)
    return { task: withBlockReason(context, read, request.view !== 'VIEW_BASIC') }
  },

  async BatchGetTasks(context, request, call) {
    const { byShard } = locateBatch(context, new Violations(), request)
    const results: Output<'BatchTaskResult'>[] = []
    const full = request.view === 'VIEW_FULL'
    const read = async (shard: RaftGroupId, names: readonly (Located & { position: number })[]) => {
      try {
        const query = { tasks: names.map(({ key }) => key), stale: isStale(request) }
        const { tasks, clockMs } = await readShard(context, shard, query, call)
        for (const [at, { position, id, key }] of names.entries()) {
          const task = tasks[at] && taskToWire(tasks[at], { shard, clockMs, full })
          results[position] = task
            ? { taskId: id, error: null, task }
            : failedItem(id, notFound(key))
        }
      } catch (error) {
        for (const { position, id } of names) results[position] = failedItem(id, error)
      }
    }
    for (const [shard, names] of byShard) {
      for (let at = 0; at < names.length; at += readPerCallMax) {
        await read(shard, names.slice(at, at + readPerCallMax))
        // A thousand large tasks must never be in memory together.
        limitResponseSize(results)
      }
    }
    return { results }
  },

  /** Lists a task's attempts, newest first. */
  async ListAttempts(context, request, call) {
    const v = new Violations()
    const { pageSize, pageToken } = checkPaging(v, request)
    const before = pageToken === '' ? Number.POSITIVE_INFINITY : Number(pageToken)
    if (!(before > 0)) v.add('page_token', 'is not a token that this service gave out')
    v.check()
    const { task } = await readTask(context, request, call)
    const older = task.attempts.toReversed().filter(({ token }) => token < before)
    const count = countThatFits(older, pageSize, ({ response }) => response.length)
    const page = older.slice(0, count)
    const full = request.view === 'VIEW_FULL'
    const last = page.at(-1)
    return {
      attempts: page.map((attempt) => attemptToWire(task, attempt, full)),
      nextPageToken: older.length > page.length && last !== undefined ? `${last.token}` : '',
    }
  },

  async GetTaskResult(context, request, call) {
    const { task, key } = await readTask(context, request, call)
    const last = findDecidingAttempt(task)
    const { state } = task
    if (state === 'COMPLETED' && last !== undefined) return { result: resultToWire(last, true) }
    const error = last?.error ? `; its last attempt said: ${last.error}` : ''
    const isOver = terminalStates.some((terminal) => terminal === state)
    const message = `task ${key} is ${state}: no result${isOver ? error : ' yet'}`
    throw new SchedulerError('TASK_NOT_COMPLETED', message, { metadata: { task: key, state } })
  },

  /** Long-polls with a series of reads, each of which waits at the shard's leader for the state. */
  async WaitTask(context, request, call) {
    const v = new Violations()
    const { key } = locateTask(context, v, request)
    const range = { unset: apiLimits.waitMsDefault, min: 0, max: apiLimits.waitMsMax }
    const timeoutMs = checkSpan(v, { field: 'timeout', value: request.timeout }, range)
    const named = request.states.map((state) => state.replace('TASK_STATE_', ''))
    if (request.states.includes('TASK_STATE_UNSPECIFIED')) v.add('states', 'has an unset state')
    v.check()
    const states: readonly string[] = [...named, ...terminalStates]
    const { clock } = context
    const untilMs = clock.monotonicMs() + Math.min(timeoutMs, call.timeoutMs - responseMarginMs)
    for (;;) {
      const leftMs = untilMs - clock.monotonicMs()
      const maxMs = Math.max(0, Math.min(waitPerReadMs, leftMs))
      const read = await readTask(context, request, call, { wait: { key, states, maxMs } })
      const timedOut = !states.includes(visibleState(read.task, read.clockMs))
      if (timedOut && untilMs > clock.monotonicMs() && call.hasHungUp?.() !== true) continue
      return { task: withBlockReason(context, read, request.view !== 'VIEW_BASIC'), timedOut }
    }
  },

  async ExplainTask(context, request, call) {
    let read: ReadTask
    try {
      read = await readTask(context, request, call, { explains: true })
    } catch (error) {
      if (!(error instanceof SchedulerError) || error.code !== 'TASK_NOT_FOUND') throw error
      const name = locateTask(context, new Violations(), request)
      const answer = await context.explainUnstoredRun(name, call)
      if (answer === undefined) throw error
      return answer
    }
    const explanations = explain(read.task, await readCircumstances(context, read))
    explanations.push(...(await explainWait(context, read, call)))
    explanations.push(...(await explainRerun(context, read, call)))
    return { task: withBlockReason(context, read, false), explanations }
  },

  async CountTasks(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const given = parseTaskFilter({ v, field: 'filter' }, request.filter)
    v.check()
    const filter = await resolveFilter(context, namespace, given, call)
    const answers = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(
        shard,
        'count',
        { namespace, filter, stale: isStale(request) },
        deadlineMs,
      ),
    )
    const countOf = (state: VisibleTaskState): number =>
      answers.reduce((sum, answer) => sum + (answer.byState[state] ?? 0), 0)
    const states = [...countedStates, 'READY' as const].filter((state) => countOf(state) > 0).sort()
    const snoozed = answers.reduce((sum, answer) => sum + (answer.snoozed ?? 0), 0)
    const byState = states.map((state) => ({
      state: `TASK_STATE_${state}` as const,
      count: String(countOf(state)),
      ...(state === 'RETRYING' && snoozed > 0 && { snoozedCount: String(snoozed) }),
    }))
    const count = states.reduce((sum, state) => sum + countOf(state), 0)
    return { count: String(count), byState, lowerBound: answers.some((each) => each.lowerBound) }
  },
}

/** Says what the copies, the callers and the steps of a finished task mean for its repair. */
async function explainRerun(
  context: ServiceContext,
  read: ReadTask,
  call: CallContext,
): Promise<Output<'Explanation'>[]> {
  if (read.task.endedAtMs === 0) return []
  const related = await RelatedTasks.forCall(context, read, call).load([read.task])
  const superseder = related.findSuperseder(read.task)
  const ofSignals = explainLateSignals(read.task)
  const ofSteps = [...listStepWarnings(related, read.task), ...ofSignals].map((one) => ({
    ...one,
    time: null,
  }))
  // The other hazards have explanations of their own.
  const hazard = findHazard(related, read.task, context.clock.wallMs())
  if (hazard && ['OUTCOME_FORGOTTEN', 'CALLER_COMPENSATED', 'CALL_CANCELLED'].includes(hazard.code))
    ofSteps.unshift({ code: hazard.code, message: hazard.message, time: null })
  if (superseder === undefined) return ofSteps
  const message = `${describeSuperseder(superseder)}; bulk reruns and redrives leave this task out`
  return [{ code: 'SUPERSEDED', message, time: null }, ...ofSteps]
}

function withBlockReason(context: ServiceContext, read: ReadTask, full: boolean): Output<'Task'> {
  const { task, clockMs, hold } = read
  const presentMs = context.clock.wallMs()
  const reason = blockReason(task, { clockMs, presentMs, hold, pause: findPause(context, task) })
  const wire = foundToWire(read, full)
  return reason === undefined ? wire : { ...wire, blockedBy: [`BLOCK_REASON_${reason}`] }
}

/**
 * Replaces the tasks that do not fit in the response with errors that say to request them again.
 * Clients would reject an oversized response. `results` has holes for the tasks not read yet.
 */
function limitResponseSize(results: Output<'BatchTaskResult'>[]): void {
  const message = 'the answer is full: ask for this task again, with fewer others'
  let bytes = 0
  for (const [at, result] of results.entries()) {
    if (!result?.task) continue
    if (bytes >= apiLimits.pageBytesMax) {
      const metadata = { limit: 'pageBytesMax' }
      results[at] = failedItem(
        result.taskId,
        new SchedulerError('OVERLOADED', message, { metadata }),
      )
    }
    bytes += (result.task.payload?.length ?? 0) + (result.task.result?.data?.length ?? 0)
  }
}
