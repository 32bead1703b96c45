// Parses `--filter field=value`, which selects schedules.

import type { RequestOf } from '#sdk'
import { type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from './request-options.ts'
import { parseDuration, msToSpan, parseOptionalTimestamp } from '../input/times.ts'
import { parseOptionalInteger, parseCommaList, parseName } from '../input/values.ts'

export type ScheduleFilter = NonNullable<RequestOf<'BulkPauseSchedules'>['filter']>

export const scheduleFilterOptions = {
  '--filter <field=value>': repeatable('filter by a field, see below'),
  '--state <states>': 'filter by states, comma-separated: active, paused, completed',
  '--queue <queues>': 'filter by queues, comma-separated',
  ...flags.selector,
}

export const filterHelp = `Filters are field=value; several are joined by AND. The fields:
  state=active,paused,completed     queue=mail,reports
  labels=team=a,!old                id=<prefix of ids>
  target=example.com (the host)   failures=3 (in a row, at least)
  id-contains=backup (any part of the id)
  overdue=10m (the next run is at least this late)
  next-from=<time>, next-until=<time> (time of the next run)`

/** Parses the filter options. Returns undefined if none was given. */
export function parseScheduleFilter(
  options: Options<typeof scheduleFilterOptions>,
): ScheduleFilter | undefined {
  const { filter = [], state, queue, selector } = options
  const terms = [...filter.map((text) => parseTerm(text))]
  if (state !== undefined) terms.push(['state', state, '--state'])
  if (queue !== undefined) terms.push(['queue', queue, '--queue'])
  if (selector !== undefined) terms.push(['labels', selector, '--selector'])
  if (terms.length === 0) return undefined
  const made: ScheduleFilter = {}
  for (const [field, value, option] of mergeTerms(terms)) {
    Object.assign(made, parseFilterField(field, value, option))
  }
  return made
}

/** All terms must hold: label selectors are merged, and any other repeated field is refused. */
function mergeTerms(terms: readonly Term[]): readonly Term[] {
  const byField = new Map<string, Term>()
  for (const [field, value, option] of terms) {
    const before = byField.get(field)
    if (value.trim() === '') {
      throw new UsageError(
        `${option}: ${field} has no value`,
        'a shell variable may be unset; an empty value does not mean everything',
        'give it a value, or leave the filter out; --all means all',
      )
    }
    if (before !== undefined && field !== 'labels') {
      throw new UsageError(
        `${option}: ${field} was given before`,
        `filters are joined by AND, and it already has the value "${before[1]}"`,
        `give it once; for a list field, ${field}=a,b matches either value`,
      )
    }
    byField.set(field, [field, before === undefined ? value : `${before[1]},${value}`, option])
  }
  return [...byField.values()]
}

type Term = [field: string, value: string, option: string]

function parseTerm(text: string): Term {
  const equals = text.indexOf('=')
  if (equals > 0) return [text.slice(0, equals), text.slice(equals + 1), `--filter ${text}`]
  throw new UsageError(
    `--filter: "${text}" is not field=value`,
    'it has no "=" after the name of a field',
    'write for example --filter state=active --filter queue=mail',
  )
}

const fields: Readonly<Record<string, (value: string, option: string) => ScheduleFilter>> = {
  state: (value, option) => ({
    states: parseCommaList(value, option).map((name) => parseState(name, option)),
  }),
  queue: (value, option) => ({ queues: parseCommaList(value, option) }),
  labels: (value) => ({ labelSelector: value }),
  id: (value) => ({ scheduleIdPrefix: value }),
  'id-contains': (value) => ({ scheduleIdContains: value }),
  target: (value) => ({ target: value }),
  failures: (value, option) => ({
    minConsecutiveFailures: parseOptionalInteger(value, option) ?? 0,
  }),
  overdue: (value, option) => ({ overdueBy: msToSpan(parseDuration(value, option)) }),
  'next-from': (value, option) => ({ nextRunFrom: parseOptionalTimestamp(value, option) }),
  'next-until': (value, option) => ({ nextRunUntil: parseOptionalTimestamp(value, option) }),
}

function parseFilterField(field: string, value: string, option: string): ScheduleFilter {
  const read = fields[field]
  if (read !== undefined) return read(value, option)
  throw new UsageError(
    `${option}: there is no field "${field}"`,
    `the fields are ${Object.keys(fields).join(', ')}`,
    'write for example --filter state=active --filter queue=mail',
  )
}

export const scheduleStates = ['ACTIVE', 'PAUSED', 'COMPLETED'] as const

function parseState(name: string, option: string) {
  return `SCHEDULE_STATE_${parseName(name, option, scheduleStates)}` as const
}
