// Filters events, converts them to API messages, and encodes resume tokens and page tokens.

import type { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { EventsAnswer } from '#engine/leader/shard-calls'
import type { EventPosition, ShardEvent } from '#engine/shard/event-log'
import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { attemptToWire, taskToWire, visibleState } from '#engine/shard/task-output'
import { idOf, splitKey, type TaskRecord } from '#machine'
import type { MessageOutputs } from '#proto'

export type WireEvent = MessageOutputs['Event']

/** Maps each shard to the position in its event log at which reading continues. */
export type Positions = Map<number, EventPosition>

interface EventFilter {
  /** The namespace to match, or '-' for all namespaces. */
  readonly namespace: string
  readonly types: readonly string[]
  readonly filter: TaskFilter
  readonly includeTask?: boolean
  readonly taskId?: string
  readonly scheduleId?: string
  readonly time?: MessageOutputs['TimeRange'] | null
}

export interface CompiledEventFilter extends EventFilter {
  readonly matches: ReturnType<typeof createTaskMatcher> | undefined
  readonly fromMs: number
  readonly untilMs: number
}

export function compileEventFilter(request: EventFilter): CompiledEventFilter {
  return {
    ...request,
    matches: Object.keys(request.filter).length > 0 ? createTaskMatcher(request.filter) : undefined,
    fromMs: timestampMs(request.time?.from) ?? 0,
    untilMs: timestampMs(request.time?.until) ?? Number.POSITIVE_INFINITY,
  }
}

/** Converts an event to its API message. Returns undefined if it does not match the filter. */
export function eventToWireIfMatching(
  shard: number,
  event: ShardEvent,
  seen: {
    readonly task: TaskRecord | undefined
    readonly answer: EventsAnswer
    readonly wanted: CompiledEventFilter
  },
): WireEvent | undefined {
  const { task, answer, wanted } = seen
  const { namespace, id } = splitKey(event.key)
  const type = `EVENT_TYPE_${event.type}` as WireEvent['type']
  const isTask = event.state !== undefined
  const isSchedule = event.type.startsWith('SCHEDULE_')
  const scheduleId = isSchedule ? id : idOf(task?.origin?.scheduleKey ?? '')
  if (wanted.namespace !== '-' && wanted.namespace !== namespace) return undefined
  if (wanted.types.length > 0 && !wanted.types.includes(type)) return undefined
  if (wanted.taskId && !(isTask && id === wanted.taskId)) return undefined
  if (wanted.scheduleId && scheduleId !== wanted.scheduleId) return undefined
  if (event.atMs < wanted.fromMs || event.atMs >= wanted.untilMs) return undefined
  if (wanted.matches !== undefined) {
    // The task has been deleted, so the task filter cannot be evaluated. Omit the event.
    if (task === undefined) return undefined
    const state = visibleState(task, answer.clockMs)
    if (!wanted.matches(task, { state, nowMs: answer.clockMs })) return undefined
  }
  const attempt = task?.attempts.find(({ attempt: number }) => number === event.attempt)
  const view = { shard, clockMs: answer.clockMs, full: false }
  const wire = {
    eventId: `${shard}-${event.index}-${event.place}`,
    type,
    time: toTimestamp(event.atMs),
    namespace,
    taskId: isTask ? id : '',
    scheduleId,
    queueId: event.queue,
    shard: event.shard ?? shard,
    message: event.message ?? '',
    taskState: `TASK_STATE_${event.state ?? 'UNSPECIFIED'}`,
    attempt: task && attempt ? attemptToWire(task, attempt, true) : null,
    task: task && wanted.includeTask ? taskToWire(task, view) : null,
  }
  return wire as WireEvent
}

export function writeToken(positions: Positions): string {
  const fields = [...positions].map(([shard, { index, place }]) => [shard, index, place])
  return Buffer.from(JSON.stringify([1, ...fields])).toString('base64url')
}

export function readToken(v: Violations, field: string, text: string): Positions {
  const positions: Positions = new Map()
  if (text === '') return positions
  try {
    const [version, ...fields] = JSON.parse(Buffer.from(text, 'base64url').toString()) as unknown[]
    if (version !== 1) throw new Error('another version')
    for (const each of fields as number[][]) {
      const [shard = 0, index = -1, place = -1] = each
      const isPosition = [shard, index, place].every((n) => Number.isSafeInteger(n) && n >= 0)
      if (!isPosition) throw new Error('not a position')
      positions.set(shard, { index, place })
    }
  } catch {
    v.add(field, 'is not a token that this service gave out; start again without it')
  }
  return positions
}
