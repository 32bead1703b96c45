// `schedctl calendar …`: create, get, list, update, refresh, delete.

import type { MessageOutputs } from '#proto'
import { clearOption, withCleared } from '../options/clear-option.ts'
import { clearable, command, type Options, repeatable } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags, pathsOf } from '../options/request-options.ts'
import { calendarKind } from '../views/resource-kinds.ts'
import type { Session } from '../session/session.ts'
import { inputBytes, listOf, withoutUndefined } from '../input/values.ts'

const weekdays = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday']
export const weekdayNames = weekdays.map((day) => day.slice(0, 3))

const definitionOptions = {
  ...flags.description,
  '--day <YYYY-MM-DD[=name]>': repeatable('a single day'),
  '--every-year <MM-DD>': repeatable('a day of every year'),
  '--weekday <name>': repeatable('days of the week, for example sat,sun'),
  '--ics <file>': 'import the all-day events of an iCalendar file; - for stdin',
  '--ics-only <text>': repeatable(
    'of the file, only events with this in name, description or category',
  ),
  '--ics-except <text>': repeatable('of the file, no events with this'),
  '--ics-url <url>': clearable('subscribe to an iCalendar file, read daily; update to "" to stop'),
  ...flags.requestId,
}

export const clearedOfCalendar = {
  of: 'a calendar',
  paths: {
    day: 'days',
    'every-year': 'annual_days',
    weekday: 'weekdays',
    'ics-only': 'ics_only',
    'ics-except': 'ics_except',
  },
}

export const calendarCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a calendar',
    options: definitionOptions,
    examples: [
      'calendar create ch --every-year 08-01 --weekday sun',
      'calendar create holidays --ics holidays.ics',
      'calendar create holidays --ics holidays.ics --ics-only "public holiday"',
      'calendar create holidays --ics-url https://example.com/holidays.ics',
    ],
    async run(session, options, calendarId) {
      const { write, namespace } = session
      const calendar = { ...(await definitionOf(options)), namespace, calendarId }
      await report(session, await write('CreateCalendar', { calendar }), `${calendarId} created`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a calendar',
    options: { ...definitionOptions, ...clearOption('day,weekday'), ...flags.etag },
    async run(session, { etag = '', ...options }, calendarId) {
      const changes = await definitionOf(options)
      const paths = withCleared(pathsOf(changes), options.clear, clearedOfCalendar)
      assertChanges(paths, '--day')
      const calendar = { ...changes, namespace: session.namespace, calendarId, etag }
      const response = await session.write('UpdateCalendar', { calendar, updateMask: { paths } })
      await report(session, response, `${calendarId} changed: ${paths.join(', ')}`)
    },
  }),
  command({ usage: 'refresh <id>', summary: 'read the subscribed file now', run: refresh }),
  command({
    usage: 'get <id>',
    summary: 'show a calendar',
    async run({ call, show, namespace }, _, calendarId) {
      const { calendar } = await call('GetCalendar', { namespace, calendarId })
      await show(calendarKind, calendar)
    },
  }),
  command({
    usage: 'list',
    summary: 'list calendars',
    run: ({ list, namespace }) => list(calendarKind, 'ListCalendars', 'calendars', { namespace }),
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete a calendar that no schedule uses',
    options: { ...flags.ifExists, ...flags.requestId },
    async run({ write, out, namespace }, { ifExists = false }, calendarId) {
      await write('DeleteCalendar', { namespace, calendarId, allowMissing: ifExists })
      out.line(`calendar/${calendarId} deleted`)
    },
  }),
]

async function definitionOf(options: Options<typeof definitionOptions>) {
  const names = options.weekday?.flatMap((text) => listOf(text, '--weekday'))
  return withoutUndefined({
    description: options.description,
    days: options.day?.map((text) => {
      const [date = '', ...name] = text.split('=')
      return { date, name: name.join('=') }
    }),
    annualDays: options.everyYear,
    weekdays: names && [...new Set(names.map(weekdayOf))],
    ics: options.ics === undefined ? undefined : await calendarText(options.ics),
    icsOnly: options.icsOnly,
    icsExcept: options.icsExcept,
    icsUrl: options.icsUrl,
  })
}

async function calendarText(path: string): Promise<string> {
  const { readIcalText } = await import('#proto')
  const read = readIcalText(await inputBytes(path, '--ics'))
  if (read.ok) return read.value
  throw new UsageError(`--ics: ${path} cannot be used`, read.wrong, read.mend)
}

function weekdayOf(name: string): number {
  const wanted = name.toLowerCase()
  const at = weekdays.findIndex((day) => wanted === day || wanted === day.slice(0, 3))
  if (at >= 0) return at + 1
  throw new UsageError(
    `--weekday: "${name}" is not a day`,
    `the days are ${weekdayNames.join(', ')}`,
    'name one of them',
  )
}

/** A file that cannot be read is only a warning: the calendar exists, and the server retries. */
async function report(
  { done, out }: Session,
  { calendar }: MessageOutputs['UpdateCalendarResponse'],
  summary: string,
): Promise<void> {
  const { days = [], annualDays = [], lastError = '', icsUrl = '', readPending } = calendar ?? {}
  const counts = Object.entries({ dates: days.length, 'days of every year': annualDays.length })
  const content = counts.flatMap(([what, count]) => (count > 0 ? `${what}: ${count}` : []))
  const suffix = content.length === 0 ? '' : ` (${content.join(', ')})`
  await done(calendarKind, calendar, `calendar/${summary}${suffix}`)
  if (lastError !== '') out.note(`${icsUrl} cannot be used: ${lastError}; the server will retry`)
  else if (readPending) out.note(`${icsUrl} is still being read: see "calendar get"`)
}

/** Any update makes the server read the file, so this sets the same URL again. */
async function refresh(session: Session, _: object, calendarId: string): Promise<void> {
  const { call, namespace } = session
  const current = await call('GetCalendar', { namespace, calendarId })
  const { icsUrl = '', etag = '' } = current.calendar ?? {}
  if (icsUrl === '') {
    throw new UsageError(
      `calendar ${calendarId} cannot be refreshed`,
      'it is not subscribed to a file',
      'subscribe with: schedctl calendar update ID --ics-url URL',
    )
  }
  const calendar = { namespace, calendarId, icsUrl, etag }
  const response = await call('UpdateCalendar', { calendar, updateMask: { paths: ['ics_url'] } })
  const isRead = response.calendar?.lastError === '' && !response.calendar.readPending
  await report(session, response, `${calendarId} ${isRead ? 'refreshed' : 'keeps the days it had'}`)
  if (!isRead) process.exitCode = exitCodes.failed
}
