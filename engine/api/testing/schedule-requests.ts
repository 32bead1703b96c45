// Request helpers and response types for tests of schedules. The requests run against the fixture
// in schedule-fixture.ts.

import type { TestContext } from 'node:test'
import { timestampMs, toTimestamp, type WireTimestamp } from '#engine/kernel/wire-time'
import { ScheduleFixture } from './schedule-fixture.ts'

export const url = 'https://example.com/hook'
export const minuteMs = 60_000

export interface ScheduleResponse {
  readonly scheduleId: string
  readonly state: string
  readonly etag: string
  readonly overlapPolicy: string
  readonly maxConcurrentRuns: number
  readonly bufferLimit: number
  readonly description: string
  readonly labels: Record<string, string>
  readonly catchup: { readonly mode: string; readonly maxCatchupRuns: number }
  readonly spec: { readonly cron: string[]; readonly timeZone: string }
  readonly taskTemplate: { readonly payload: Uint8Array; readonly priority: number }
  readonly pause: { readonly reason: string; readonly until: WireTimestamp | null } | null
  readonly nextTimes: WireTimestamp[]
  readonly nextRunTime: WireTimestamp | null
  readonly lastTaskId: string
  readonly lastTaskState: string
  readonly remainingRuns: string
  readonly runningTaskIds: string[]
  readonly stats: {
    readonly runCount: string
    readonly skipped: { readonly reason: string; readonly count: string }[]
    readonly missedCount: string
    readonly runningCount: number
    readonly bufferedCount: number
    readonly failedCount: string
  }
}

export interface TaskResponse {
  readonly etag: string
  readonly renewedIdempotencyKey: string
  readonly taskId: string
  readonly state: string
  readonly skipReason: string
  readonly triggerSource: string
  readonly missedCount: number
  readonly priority: number
  readonly payload: Uint8Array
  readonly labels: Record<string, string>
  readonly nominalTime: WireTimestamp
  readonly endReason: string
  readonly remembered?: boolean
}

export const everyMinute: object = { intervals: [{ every: { seconds: '60' } }] }
export const template: { readonly target: object; readonly payload: Buffer } = {
  target: { webhook: { url } },
  payload: Buffer.from('what'),
}

export interface CreatedSchedule {
  readonly schedule: ScheduleResponse
  readonly existing: boolean
}

export function createTestSchedule(
  fixture: ScheduleFixture,
  schedule: object,
  more: object = {},
): Promise<CreatedSchedule> {
  const whole = { scheduleId: 's', spec: everyMinute, taskTemplate: template, ...schedule }
  return fixture.schedules<CreatedSchedule>('CreateSchedule', { schedule: whole, ...more })
}

export async function get(fixture: ScheduleFixture, scheduleId = 's'): Promise<ScheduleResponse> {
  return (await fixture.schedules<{ schedule: ScheduleResponse }>('GetSchedule', { scheduleId }))
    .schedule
}

export interface Page {
  readonly tasks: TaskResponse[]
  readonly nextPageToken: string
  readonly incompleteBeforeTime: WireTimestamp | null
}

/**
 * Lists all occurrences of the schedule `s`, newest first, each as `minutes after startMs: state`.
 */
export async function occurrences(
  fixture: ScheduleFixture,
  startMs: number,
  more: object = {},
): Promise<string[]> {
  const told: string[] = []
  let pageToken = ''
  do {
    const request = { scheduleId: 's', pageToken, ...more }
    const page: Page = await fixture.schedules<Page>('ListOccurrences', request)
    for (const { nominalTime, state, skipReason } of page.tasks) {
      const minutes = ((timestampMs(nominalTime) ?? 0) - startMs) / minuteMs
      const reason = skipReason.replace('SKIP_REASON_', ' ').replace(' UNSPECIFIED', '')
      told.push(`${minutes}: ${state.replace('TASK_STATE_', '')}${reason}`)
    }
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  return told
}

/** Starts a fixture and advances its clock to the beginning of a minute. */
export async function start(
  t: TestContext,
): Promise<{ fixture: ScheduleFixture; startMs: number }> {
  const fixture = await ScheduleFixture.start(t)
  const past = fixture.nowMs % minuteMs
  await fixture.pass(minuteMs - past)
  return { fixture, startMs: fixture.nowMs }
}

export function at(ms: number): WireTimestamp {
  return toTimestamp(ms) as WireTimestamp
}

export async function fetchTask(fixture: ScheduleFixture, taskId: string): Promise<TaskResponse> {
  return (await fixture.ask<{ task: TaskResponse }>('TaskService/GetTask', { taskId })).task
}
