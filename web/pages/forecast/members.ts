// Finds all schedules that belong to a row (source) of the forecast. A row combines the schedules
// with the same queue, times, time zone and jitter, but the API names only a few of them.

import { get, path } from '#web/api/api'
import { durationMs } from '#web/text/format'
import type { Message } from '#web/messages'
import type { Source } from './forecast-data.ts'

export type Schedule = Message<'Schedule'>

/** Fetches all schedules of a queue, or of the whole namespace if `queue` is empty. */
export async function fetchSchedules(namespace: string, queue: string, signal?: AbortSignal) {
  const at = path`/v1/namespaces/${namespace}/schedules`
  const all: Schedule[] = []
  let pageToken = ''
  do {
    const query = { 'filter.queues': queue, pageSize: '1000', pageToken }
    const page = await get<'ListSchedulesResponse'>(at, query, signal)
    all.push(...(page.schedules ?? []))
    pageToken = page.nextPageToken ?? ''
  } while (pageToken !== '')
  return all
}

/**
 * Fetches the schedules that have the row's queue and times, regardless of time zone and jitter.
 */
export async function fetchSchedulesWithTimes(
  namespace: string,
  source: Source,
  signal?: AbortSignal,
) {
  const all = await fetchSchedules(namespace, source.queue ?? '', signal)
  return all.filter((one) => formatSourceTimes(one) === source.times)
}

export function isInRow(schedule: Schedule, source: Source): boolean {
  const { taskTemplate, spec, jitter } = schedule
  return (
    (taskTemplate?.queue || 'default') === source.queue &&
    (spec?.timeZone || 'UTC') === (source.timeZone || 'UTC') &&
    durationMs(jitter?.max) === durationMs(source.jitter) &&
    formatSourceTimes(schedule) === source.times
  )
}

/** Formats a schedule's times exactly as the server formats `ForecastSource.times`. */
function formatSourceTimes({ spec }: Schedule): string {
  const { cron = [], intervals = [], rrules = [], times = [] } = spec ?? {}
  const every = intervals.map((one) => `every ${durationMs(one.every) / 1_000}s`)
  return [...cron, ...every, ...rrules, ...(times.length > 0 ? ['listed times'] : [])].join('; ')
}
