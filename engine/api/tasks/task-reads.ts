// Reading tasks: one, several, their attempts and results; waiting, counting, explaining.
// Owns: these methods of TaskService.  Does not: list by filter (task-list.ts).

import type { GroupId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { countThatFits } from '#engine/shard/query/record-bytes'
import { attemptToWire, resultToWire, visibleState } from '#engine/shard/task-output'
import { apiLimits, type MessageOutputs, statusObject } from '#proto'
import { checkPaging } from '../request/paging.ts'
import { answerMs, type CallContext, richStatusOf } from '../request/status.ts'
import { checkNamespace, checkSpan } from '../request/validate.ts'
import { filterOf } from './filter-input.ts'
import { checkBatch } from './task-actions.ts'
import {
  notFound,
  type ReadTask,
  type ServiceContext,
  TaskCalls,
  type TaskName,
} from './task-calls.ts'
import { blockReason, explain } from './task-explain.ts'

/** One look of a wait at the shard's leader; shorter than a call between nodes may take. */
const waitLookMs = 2_000

interface GetRequest extends TaskName {
  readonly view?: string
  readonly consistency?: string
}

/** Tasks with payloads that one call between nodes brings. */
const readPerCallMax = 100

interface BatchResult {
  readonly taskId: string
  readonly task: {
    readonly payload?: Uint8Array
    readonly result?: { data?: Uint8Array } | null
  } | null
}

const terminal = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED']

export class TaskReads {
  private readonly calls: TaskCalls

  constructor(context: ServiceContext) {
    this.calls = new TaskCalls(context)
  }

  async get(request: GetRequest, call: CallContext): Promise<object> {
    const read = await this.calls.readTask(request, call)
    return { task: this.told(read, request.view !== 'VIEW_BASIC') }
  }

  async batchGet(
    request: MessageOutputs['BatchGetTasksRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    checkBatch(v, request.taskIds)
    v.check()
    const results: object[] = []
    const shards = new Map<GroupId, number[]>()
    for (const [position, id] of request.taskIds.entries()) {
      const shard = this.calls.shardOf(namespace, id)
      const group = shards.get(shard)
      if (group === undefined) shards.set(shard, [position])
      else group.push(position)
    }
    const { taskIds, view, consistency } = request
    const read = async (shard: GroupId, positions: readonly number[]): Promise<void> => {
      const idOf = (position: number): string => taskIds[position] ?? ''
      const stale = consistency === 'READ_CONSISTENCY_STALE'
      const tasks = positions.map((position) => `${namespace}/${idOf(position)}`)
      try {
        const answer = await this.calls.read(shard, { tasks, stale }, call)
        for (const [at, position] of positions.entries()) {
          const record = answer.tasks[at]
          const key = tasks[at] ?? ''
          results[position] =
            record === undefined
              ? notRead(idOf(position), notFound(key))
              : {
                  taskId: idOf(position),
                  error: null,
                  task: this.calls.toWire(record, shard, { answer, full: view === 'VIEW_FULL' }),
                }
        }
      } catch (error) {
        for (const position of positions) results[position] = notRead(idOf(position), error)
      }
    }
    for (const [shard, positions] of shards) {
      for (let at = 0; at < positions.length; at += readPerCallMax) {
        await read(shard, positions.slice(at, at + readPerCallMax))
      }
    }
    return { results: withinMessage(results as BatchResult[]) }
  }

  /** The newest first. */
  async listAttempts(
    request: MessageOutputs['ListAttemptsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const { pageSize, pageToken } = checkPaging(v, request)
    const before = pageToken === '' ? Number.POSITIVE_INFINITY : Number(pageToken)
    if (!(before > 0)) v.add('page_token', 'is not a token that this service gave out')
    v.check()
    const { task } = await this.calls.readTask(request, call)
    const older = task.attempts.toReversed().filter(({ token }) => token < before)
    const page = older.slice(
      0,
      countThatFits(older, pageSize, ({ response }) => response.length),
    )
    const full = request.view === 'VIEW_FULL'
    const last = page.at(-1)
    return {
      attempts: page.map((attempt) => attemptToWire(task, attempt, full)),
      nextPageToken: older.length > page.length && last !== undefined ? `${last.token}` : '',
    }
  }

  async result(request: GetRequest, call: CallContext): Promise<object> {
    const { task, key } = await this.calls.readTask(request, call)
    const last = task.attempts.at(-1)
    if (task.state !== 'COMPLETED' || last === undefined) {
      throw new SchedulerError(
        'TASK_NOT_COMPLETED',
        `task ${key} is ${task.state}: no result yet`,
        {
          metadata: { task: key, state: task.state },
        },
      )
    }
    return { result: resultToWire(last, true) }
  }

  /** A long poll: looks at whoever leads the shard, each parked until something changes. */
  async wait(request: MessageOutputs['WaitTaskRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const place = this.calls.place(v, request)
    const timeoutMs = checkSpan(
      v,
      { field: 'timeout', value: request.timeout },
      { unset: apiLimits.waitMsDefault, min: 0, max: apiLimits.waitMsMax },
    )
    const named = request.states.map((state) => state.replace('TASK_STATE_', ''))
    if (request.states.includes('TASK_STATE_UNSPECIFIED')) v.add('states', 'has an unset state')
    v.check()
    const states = named.length > 0 ? named : terminal
    const { clock } = this.calls.context
    const untilMs = clock.monotonicMs() + Math.min(timeoutMs, call.timeoutMs - answerMs)
    for (;;) {
      const leftMs = untilMs - clock.monotonicMs()
      const maxMs = Math.max(0, Math.min(waitLookMs, leftMs))
      const read = { tasks: [place.key], wait: { key: place.key, states, maxMs } }
      const answer = await this.calls.read(place.shard, read, call)
      const task = answer.tasks[0]
      if (task === undefined) throw notFound(place.key)
      const isThere = states.includes(visibleState(task, answer.clockMs))
      if (!isThere && untilMs > clock.monotonicMs()) continue
      const full = request.view !== 'VIEW_BASIC'
      return { task: this.told({ ...place, task, answer }, full), timedOut: !isThere }
    }
  }

  async explain(request: GetRequest, call: CallContext): Promise<object> {
    const read = await this.calls.readTask({ ...request, explains: true }, call)
    const explanations = explain(read.task, this.momentOf(read))
    return { task: this.told(read, false), explanations }
  }

  async count(request: MessageOutputs['CountTasksRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const filter = filterOf({ v, field: 'filter' }, request.filter)
    v.check()
    const stale = request.consistency === 'READ_CONSISTENCY_STALE'
    const { context } = this.calls
    const deadlineMs = this.calls.deadlineMs(call)
    const shards = Array.from({ length: context.shardCount() }, (_, i) => (i + 1) as GroupId)
    const answers = await Promise.all(
      shards.map((shard) => context.router.count(shard, { namespace, filter, stale }, deadlineMs)),
    )
    const sums = new Map<string, number>()
    for (const { byState } of answers) {
      for (const [state, count] of Object.entries(byState)) {
        sums.set(state, (sums.get(state) ?? 0) + count)
      }
    }
    const byState = [...sums]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([state, count]) => ({ state: `TASK_STATE_${state}`, count: String(count) }))
    const count = [...sums.values()].reduce((sum, each) => sum + each, 0)
    return { count: String(count), byState, lowerBound: answers.some((each) => each.lowerBound) }
  }

  private momentOf({ task, namespace, answer }: ReadTask): Parameters<typeof explain>[1] {
    const { queue, extra } = task.definition
    const pause = this.calls.context.defaults.pauseOf({ namespace, queue }, extra?.concurrencyKey)
    return { clockMs: answer.clockMs, pause, hold: answer.holds?.[0] }
  }

  private told(read: ReadTask, full: boolean): object {
    const { task, shard, answer } = read
    const reason = blockReason(task, this.momentOf(read))
    const told = this.calls.toWire(task, shard, { answer, full })
    return reason === undefined ? told : { ...told, blockedBy: [`BLOCK_REASON_${reason}`] }
  }
}

function notRead(taskId: string, error: unknown): object {
  return { taskId, error: statusObject(richStatusOf(error)), task: null }
}

/** What one message can not hold is named, to be asked for again: clients refuse longer ones. */
function withinMessage(results: readonly BatchResult[]): object[] {
  let bytes = 0
  return results.map((result) => {
    if (bytes >= apiLimits.pageBytesMax) {
      const message = 'the answer is full: ask for this task again, with fewer others'
      const metadata = { limit: 'pageBytesMax' }
      return notRead(result.taskId, new SchedulerError('OVERLOADED', message, { metadata }))
    }
    bytes += (result.task?.payload?.length ?? 0) + (result.task?.result?.data?.length ?? 0)
    return result
  })
}
