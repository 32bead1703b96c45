// Records what the clients of a simulation observed: every write with its outcome, and every read.
// The record of one task or queue is called its story. The checkers in checkers/ examine it.
//
// Only one client changes a task, one write at a time. After a write with an unknown outcome it
// leaves the task alone, because that write may still take effect.

import type { ScheduleStory } from './schedule-story.ts'

export type WriteOutcome = 'pending' | 'done' | 'refused' | 'unknown'

export interface Definition {
  /** What the receiver will see in the body. */
  readonly body: string
  /** No attempt may start before this time. */
  readonly dueMs: number
  /** Set by a "run now" request. The task's time is then that of the request, or is unchanged. */
  readonly isNow?: boolean
}

export type WriteType =
  | 'create'
  | 'update'
  | 'reschedule'
  | 'run'
  | 'cancel'
  | 'delete'
  /** Restarts a dead letter. */
  | 'redrive'
  /** Another creation with the same dedupe key replaces the task's definition. */
  | 'replace'
  | 'relabel'
  /** Cancels a queue's waiting tasks, but not its running ones. */
  | 'purge'

export interface TaskWrite {
  readonly type: WriteType
  /** The task's definition after the write, or undefined if it is unchanged. */
  readonly definition: Definition | undefined
  readonly invokedMs: number
  /** The highest version that any response had shown when the write was sent. */
  readonly seenBefore: number
  /** True for a bulk operation, which reports no running attempt and may not affect this task. */
  readonly isBulk?: boolean
  /** True time of the answer. */
  answeredMs: number
  outcome: WriteOutcome
  /** The error code, if the write was refused. */
  code: string
  /** The running attempt that the response reported, or 0 for none. */
  inFlightAttempt: number
}

/** What a linearizable reading showed. */
export interface TaskReading {
  readonly invokedMs: number
  readonly answeredMs: number
  /** The payload, or undefined if the task was not found. */
  readonly body: string | undefined
  readonly isOver: boolean
}

export interface TaskStory {
  /** If the server generates the id, the key is empty until the client learns it. */
  key: string
  taskId: string
  readonly owner: number
  readonly queue: string
  readonly concurrencyKey: string
  /** The value of the label by which bulk operations select tasks. */
  readonly group: string
  readonly atMostOnce: boolean
  readonly hasCallbacks: boolean
  readonly dedupeKey: string
  readonly writes: TaskWrite[]
  readonly readings: TaskReading[]
  /** The highest version that any answer has shown. */
  versionSeen: number
  stateSeen: string
  /** What each version showed. */
  readonly versions: Map<number, string>
  /** The first observation of each final state, keyed by the task's redrive count. */
  readonly ends: Map<number, SeenEnd>
}

/** The pauses of a queue or of one of its concurrency keys. */
export interface HoldStory {
  readonly name: string
  /** The periods of true time in which none of its tasks may start. */
  readonly spans: { readonly fromMs: number; untilMs: number }[]
  /** True after a pause request with an unknown outcome. */
  mayBeHeld?: boolean
}

/** One bulk operation. */
export interface OperationStory {
  readonly kind: string
  readonly invokedMs: number
  endedMs: number
  outcome: WriteOutcome
}

export class History {
  readonly tasks = new Map<string, TaskStory>()
  /** Unanswered creations with a server-generated id, keyed by payload. */
  readonly unnamed = new Map<string, TaskStory>()
  readonly schedules = new Map<string, ScheduleStory>()
  readonly queues = new Map<string, HoldStory>()
  readonly keys = new Map<string, HoldStory>()
  readonly operations: OperationStory[] = []
  calls = 0
  unknownCalls = 0
  refusals = new Map<string, number>()
  /** Writes that were acknowledged, by kind. */
  readonly done = new Map<string, number>()
  /** Counts the situations that checkers have examined, for the coverage test. */
  readonly looked = new Map<string, number>()

  wasDone(kind: string): void {
    count(this.done, kind)
  }

  wasRefused(code: string): void {
    count(this.refusals, code)
  }

  /** Counts a situation that a checker has examined. */
  saw(what: string): void {
    count(this.looked, what)
  }

  /** Tasks whose creation was acknowledged. */
  acknowledged(): TaskStory[] {
    return [...this.tasks.values()].filter((story) => story.writes[0]?.outcome === 'done')
  }

  /** Finds a task's story by key. If no response has revealed the key yet, finds it by payload. */
  storyOf(key: string, body: string): TaskStory | undefined {
    const known = this.tasks.get(key)
    if (known !== undefined) return known
    const story = this.unnamed.get(body)
    if (story === undefined) return undefined
    this.unnamed.delete(body)
    story.key = key
    story.taskId = key.slice(key.indexOf('/') + 1)
    this.tasks.set(key, story)
    return story
  }
}

function count(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}

/**
 * Returns true if all writes have a known outcome, so that the client may change the task again.
 */
export function isKnown(story: TaskStory): boolean {
  return story.writes.every(({ outcome }) => outcome === 'done' || outcome === 'refused')
}

export function wasAsked(story: TaskStory, types: readonly WriteType[]): boolean {
  return story.writes.some(({ type, outcome }) => types.includes(type) && outcome !== 'refused')
}

export function wasDone(story: TaskStory, types: readonly WriteType[]): boolean {
  return story.writes.some(
    ({ type, outcome, isBulk }) => types.includes(type) && outcome === 'done' && isBulk !== true,
  )
}

/** Returns the task's definition, assuming that every write that was not refused took effect. */
export function definitionNow(story: TaskStory): Definition {
  const defined = story.writes.filter(
    ({ definition, outcome }) => definition !== undefined && outcome !== 'refused',
  )
  return defined.at(-1)?.definition ?? { body: '', dueMs: 0 }
}

/** Returns the definitions that an attempt which was sent at `sentMs` may carry. */
export function definitionsAt(story: TaskStory, sentMs: number, attempt: number): Definition[] {
  const allowed: Definition[] = []
  for (const write of story.writes) {
    const { definition, outcome, isBulk } = write
    if (definition === undefined || outcome === 'refused' || write.invokedMs > sentMs) continue
    // After an acknowledged write, only the attempt that it reported may use an older definition.
    const replaces = outcome === 'done' && isBulk !== true && write.answeredMs <= sentMs
    if (replaces && attempt > write.inFlightAttempt) allowed.length = 0
    allowed.push(definition)
  }
  return allowed
}

export interface SeenEnd {
  readonly text: string
  readonly version: number
  /** A dead letter that was cancelled has two ends (DEAD-2). This is the one that was seen later. */
  other?: SeenEnd
}
