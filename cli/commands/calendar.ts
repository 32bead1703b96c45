// `schedctl calendar …`: create, get, list, update, refresh, delete.

import type { MessageOutputs } from '#proto'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { command } from '../session/command.ts'
import type { Session } from '../session/session.ts'
import { calendarKind } from '../views/resource-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('Calendar', calendarKind, report)

export const calendarCommands = [
  standard.create({
    examples: [
      'calendar create ch --every-year 08-01 --weekday sun',
      'calendar create holidays --ics holidays.ics',
      'calendar create holidays --ics holidays.ics --ics-only "public holiday"',
      'calendar create holidays --ics-url https://example.com/holidays.ics',
    ],
  }),
  standard.update({
    sampleOption: '--day',
    sampleClear: 'day,weekday',
    examples: [
      'calendar update holidays --add-day "2028-04-14=Good Friday" --remove-day 2027-03-26',
      'calendar update holidays --weekday fri,sat',
    ],
    notes: '--day, --every-year and --weekday replace their lists. To keep the rest, use --add-….',
  }),
  command({
    usage: 'refresh <id>',
    summary: 'fetch the subscribed iCalendar file now',
    run: refresh,
  }),
  standard.get(),
  standard.list(),
  standard.delete({ summary: 'delete a calendar that no schedule uses' }),
]

/**
 * Prints the outcome of a change to a calendar. If the server cannot read the iCalendar URL, that
 * is only a warning, because the calendar is stored and the server will retry.
 */
async function report(
  { done, out }: Session,
  calendar: MessageOutputs['Calendar'] | null,
  summary: string,
): Promise<void> {
  const { days = [], annualDays = [], lastError = '', icsUrl = '', readPending } = calendar ?? {}
  const counts = Object.entries({ dates: days.length, 'days of every year': annualDays.length })
  const content = counts.flatMap(([what, count]) => (count > 0 ? `${what}: ${count}` : []))
  const suffix = content.length === 0 ? '' : ` (${content.join(', ')})`
  await done(calendarKind, calendar, summary + suffix)
  if (lastError !== '') out.note(`${icsUrl} cannot be used: ${lastError}; the server will retry`)
  else if (readPending) out.note(`${icsUrl} is still being read: see "calendar get"`)
}

/**
 * Makes the server fetch the iCalendar file again. Every update has that effect, so this sets the
 * URL to its current value.
 */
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
  const outcome = isRead ? 'refreshed' : 'keeps the days it had'
  await report(session, response.calendar, `calendar/${calendarId} ${outcome}`)
  if (!isRead) process.exitCode = exitCodes.failed
}
