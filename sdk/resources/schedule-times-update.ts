// Checks an update of a schedule's times against the stored ones, where it could otherwise remove
// times or excluded days that its caller has not mentioned.

import {
  estimatePresent,
  mayReplaceTiming,
  planTimingChange,
  type Schedule,
  type ScheduleSpec,
  type TimingUpdate,
} from '../../proto/index.ts'
import { wallMs } from '../base/clock.ts'
import { invalidArgument } from '../base/errors.ts'

interface TimesUpdate extends TimingUpdate {
  readonly spec: ScheduleSpec | null | undefined
  /** Whether the caller gave `excludeDates` itself, and not only dates in `excludeTimes`. */
  readonly namesDates: boolean
}

/** Returns the mask to send (TIMING-1). It reads the stored schedule only if that can matter. */
export async function completeTimesMask(
  update: TimesUpdate,
  read: () => Promise<Schedule | undefined>,
): Promise<string[]> {
  const mayMissDates = update.paths.includes('spec.exclude_times') && !update.namesDates
  if (!mayMissDates && !mayReplaceTiming(update)) return [...update.paths]
  const stored = await read()
  if (mayMissDates)
    assertKeepsDates(stored?.spec?.excludeDates ?? [], update.spec?.excludeDates ?? [])
  const nowMs = estimatePresent(stored, wallMs())
  const { conflict, cleared } = planTimingChange(stored?.spec, update, nowMs)
  if (conflict === undefined) return [...update.paths, ...cleared]
  const advice = `give ${conflict.unnamed.join(' and ')} too, either as before or as []`
  throw invalidArgument('changes', `are ambiguous, since ${conflict.reason}: ${advice}`)
}

/**
 * Refuses new `excludeTimes` that leave out an excluded day, which could stay or go. A read returns
 * the days in `excludeDates`, so a caller who appends to the `excludeTimes` that it has read means
 * to keep them. A caller who once gave them in `excludeTimes`, and now gives `[]`, means to drop them.
 */
function assertKeepsDates(stored: readonly string[], given: readonly string[]): void {
  const dropped = stored.find((date) => !given.includes(date))
  if (dropped === undefined) return
  const advice = 'give excludeDates too, with the days that stay, or as []'
  throw invalidArgument('excludeTimes', `leaves out the excluded day ${dropped}: ${advice}`)
}
