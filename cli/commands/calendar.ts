// `schedctl calendar …`: create, get, list, update, refresh, delete.

import type { Command } from 'commander'
import type { MessageOutputs } from '#proto'
import { calendarText } from '../calendar-file.ts'
import { collect, orEmpty } from '../collect.ts'
import { exitCodes } from '../exit-codes.ts'
import { UsageError } from '../failure.ts'
import { jsonOf } from '../message-json.ts'
import { pagesOf } from '../pages.ts'
import { calendarKind } from '../resource-kinds.ts'
import { runCommand, type Session } from '../session.ts'
import { listOf } from '../task-options.ts'

interface DefinitionOptions {
  readonly description?: string
  readonly day?: readonly string[]
  readonly everyYear?: readonly string[]
  readonly weekday?: readonly string[]
  readonly ics?: string
  readonly icsUrl?: string
  readonly etag?: string
  readonly requestId?: string
}

interface DeleteOptions {
  readonly ifExists?: boolean
  readonly requestId?: string
}

const weekdays = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday']
export const weekdayNames = weekdays.map((day) => day.slice(0, 3))

function addDefinitionOptions(command: Command): Command {
  return command
    .option('--description <text>', 'for people', orEmpty)
    .option('--day <YYYY-MM-DD[=name]>', 'a single day; repeat it for more', collect)
    .option('--every-year <MM-DD>', 'a day of every year; repeat it for more', collect)
    .option('--weekday <name>', 'mon to sun: sat,sun; repeat it for more', collect)
    .option('--ics <file>', 'the all-day events of an iCalendar file; - for stdin')
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
}

export function registerCalendar(program: Command): void {
  const calendar = program
    .command('calendar')
    .description('calendars: named sets of days that schedules leave out or keep to')
  const followed = 'follow the iCalendar file there: it is read every day'
  addDefinitionOptions(calendar.command('create <id>').description('create a calendar'))
    .option('--ics-url <url>', followed)
    .addHelpText(
      'after',
      '\nExamples:\n  schedctl calendar create ch --every-year 08-01 --weekday sun' +
        '\n  schedctl calendar create holidays --ics holidays.ics' +
        '\n  schedctl calendar create holidays --ics-url https://example.com/holidays.ics',
    )
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => create(s, id, options)),
    )
  addDefinitionOptions(calendar.command('update <id>').description('change what is named'))
    .option('--ics-url <url>', `${followed}; empty: no more`, orEmpty)
    .option('--etag <etag>', 'only if it is as it was then')
    .action((id: string, options: DefinitionOptions, command: Command) =>
      runCommand(command, (s) => update(s, id, options)),
    )
  calendar
    .command('refresh <id>')
    .description('read the file that the calendar follows now')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => refresh(s, id)))
  calendar
    .command('get <id>')
    .description('show a calendar')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => get(s, id)))
  calendar
    .command('list')
    .description('list calendars')
    .action((_: object, command: Command) => runCommand(command, list))
  calendar
    .command('delete <id>')
    .description('delete a calendar that no schedule uses')
    .option('--if-exists', 'it is no error if there is none')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((id: string, options: DeleteOptions, command: Command) =>
      runCommand(command, (s) => remove(s, id, options)),
    )
}

