// `schedctl schedule times|occurrences|explain` and `schedctl next`: past and future runs.

import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from '../options/request-options.ts'
import { explanationKind, list } from '../views/task-kinds.ts'
import { type Json, toProtoJsonList, toProtoJson, type Kind, Output } from '../output/output.ts'
import { matchingTimeKind, occurrenceKind } from '../views/schedule-kinds.ts'
import {
  rethrowWithOptionNames,
  hasTimes,
  parseScheduleSpec,
  timesOptions,
} from '../options/schedule-options.ts'
import { adoptScheduleZone } from '../options/schedule-zone.ts'
import type { Session } from '../session/session.ts'
import { parseWireStates } from '../options/task-filter.ts'
import {
  findPeriod,
  parseOptionalDuration,
  msToSpan,
  parseOptionalTimestamp,
} from '../input/times.ts'
import { parseOptionalInteger, parseOptionalName } from '../input/values.ts'

const countOption = { '--count <count>': { help: 'number of times to show', default: '10' } }

const previewOptions = {
  ...timesOptions,
  ...countOption,
  '--from <time>': 'start of the period (default: now)',
  '--until <time>': 'end of the period, exclusive',
  '--jitter <duration>': 'preview with this jitter',
  '--jitter-mode <mode>': 'stable (default) or random',
}

export const scheduleReadCommands = [
  command({
    usage: 'times [id]',
    alias: 'preview',
    summary: 'show the next times of a schedule, or of an unsaved definition',
    options: previewOptions,
    examples: ['schedule times --cron "30 2 * * *" --tz Europe/Berlin --from 2027-03-26T00:00:00Z'],
    run: printTimes,
  }),
  command({
    usage: 'occurrences <id>',
    summary: 'list past runs and skipped occurrences with their reasons, newest first',
    options: {
      '--state <states>': 'filter by states, for example completed,skipped',
      '--from <time>': 'nominal time at or after this',
      '--until <time>': 'nominal time before this',
      ...flags.limit('100'),
      '--full': 'include payloads, metadata and results',
    },
    examples: ['schedule occurrences report --state skipped,failed'],
    async run(session, { state, from, until, full }, scheduleId) {
      const { list, namespace } = session
      await adoptScheduleZone(session, scheduleId, [from, until])
      await list(occurrenceKind, 'ListOccurrences', 'tasks', {
        namespace,
        scheduleId,
        states: parseWireStates(state),
        nominalTime: {
          from: parseOptionalTimestamp(from, '--from'),
          until: parseOptionalTimestamp(until, '--until'),
        },
        view: full ? 'VIEW_FULL' : 'VIEW_BASIC',
      })
    },
  }),
  command({
    usage: 'explain [id]',
    summary: 'describe when a schedule runs, and why it did or did not run',
    options: {
      ...timesOptions,
      '--at <time>':
        'explain why it did or did not run at this time, or on this day, or in this month',
      '--horizon <duration>': 'how far ahead to report special days (default: 366d)',
      '--id <id>': 'id for an unsaved definition; it determines the value of H in cron',
    },
    examples: ['schedule explain report --at 2027-03-28', 'schedule explain report --at 2027-03'],
    async run({ call, out, namespace }, options, id) {
      const spec = parseUnsavedSpec(id, options, 'explain')
      const period = options.at === undefined ? undefined : findPeriod(options.at)
      const asked =
        period === undefined
          ? { atTime: parseOptionalTimestamp(options.at, '--at') }
          : { period, periodTimeZone: parseScheduleSpec(options).timeZone ?? '' }
      const horizonMs = parseOptionalDuration(options.horizon, '--horizon')
      const response = await call('ExplainSchedule', {
        namespace,
        ...(spec === undefined
          ? { scheduleId: id ?? '' }
          : { schedule: { namespace, scheduleId: options.id ?? '', spec } }),
        ...asked,
        horizon: horizonMs === undefined ? null : msToSpan(horizonMs),
      }).catch(rethrowWithOptionNames)
      // An older node drops the period, and describes the schedule's present state instead.
      if (period !== undefined && response.periodTimeZone === '') {
        throw new UsageError(
          '--at: the server cannot explain a whole day or month',
          'that needs schedd 0.13.0',
          'upgrade it, or give an exact time such as 2027-03-28T09:00:00Z',
        )
      }
      const json = await toProtoJson('ExplainScheduleResponse', response)
      if (!out.isTable) return await out.printOne({ ...explanationKind, idField: 'summary' }, json)
      out.line(response.summary)
      printSection(out, explanationKind, list(json['explanations']))
      printSection(out, matchingTimeKind, list(json['nextTimes']))
    },
  }),
]

export const nextCommand = command({
  usage: 'next <cron>',
  summary: 'show the next times of a cron expression; see also "schedule times"',
  options: { '--tz, --time-zone <name>': { help: 'time zone', default: 'UTC' }, ...countOption },
  examples: ["next '30 2 * * *' --tz Europe/Berlin --count 3"],
  run(session, options, cron) {
    const withCron = { ...options, cron: [cron] }
    return printTimes(session, withCron, undefined)
  },
})

function printSection(out: Output, kind: Kind, items: readonly Json[]): void {
  if (items.length === 0) return
  out.line('')
  out.table(kind, items)
}

/**
 * Returns the times that options such as --cron define, or undefined if the id of a stored schedule
 * was given instead. Beside an id, --time-zone only says how to read --at, --from and --until.
 */
function parseUnsavedSpec(
  id: string | undefined,
  options: Readonly<Partial<Record<'at' | 'from' | 'until', string | undefined>>>,
  what: string,
) {
  const given = parseScheduleSpec(options)
  const usesZone = (options.at ?? options.from ?? options.until) !== undefined
  const definesTimes = Object.keys(given).some((field) => field !== 'timeZone' || !usesZone)
  if (id !== undefined && definesTimes) {
    throw new UsageError(
      'give the id of a schedule, or times',
      'both were given',
      `drop one; "schedctl schedule ${what} <id>" uses the stored schedule`,
    )
  }
  if (id !== undefined) return undefined
  if (!hasTimes(given)) {
    throw new UsageError(
      'give the id of a schedule, or times',
      'neither was given',
      `write for example schedctl schedule ${what} --cron "0 9 * * 1-5" --time-zone Europe/Berlin`,
    )
  }
  return given
}

async function printTimes(
  session: Session,
  options: Options<typeof previewOptions>,
  id: string | undefined,
): Promise<void> {
  const { call, out, namespace } = session
  if (id !== undefined) await adoptScheduleZone(session, id, [options.from, options.until])
  const spec = parseUnsavedSpec(id, options, 'times')
  const jitterMs = parseOptionalDuration(options.jitter, '--jitter')
  const mode =
    parseOptionalName(options.jitterMode, '--jitter-mode', ['STABLE', 'RANDOM']) ?? 'STABLE'
  const jitter =
    jitterMs === undefined
      ? null
      : { max: msToSpan(jitterMs), mode: `JITTER_MODE_${mode}` as const }
  const request = {
    namespace,
    ...(spec === undefined ? { scheduleId: id ?? '' } : { spec }),
    count: parseOptionalInteger(options.count, '--count') ?? 0,
    startTime: parseOptionalTimestamp(options.from, '--from'),
    endTime: parseOptionalTimestamp(options.until, '--until'),
    jitter,
  }
  const response = await call('ListScheduleMatchingTimes', request).catch(rethrowWithOptionNames)
  await out.list(matchingTimeKind, [await toProtoJsonList('MatchingTime', response.times)])
  if (response.endReached) out.note('there are no later ones')
}
