// A list of outcomes, and the fields that other records have for it. golden.test.ts pins their bytes.

import {
  lifeOf,
  type OccurrenceOutcome,
  type OutcomeList,
  type ScheduleRecord,
  type TaskOrigin,
} from '#machine'

const nominalMs = 1_800_000_000_000
const completed: OccurrenceOutcome = {
  nominalMs,
  state: 'COMPLETED',
  endReason: 'SUCCEEDED',
  endedAtMs: nominalMs + 40,
  source: 'SCHEDULE',
  attemptCount: 1,
}
const skipped: OccurrenceOutcome = {
  ...completed,
  state: 'SKIPPED',
  endReason: 'SKIPPED',
  attemptCount: 0,
  isPassedOver: true,
  skipReason: 'PAUSED',
}
const range = { firstMs: 7, count: 40 }
const withSpec = (spec: string): OccurrenceOutcome => ({
  ...skipped,
  range: { ...range, times: Buffer.from(spec) },
})

export const outcomeList: OutcomeList = {
  key: 'n/s@older',
  scheduleNumber: 3,
  forgottenUntilMs: 5,
  outcomes: [
    completed,
    { ...completed, source: 'MANUAL', isRerun: true, missedCount: 2, listedTimes: [9] },
    {
      ...completed,
      state: 'FAILED',
      endReason: 'MAX_ATTEMPTS',
      hasLateSuccess: true,
      error: { kind: 'WORKER', status: 402, type: 'CardDeclined' },
    },
    { ...skipped, range, pauseReason: 'dunning' },
    ...['hourly', 'hourly', 'hourly', 'daily', 'hourly'].map(withSpec),
  ],
}

const run = { scheduleNumber: 3, source: 'SCHEDULE', missedCount: 0, firstMissedMs: 0 } as const

export const outcomeOrigins: readonly (readonly [name: string, origin: TaskOrigin])[] = [
  [
    'paused',
    {
      scheduleKey: 'n/s',
      nominalMs,
      run: { ...run, skipReason: 'PAUSED', pauseReason: 'dunning' },
    },
  ],
  ['copied', { scheduleKey: 'n/s', nominalMs, scheduleNumber: 3 }],
]

export function withOutcomeFields(schedule: ScheduleRecord): ScheduleRecord {
  const pauses = [{ fromMs: 1, untilMs: 2, reason: 'dunning' }]
  return { ...schedule, life: { ...lifeOf(schedule), pauses, lastEarlyRunMs: nominalMs } }
}

export function withEarlierReasons(schedule: ScheduleRecord): ScheduleRecord {
  const earlierReasons = [{ untilMs: 4, reason: 'on leave' }]
  const pause = { reason: 'fraud', by: '', atMs: 3, untilMs: 0, earlierReasons }
  return { ...schedule, life: { ...lifeOf(schedule), pause } }
}
