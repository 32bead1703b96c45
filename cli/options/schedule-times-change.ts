// Completes the times of `schedule update` from the stored schedule: a new timing replaces the old
// one (TIMING-1), and single times and days are added to their lists or removed from them.

import type { MessageOutputs, ScheduleSpec } from '#proto'
import {
  estimatePresent,
  mayReplaceTiming,
  offeredFields,
  planTimingChange,
  separateDates,
  type TimingKind,
} from '#proto/fields'
import { UsageError } from '../process/failure.ts'
import { applyListEdit, type ListEdit, listEditOptions } from './list-edits.ts'

export const timesFields = offeredFields('Schedule').filter(({ path }) => path.startsWith('spec.'))
export const timesEditOptions = listEditOptions(timesFields)

export interface TimesChange {
  readonly spec: ScheduleSpec
  /** The paths that options set, clear or edit. */
  readonly paths: readonly string[]
  readonly edits: readonly ListEdit[]
  /** Whether the command has a `--request-id`. */
  readonly isRepeat: boolean
}

/** `--exclude-time` stands for two lists, `exclude_times` and `exclude_dates`. */
const namesExclusions = (paths: readonly string[]): boolean => paths.includes('spec.exclude_times')

export const needsStoredTimes = (change: TimesChange): boolean =>
  change.edits.length > 0 || namesExclusions(change.paths) || mayReplaceTiming(change)

/** Returns the spec and the mask to send. `stored` is undefined if there is no schedule yet. */
export function completeTimes(
  change: TimesChange,
  stored: MessageOutputs['Schedule'] | undefined,
): { readonly spec: ScheduleSpec; readonly paths: string[] } {
  const nowMs = estimatePresent(stored, Date.now())
  const { conflict, cleared } = planTimingChange(stored?.spec, change, nowMs)
  if (conflict !== undefined) throw buildConflictError(conflict.reason, conflict.unnamed)
  const { times = [], excludeTimes = [], excludeDates = [] } = stored?.spec ?? {}
  let { spec } = change
  for (const edit of change.edits) {
    const editList = (list: Parameters<typeof applyListEdit>[0]) =>
      applyListEdit(list, edit, change.isRepeat) as never[]
    spec =
      edit.path === 'spec.times'
        ? { ...spec, times: editList(times) }
        : { ...spec, excludeTimes: editList([...excludeTimes, ...excludeDates]), excludeDates: [] }
  }
  spec = separateDates(spec)
  // A server of 0.12.0 does not know this path, so it is named only if there are such days.
  const hasDates = excludeDates.length > 0 || Boolean(spec.excludeDates?.length)
  const ofDates = hasDates && namesExclusions(change.paths) ? ['spec.exclude_dates'] : []
  return { spec, paths: [...change.paths, ...cleared, ...ofDates] }
}

function buildConflictError(reason: string, unnamed: readonly TimingKind[]): UsageError {
  const names = timesFields
    .filter(({ path }) => unnamed.some((kind) => path === `spec.${kind}`))
    .map(({ option }) => option)
  const again = names.map((name) => `--${name}`).join(' and ')
  return new UsageError(
    `it is not clear whether ${again} should stay`,
    reason,
    `give ${again} again, or add --clear ${names.join()}; --add-time adds an extra run`,
  )
}
