// The parts of the schedule form that say when it runs.

import { h } from 'preact'
import { FieldError } from '../field-error.ts'
import type { Message } from '../messages.ts'
import { zoneName } from '../zone.ts'
import {
  choice,
  type Codec,
  durationText,
  lines,
  linesOf,
  type Part,
  plain,
  setting,
  time,
  timeLines,
} from './setting-parts.ts'

const anchors = choice('INTERVAL_ANCHOR')
const modes = choice('CALENDAR_MODE')

/** Cron expressions and intervals, separated by semicolons. */
function entriesOf(text = ''): { readonly cron: string[]; readonly every: string[] } {
  const entries = linesOf(text.replaceAll(';', '\n'))
  const everyOf = (entry: string): string | undefined => /^every\s+(.+)$/i.exec(entry)?.[1]
  return {
    cron: entries.filter((entry) => everyOf(entry) === undefined),
    every: entries.flatMap((entry) => everyOf(entry)?.replaceAll(/\s*,\s*/g, ',') ?? []),
  }
}

/** `1h,anchor=start,phase=10s`, as in schedctl. */
function intervalOf(text: string): object {
  const [every, ...more] = text.split(',')
  const pairs = more.map((pair) => {
    const [name, value = ''] = pair.split('=')
    if (name === 'anchor') return [name, anchors.write(value)]
    if (name === 'phase') return [name, value]
    throw new FieldError('times', `When: "${pair}" is neither anchor=start nor phase=10s.`)
  })
  return { every, ...Object.fromEntries(pairs) }
}

function intervalText({ every, anchor, phase }: Message<'IntervalSpec'>): string {
  const from = anchors.read(anchor).replace('epoch', '')
  const shift = durationText(phase).replace(/^0s$/, '')
  return `every ${durationText(every)}${from && `,anchor=${from}`}${shift && `,phase=${shift}`}`
}

const whenPart: Part = {
  fields: [
    {
      name: 'times',
      label: 'When',
      hint: '0 2 * * *',
      api: ['spec', 'spec.cron', 'spec.intervals'],
      help: 'A cron expression, @hourly, or an interval: every 1h30m. Separate several with ";".',
    },
  ],
  read: ({ spec: { cron = [], intervals = [] } = {} }) => ({
    times: [...cron, ...intervals.map(intervalText)].join('; '),
  }),
  write: ({ times }) => {
    const { cron, every } = entriesOf(times)
    return { 'spec.cron': cron, 'spec.intervals': every.map(intervalOf) }
  },
  options: ({ times }) => {
    const { cron, every } = entriesOf(times)
    return { cron: cron.length === 0 ? '' : cron, every: every.length === 0 ? '' : every }
  },
}

const calendars: Codec = {
  read: (uses: readonly Message<'CalendarUse'>[]) =>
    uses.map(({ calendarId, mode }) => `${calendarId}=${modes.read(mode) || 'exclude'}`).join('\n'),
  write: (text) =>
    linesOf(text).map((line) => {
      const [calendarId, mode = 'exclude'] = line.split('=')
      return { calendarId, mode: modes.write(mode) }
    }),
  option: linesOf,
}

const more = { section: 'More times and exceptions', isHalf: true }
const list = { ...more, isLong: true }
/** Times are typed in the zone of the top bar, which may not be the schedule's. */
const InZone = (): string => `In ${zoneName()}.`
const instant = { hint: '2027-01-31 15:00', help: h(InZone, {}) }

export const timeParts: readonly Part[] = [
  whenPart,
  setting('spec.timeZone', plain, {
    name: 'time-zone',
    label: 'Time zone',
    hint: 'UTC',
    isHalf: true,
    suggestions: Intl.supportedValuesOf('timeZone'),
  }),
  setting('spec.startTime', time, { name: 'start', label: 'Not before', ...instant, ...more }),
  setting('spec.endTime', time, { name: 'end', label: 'Not after', ...instant, ...more }),
  setting('spec.rrules', lines, {
    name: 'rrule',
    label: 'Recurrence rules',
    hint: 'FREQ=MONTHLY;BYDAY=-1FR',
    ...list,
  }),
  setting('spec.times', timeLines, { name: 'time', label: 'Single times', ...instant, ...list }),
  setting('spec.excludeCron', lines, {
    name: 'exclude-cron',
    label: 'Except by cron',
    hint: '* * 25 12 *',
    ...list,
  }),
  setting('spec.excludeTimes', timeLines, {
    name: 'exclude-time',
    label: 'Except at',
    ...instant,
    ...list,
  }),
  setting('spec.calendars', calendars, {
    name: 'calendar',
    label: 'Calendars',
    hint: 'holidays=exclude',
    ...list,
    isHalf: false,
    help: 'One a line, with exclude, only or next-day.',
  }),
  setting('spec.dstGapPolicy', choice('DST_GAP_POLICY'), {
    name: 'dst-gap',
    label: 'If the clocks skip the time',
    ...more,
    choices: [
      ['shift-forward', 'Run after the gap'],
      ['skip', 'Skip the run'],
    ],
  }),
  setting('spec.dstOverlapPolicy', choice('DST_OVERLAP_POLICY'), {
    name: 'dst-overlap',
    label: 'If they repeat it',
    ...more,
    choices: [
      ['first', 'Run the first time'],
      ['last', 'Run the second time'],
      ['both', 'Run twice'],
    ],
  }),
]
