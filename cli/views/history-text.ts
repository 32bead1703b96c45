// Formats the output of `schedctl history`: a sparkline for each counter, then tables of queues and
// receivers.

import type { MessageOutputs } from '#proto'
import { formatTable } from '../output/table.ts'
import { formatDuration, spanToMs } from '../input/times.ts'

type History = MessageOutputs['GetHistoryResponse']
type Counts = MessageOutputs['HistoryCounts']
type CountName = Extract<keyof Counts, `${string}Count`>
type SpanName = Exclude<keyof Counts, CountName>

export interface HistoryView {
  readonly columns: number
  readonly timeZone: string
  readonly queue: string
  readonly receiver: string
}

const attemptCounters = {
  succeeded: 'succeededCount',
  'failed attempts': 'failedAttemptCount',
} as const
const taskCounters = {
  created: 'createdCount',
  ...attemptCounters,
  'dead letters': 'deadLetterCount',
  expired: 'expiredCount',
  'skipped runs': 'skippedCount',
} as const

const bars = '·▁▂▃▄▅▆▇█'
const nameWidth = 16
const totalWidth = 11
const rowsMax = 10

export function formatHistory(history: History, view: HistoryView): string[] {
  const tables = [
    formatTotals(history.queues, ['QUEUE', 'LONGEST DELAY', 'maxDelay'], taskCounters),
    formatTotals(history.receivers, ['RECEIVER', 'MEAN DURATION', 'meanDuration'], attemptCounters),
  ]
  const isNarrowed = view.queue !== '' || view.receiver !== ''
  return [...drawChart(history, view), ...(isNarrowed ? [] : tables.flat())]
}

function drawChart({ steps, step, total }: History, view: HistoryView): string[] {
  const room = Math.max(12, view.columns - nameWidth - totalWidth - 3)
  const size = Math.ceil(steps.length / room)
  const groups = Array.from({ length: Math.ceil(steps.length / size) }, (_, at) =>
    steps.slice(at * size, (at + 1) * size),
  )
  const isIncomplete = groups.map((group) => group.some(({ incomplete }) => incomplete))
  const row = (name: string, sum: string, drawn: string): string =>
    `${name.padEnd(nameWidth)}${sum.padStart(totalWidth)}  ${drawn}`.trimEnd()
  const rows = Object.entries(view.receiver === '' ? taskCounters : attemptCounters).map(
    ([name, field]) => {
      const sums = groups.map((group) =>
        group.reduce((sum, one) => sum + readCount(one.counts, field), 0),
      )
      const most = Math.max(1, ...sums)
      const drawn = sums.map((sum, at) =>
        sum === 0 && isIncomplete[at] ? '?' : bars[Math.ceil((sum / most) * (bars.length - 1))],
      )
      return row(name, number(readCount(total, field)), drawn.join(''))
    },
  )
  const times = groups.map(([first]) => formatWeekdayTime(spanToMs(first?.startTime ?? null), view))
  const axis = times.reduce(
    (line, time, at) =>
      at % 12 === 0 && at + time.length <= times.length ? line.padEnd(at) + time : line,
    '',
  )
  const scope = view.receiver || (view.queue === '' ? 'All queues' : `Queue ${view.queue}`)
  const each = formatDuration(size * spanToMs(step))
  const gaps = isIncomplete.map((is) => (is ? '?' : ' ')).join('')
  return [
    `${scope} from ${times[0]} (${view.timeZone}); a bar is ${each}.`,
    ...rows,
    ...(isIncomplete.includes(true) ? [row('not all counted', '', gaps)] : []),
    ...(axis === '' ? [] : [row('', '', axis)]),
  ]
}

function formatTotals(
  totals: History['queues'],
  [title, lastTitle, lastField]: readonly [string, string, SpanName],
  fields: Readonly<Record<string, CountName>>,
): string[] {
  if (totals.length === 0) return []
  const header = [title, ...Object.keys(fields).map((name) => name.toUpperCase()), lastTitle]
  const rows = totals.slice(0, rowsMax).map(({ name, counts }) => {
    const span = counts?.[lastField] ?? null
    const numbers = Object.values(fields).map((field) => number(readCount(counts, field)))
    return [name || '(others)', ...numbers, span === null ? '' : formatDuration(spanToMs(span))]
  })
  const more = totals.length > rowsMax ? ['and more; -o json has them'] : []
  return ['', ...formatTable(header, rows, { headers: true, columns: undefined }).lines, ...more]
}

/** Formats a time such as `Sat 03:00`. */
function formatWeekdayTime(ms: number, { timeZone }: HistoryView): string {
  const clock = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const
  return new Intl.DateTimeFormat('en-GB', { timeZone, weekday: 'short', ...clock }).format(ms)
}

const readCount = (counts: Counts | null, field: CountName): number => Number(counts?.[field] ?? 0)
const number = (value: number): string => value.toLocaleString('en-US')
