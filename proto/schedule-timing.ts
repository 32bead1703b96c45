// What a new timing does to a schedule's old one. A spec is the union of four lists, its kinds of
// timing, so a cron expression that is simply added would run beside the old interval. The server
// applies these rules to updates without a mask. schedctl and the SDK apply them to build their
// masks, and `_inputs.py` repeats them for Python.
//   TIMING-1. An update that gives a timing clears the kinds that it does not name, or is refused.
//       Single times that have all passed are no kind: they stay, so that a backfill finds them.

import type { MessageInputs } from './gen/types.ts'

const timingKinds = ['cron', 'intervals', 'rrules', 'times'] as const
export type TimingKind = (typeof timingKinds)[number]

type Spec = Pick<MessageInputs['ScheduleSpec'], TimingKind> | null | undefined

export interface TimingUpdate {
  readonly spec: Spec
  /** The paths that the caller has set or cleared, such as `spec.cron`. */
  readonly paths: readonly string[]
}

export interface TimingConflict {
  /** Why the caller's intent is unclear, as a sentence without a full stop. */
  readonly reason: string
  /** The stored kinds that the caller has to give again or to clear. */
  readonly unnamed: readonly TimingKind[]
}

const listKinds = (spec: Spec): TimingKind[] => timingKinds.filter((kind) => spec?.[kind]?.length)

const listUnnamedKinds = ({ spec, paths }: TimingUpdate): TimingKind[] =>
  listKinds(spec).length === 0 ? [] : timingKinds.filter((kind) => !paths.includes(`spec.${kind}`))

/** Returns whether the update gives a timing and leaves out a kind, which may be a stored one. */
export const mayReplaceTiming = (update: TimingUpdate): boolean =>
  listUnnamedKinds(update).length > 0

export interface TimingPlan {
  /**
   * The paths that the update's mask needs in addition. They include kinds that are empty already,
   * so an update that is repeated with its request id sends the same request.
   */
  readonly cleared: readonly string[]
  /** This is set if clearing those paths could remove times that the caller wants to keep. */
  readonly conflict: TimingConflict | undefined
}

/**
 * Returns the present as a client should pass it to {@link planTimingChange}. Its own clock may
 * differ from the cluster's, as in a test with virtual time, so the schedule's next time is the
 * better bound: no single time before it will run, unless a calendar has moved one.
 */
export function estimatePresent(
  stored: MessageInputs['Schedule'] | undefined,
  clockMs: number,
): number {
  const [next] = stored?.spec?.calendars?.length ? [] : (stored?.nextTimes ?? [])
  return next === undefined ? clockMs : Number(next.seconds) * 1000
}

export function planTimingChange(stored: Spec, update: TimingUpdate, nowMs: number): TimingPlan {
  const times = stored?.times ?? []
  const havePassed = times.length > 0 && times.every((one) => Number(one.seconds) * 1000 < nowMs)
  const isLive = (kind: TimingKind): boolean => kind !== 'times' || !havePassed
  return {
    cleared: listUnnamedKinds(update)
      .filter(isLive)
      .map((kind) => `spec.${kind}`),
    conflict: findConflict(listKinds(stored).filter(isLive), update),
  }
}

function findConflict(
  kinds: readonly TimingKind[],
  update: TimingUpdate,
): TimingConflict | undefined {
  const unnamed = listUnnamedKinds(update).filter((kind) => kinds.includes(kind))
  if (unnamed.length === 0) return undefined
  if (kinds.length > 1) {
    return { reason: `the schedule has several kinds of timing (${kinds.join(', ')})`, unnamed }
  }
  // Whoever gives a recurring schedule a single time may want an extra run. Replacing the timing
  // would end the schedule after that run.
  if (listKinds(update.spec).join() !== 'times') return undefined
  return { reason: 'single times could be extra runs, or replace the recurring ones', unnamed }
}
