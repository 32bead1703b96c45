// Says why an occurrence did not run, in the explanations of both tasks and schedules.

import type { SkipReason } from '#machine'

const reasons: Readonly<Record<SkipReason, string>> = {
  NONE: 'it ran',
  OVERLAP: 'a run before it was not over, and the overlap policy does not wait',
  PAUSED: 'the schedule was paused',
  CATCHUP_WINDOW: 'it was missed, longer ago than the catch-up window',
  CATCHUP_LIMIT: 'it was missed, and newer missed occurrences used up max_catchup_runs',
  CATCHUP_POLICY: 'it was missed, and the catch-up policy runs only the newest one, or none',
  BUFFER_FULL: 'the buffer of waiting runs that the overlap policy allows was full',
  CALENDAR: 'a calendar leaves out its day',
  DST_GAP: 'its wall time did not exist that day: the clock went forward',
  QUOTA: 'a quota of the namespace was used up',
  SCHEDULE_ENDED: 'the schedule had ended',
}

export function describeSkip(reason: SkipReason, pauseReason = ''): string {
  return pauseReason === '' ? reasons[reason] : `${reasons[reason]} (${pauseReason})`
}
