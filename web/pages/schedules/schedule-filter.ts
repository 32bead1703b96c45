// Parses a schedule filter from a page's URL, and converts it to API parameters and schedctl
// options.

import type { Query } from '#web/api/api'
import { formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import type { CommandOptions } from '#web/text/schedctl'
import { splitCommaList } from '../tasks/parts/filter.ts'

export type ScheduleFilter = Message<'ScheduleFilter'>

export function parseScheduleFilter(address: Readonly<Record<string, string>>): ScheduleFilter {
  const { id, queue, labels, states, failing } = address
  const stateNames = splitCommaList(states).map((state) => `SCHEDULE_STATE_${state}`)
  return {
    ...(id && { scheduleIdContains: id }),
    ...(queue && { queues: splitCommaList(queue) }),
    ...(labels && { labelSelector: labels }),
    ...(states && { states: stateNames as NonNullable<ScheduleFilter['states']> }),
    ...(failing && { minConsecutiveFailures: Number(failing) }),
  }
}

export function toScheduleQuery(filter: ScheduleFilter): Query {
  const fields = Object.entries(filter)
  return Object.fromEntries(
    fields.map(([name, value]) => [`filter.${name}`, [value].flat().map(String)]),
  )
}

/** Returns the terms of schedctl's `--filter`. */
export function listScheduleTerms(filter: ScheduleFilter): CommandOptions {
  return {
    'id-contains': filter.scheduleIdContains,
    queue: filter.queues?.join(),
    labels: filter.labelSelector,
    state: filter.states?.map((state) => formatEnum(state, 'SCHEDULE_STATE')).join(),
    failures: filter.minConsecutiveFailures,
  }
}

/** Converts a filter to schedctl options. An empty filter becomes `--all`. */
export function toScheduleFilterOptions(filter: ScheduleFilter): CommandOptions {
  const fields = listScheduleTerms(filter)
  const terms = Object.entries(fields).flatMap(([name, value]) =>
    value ? `${name}=${String(value)}` : [],
  )
  return { filter: terms, all: terms.length === 0 }
}
