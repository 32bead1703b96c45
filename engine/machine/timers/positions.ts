// Positions in the due index, which orders timers by due time and then by their record's number.
//   WHEEL-9. Every timer of an old backlog belongs to a schedule, or to a waiting task. Applying an
//       entry does not depend on such timers, unless it grants a task with an ordering key
//       (ORDER-9).

export interface DuePosition {
  readonly dueMs: number
  readonly number: number
}

/** A part of the due index whose timers of one kind did not fit into memory. */
export interface UnreadSpan {
  from: DuePosition
  untilMs: number
}

/** The beginning of the due index, which a starting replica may load in the background. */
export interface OldBacklog {
  readonly untilMs: number
  /** Each `namespace/queue` that has tasks there. */
  readonly queues: readonly string[]
  /** The timers of these milliseconds are no part of it, and a start loads them first. */
  readonly earlyMs: readonly number[]
  /**
   * This is set if `queues` have tasks with ordering keys there. None of their first attempts is
   * due more than this after its scheduled time, by which it is ordered. Jitter causes such a lag.
   */
  readonly orderLagMs?: number | undefined
}

export function comparePositions(a: DuePosition, b: DuePosition): number {
  return a.dueMs - b.dueMs || a.number - b.number
}

export function positionAfter({ dueMs, number }: DuePosition): DuePosition {
  return { dueMs, number: number + 1 }
}

/** Removes everything before `until` from a sorted list of spans. */
export function trimSpans(spans: UnreadSpan[], until: DuePosition): void {
  while (spans[0] !== undefined && spans[0].untilMs <= until.dueMs) spans.shift()
  if (spans[0] !== undefined && comparePositions(spans[0].from, until) < 0) spans[0].from = until
}
