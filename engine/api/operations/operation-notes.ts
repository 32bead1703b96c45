// Counts the resources that an operation leaves out or treats specially, so that it can say so.

import type { OperationMessage } from '#engine/catalog/operation-record'
import { idOf } from '#machine'

export type OperationNotes = OperationMessage['notes']

/** Clients show the text after the count, as in "3 left out, because …". */
const texts = {
  SETTLED: 'left out, because a rerun has done the work; to repeat it, give the id and --force',
  COPY_UNFINISHED: 'left out, because a rerun is still doing the work',
  COPY_PARTLY_DONE: "left out, because a copy's children may have done the work; check them",
  NEWER_COPY: 'left out, because only the newest copy of a task runs again',
  SUCCEEDED_LATE:
    'left out, because an attempt did succeed, although too late to count; to repeat the work, give the id and --force',
  DEPENDENCY_FAILED: 'left out, because a task that failed for others resumes when those run again',
  CALLBACK: 'left out, because a task that runs again sends its own callbacks',
  STARTER_COPIED: 'left out, because the copy of a parent starts its own children',
  PARTLY_DONE:
    'left out, because a copy would repeat a handler, steps or children that have succeeded',
  CALLER_MOVED_ON: 'left out, because the calling job has moved on and will not get the result',
  CALLER_RUNS_AGAIN: 'left out, because the calling job runs again and makes its own calls',
  COMPENSATED:
    'left out, because a job that took steps after a failure may have compensated; check each ' +
    'with "task steps", and redrive it with --new-key to start afresh, or with --force to go on',
  OUTCOME_FORGOTTEN:
    'left out, because an attempt with an unknown outcome may have done the work, and receivers ' +
    'drop a repeat for only ten days; --force includes these',
  CALL_CANCELLED:
    'left out, because a redrive would repeat a failed call that somebody has cancelled; cancel ' +
    'these too, or include them with --force',
  MAY_HAVE_COMPENSATED:
    'included because of force; they took steps after a failure, and may have compensated',
  DIFFERS:
    'left out, because the overrides would replace another target or payload than in the tasks ' +
    'that were compared at the start',
  FAILURE_STAYS: 'threw another error after catching a failed step, which is therefore not retried',
  SIGNALS_DROPPED: 'start afresh without the signals that they had got; send those again',
  REDRIVEN:
    'redriven in a group, chain or schedule, or at a step, instead of copied, under the same key',
  RUN_COPIED: "copied from a schedule's runs; copies ignore its overlap policy and its pause",
  MISSED: "missed, or from before the schedule's creation",
  MAY_HAVE_RUN: 'included because of force; there is no record, so this may repeat work',
  HAS_RUN: 'left out, because a run has taken place or is under way',
  IN_EARLIER_BACKFILL: 'left to an earlier backfill, which has not finished',
  RAN_ON_ANOTHER_DAY: 'left out, because the run was on another day, before a calendar changed',
  BEFORE_CALENDAR: "in a year before a calendar's first date, so they may fall on a holiday",
  STARTED_AGAIN: 'more would run, because the copy of a parent starts its children again',
  STILL_NEEDED: 'cannot be deleted, because a group or chain still needs them',
  HAS_CHILDREN: 'with children, which are cancelled too if unfinished, whatever the filter says',
  SNOOZED:
    'snoozed, sleeping or waiting, and not failed; the retrying kind BACKOFF leaves these out',
  REFUSED: 'cannot run again',
  NOT_SETTLED: 'kept, because no rerun has done the work',
  FAILED_COPY: 'deleted although a rerun has failed too; --settled (only_settled) keeps such work',
  DELAY_KEPT:
    'keep a delay or sleep that began under the wrong clocks, and may be late; see --move-delays',
} as const

export type NoteCode = keyof typeof texts

/** Somebody has to decide about each of these tasks, so their notes list the first ids. */
const listedCodes: ReadonlySet<NoteCode> = new Set([
  'SUCCEEDED_LATE',
  'SETTLED',
  'COMPENSATED',
  'OUTCOME_FORGOTTEN',
  'CALL_CANCELLED',
  'DIFFERS',
])
const listedIdsMax = 20

/** Adds `count` resources, of which `key` is one, to a page's notes. */
export function addNote(
  tally: { notes?: OperationNotes | undefined },
  code: NoteCode,
  key: string,
  count: number = 1,
): void {
  const exampleId = idOf(key)
  const taskIds = listedCodes.has(code) ? [exampleId] : []
  const note = { code, count: String(count), message: texts[code], exampleId, taskIds }
  if (count > 0) tally.notes = mergeNotes(tally.notes, [note])
}

export function mergeNotes(
  earlier: OperationNotes = [],
  later: OperationNotes = [],
): OperationNotes {
  const byCode = new Map(earlier.map((note) => [note.code, note]))
  for (const note of later) {
    const known = byCode.get(note.code)
    const count = String(Number(known?.count ?? 0) + Number(note.count))
    // The notes of a page that the last release has begun have no ids.
    const taskIds = [known, note].flatMap((one) => one?.taskIds ?? []).slice(0, listedIdsMax)
    byCode.set(note.code, { ...(known ?? note), count, taskIds })
  }
  return [...byCode.values()]
}

/** Counts what `max_affected` limits: the changed resources, and the tasks that they will start. */
export function countAffected({ totalCount, notes }: OperationMessage): number {
  const started = notes.find(({ code }) => code === ('STARTED_AGAIN' satisfies NoteCode))
  return Number(totalCount) + Number(started?.count ?? 0)
}