async function definitionOf(options: DefinitionOptions) {
  const { description, day, everyYear, weekday, ics, icsUrl } = options
  const file = { ics, ics_url: icsUrl }
  const given = { description, days: day, annual_days: everyYear, weekdays: weekday, ...file }
  const paths = Object.entries(given)
    .filter(([, value]) => value !== undefined)
    .map(([path]) => path)
  const days = (day ?? []).map((text) => {
    const [date = '', name = ''] = text.split('=')
    return { date, name }
  })
  const names = (weekday ?? []).flatMap((text) => listOf(text, '--weekday'))
  const weekdays = [...new Set(names.map(weekdayOf))]
  const calendar = { description: description ?? '', days, annualDays: [...(everyYear ?? [])] }
  const text = ics === undefined ? '' : await calendarText(ics)
  return { calendar: { ...calendar, weekdays, ics: text, icsUrl: icsUrl ?? '' }, paths }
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

async function create(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { namespace } = session.settings
  const { calendar: given } = await definitionOf(options)
  const calendar = { ...given, namespace, calendarId: id }
  const { requestId } = options
  const answer = await session.call('CreateCalendar', { calendar }, { requestId })
  await session.out.done(
    calendarKind,
    await jsonOf('Calendar', answer.calendar),
    `calendar/${id} created`,
  )
  noteFile(session, answer.calendar)
}

/** The calendar is there all the same, and its file is tried again. */
function noteFile(session: Session, calendar: MessageOutputs['Calendar'] | null): void {
  const { lastError = '', icsUrl = '', readPending = false } = calendar ?? {}
  if (lastError !== '') {
    session.out.note(`${icsUrl} can not be used: ${lastError}; it is tried again`)
  } else if (readPending) session.out.note(`${icsUrl} is still being read: see "calendar get"`)
}

async function update(session: Session, id: string, options: DefinitionOptions): Promise<void> {
  const { calendar, paths } = await definitionOf(options)
  if (paths.length === 0) {
    throw new UsageError('nothing to change', 'no option says what', 'name it, for example --day')
  }
  const { namespace } = session.settings
  const named = { ...calendar, namespace, calendarId: id, etag: options.etag ?? '' }
  const request = { calendar: named, updateMask: { paths } }
  const { requestId } = options
  const answer = await session.call('UpdateCalendar', request, { requestId })
  const words = `calendar/${id} changed: ${paths.join(', ')}`
  await session.out.done(calendarKind, await jsonOf('Calendar', answer.calendar), words)
  noteFile(session, answer.calendar)
}

/** Every change of a calendar has its file read: this one says again where it is. */
async function refresh(session: Session, calendarId: string): Promise<void> {
  const { namespace } = session.settings
  const { calendar } = await session.call('GetCalendar', { namespace, calendarId })
  const { icsUrl = '', etag = '' } = calendar ?? {}
  if (icsUrl === '') {
    throw new UsageError(
      `calendar ${calendarId} can not be refreshed`,
      'it follows no file',
      'name one: schedctl calendar update ID --ics-url URL',
    )
  }
  const named = { namespace, calendarId, icsUrl, etag }
  const request = { calendar: named, updateMask: { paths: ['ics_url'] } }
  const answer = await session.call('UpdateCalendar', request)
  const isRead = answer.calendar?.lastError === '' && !answer.calendar.readPending
  const words = `calendar/${calendarId} ${isRead ? 'refreshed' : 'keeps the days it had'}`
  await session.out.done(calendarKind, await jsonOf('Calendar', answer.calendar), words)
  noteFile(session, answer.calendar)
  if (!isRead) process.exitCode = exitCodes.failed
}

async function get(session: Session, calendarId: string): Promise<void> {
  const { namespace } = session.settings
  const { calendar } = await session.call('GetCalendar', { namespace, calendarId })
  await session.out.one(calendarKind, await jsonOf('Calendar', calendar))
}

async function list(session: Session): Promise<void> {
  const { namespace } = session.settings
  const pages = pagesOf(async (page) => {
    const request = { namespace, ...page }
    const { calendars, nextPageToken } = await session.call('ListCalendars', request)
    return {
      items: await Promise.all(calendars.map((one) => jsonOf('Calendar', one))),
      nextPageToken,
    }
  })
  await session.out.list(calendarKind, pages)
}

async function remove(session: Session, calendarId: string, options: DeleteOptions): Promise<void> {
  const { namespace } = session.settings
  const { requestId, ifExists: allowMissing = false } = options
  await session.call('DeleteCalendar', { namespace, calendarId, allowMissing }, { requestId })
  session.out.line(`calendar/${calendarId} deleted`)
}
