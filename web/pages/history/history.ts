// The history page, with charts and totals of the last hour, day or week by queue and by receiver.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import { Chart, type ChartProps, type Line } from '#web/charts/chart'
import {
  callout,
  card,
  type Column,
  commandLine,
  loaded,
  page,
  table,
  tabs,
  tile,
  tiles,
} from '#web/controls/controls'
import { count, durationMs, shortCount, formatSpan } from '#web/text/format'
import {
  readStepCount,
  type CountName,
  type History,
  rangeName,
  readStepDuration,
  type SpanName,
  startMsOf,
  weekMs,
} from './history-data.ts'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { readRange } from '#web/controls/range'
import { go, linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'

type Total = Message<'HistoryTotal'>

const periods = { '1h': 'Hour', '24h': 'Day', '7d': 'Week' } as const
const everyMs = 15_000
const chartHint =
  'Drag or swipe across a chart to zoom in. The runs that a pause skips are counted when it ends.'

export function HistoryPage({ route }: PageProps): ComponentChildren {
  const { namespace } = route
  const { queue = '', receiver = '' } = route.query
  const range = readRange(route, '24h')
  const at = path`/v1/namespaces/${namespace}/history`
  const live = useLive(JSON.stringify([at, range.name, queue, receiver]), everyMs, (signal) => {
    const { since, until: endTime } = range.bounds()
    const startTime = since || new Date(Date.now() - weekMs).toISOString()
    return get<'GetHistoryResponse'>(at, { startTime, endTime, queue, receiver }, signal)
  })
  const views = Object.entries({ ...periods, [range.name]: range.label, ...periods }).map(
    ([name, label]) => {
      const href = linkTo(route, { query: { ...route.query, range: name } })
      return { label, href, isCurrent: name === range.name }
    },
  )
  const { since, until } = range.bounds()
  const from = range.name in periods ? `${range.name} ago` : since
  return page(
    { title: 'History', lead: 'What happened, by queue and by receiver.' },
    scopeChoice(route, live.value),
    tabs('How far back', views),
    loaded(live, (history) => [
      gapNote(history),
      renderTotalTiles(route, history, range.name),
      h('p', { class: 'note' }, chartHint),
      renderCharts(route, history),
      renderTotalTables(route, history),
    ]),
    commandLine(schedctl('history', [], { namespace, from, until, queue, receiver })),
  )
}

function buildScopedRoute(route: Route, only: Readonly<Record<string, string>>): Partial<Route> {
  return { query: { ...route.query, queue: '', receiver: '', ...only } }
}

function scopeChoice(route: Route, history: History | undefined): ComponentChildren {
  const group = (label: string, kind: string, listed: readonly Total[] = []) => {
    const names = new Set([route.query[kind] ?? '', ...listed.map(({ name = '' }) => name)])
    const options = [...names]
      .filter((name) => name !== '')
      .sort()
      .map((name) => h('option', { key: name, value: `${kind}=${name}` }, name))
    return options.length > 0 && h('optgroup', { label }, options)
  }
  const onChange = ({ currentTarget }: Event): void => {
    const [kind = '', ...name] = (currentTarget as HTMLSelectElement).value.split('=')
    go(route, buildScopedRoute(route, { [kind]: name.join('=') }))
  }
  const { queue = '', receiver } = route.query
  const value = receiver ? `receiver=${receiver}` : `queue=${queue}`
  return h(
    'select',
    { class: 'scope', 'aria-label': 'Queue or receiver', value, onChange },
    h('option', { value: 'queue=' }, 'All queues'),
    group('Queues', 'queue', history?.queues),
    group('Receivers', 'receiver', history?.receivers),
  )
}

function gapNote({ steps = [] }: History): ComponentChildren {
  const text = 'Hatched times were not counted in full. More may have happened than is shown.'
  return steps.some(({ incomplete }) => incomplete) && callout('', text)
}

function renderTotalTiles(
  route: Route,
  { total, steps = [] }: History,
  range: string,
): ComponentChildren {
  const { queue = '', receiver } = route.query
  const isPartial = steps.some(({ incomplete }) => incomplete)
  const failures = receiver ? '' : linkTo(route, { page: 'failures', query: { range, queue } })
  const figure = (name: string, field: CountName, tone = '', href = ''): ComponentChildren => {
    const amount = Number(total?.[field] ?? 0)
    const text = `${isPartial ? '≥ ' : ''}${shortCount(amount)}`
    return amount === 0 ? tile('', name, isPartial ? '–' : text) : tile(href, name, text, tone)
  }
  const attempts = [
    figure('succeeded', 'succeededCount'),
    figure('failed attempts', 'failedAttemptCount', 'warn', failures),
  ]
  if (receiver) return tiles(...attempts, tile('', 'mean duration', spanText(total?.meanDuration)))
  return tiles(
    figure('created', 'createdCount'),
    ...attempts,
    figure('dead letters', 'deadLetterCount', 'bad', failures),
    figure('expired', 'expiredCount', 'bad', failures),
    figure('skipped runs', 'skippedCount', 'warn'),
  )
}

function renderCharts(route: Route, history: History): ComponentChildren {
  const { steps = [] } = history
  const stepSeconds = durationMs(history.step) / 1_000
  const seconds = (some: typeof steps): number[] => some.map((step) => startMsOf(step) / 1_000)
  const onRange = (from: number, until: number): void => {
    const range = rangeName(history, from * 1_000, Math.min(until * 1_000, Date.now()))
    go(route, { query: { ...route.query, range } })
  }
  const chart = (title: string, unit: ChartProps['unit'], ...lines: Line[]): ComponentChildren =>
    h(Chart, {
      key: title,
      title,
      note: unit === 'count' ? `per ${formatSpan(stepSeconds * 1_000)}` : '',
      unit,
      lines,
      times: seconds(steps),
      hatched: seconds(steps.filter(({ incomplete }) => incomplete)),
      stepSeconds,
      onRange,
    })
  const counts = (name: string, tone: string, field: CountName): Line => {
    return { name, tone, values: steps.map((step) => readStepCount(step, field)) }
  }
  const spans = (name: string, tone: string, field: SpanName): Line => {
    return { name, tone, values: steps.map((step) => readStepDuration(step, field)) }
  }
  const succeeded = counts('succeeded', 'good-hue', 'succeededCount')
  const attempts = chart(
    'Attempts',
    'count',
    succeeded,
    counts('failed', 'bad', 'failedAttemptCount'),
  )
  if (route.query['receiver']) {
    const durations = chart(
      'Duration of an attempt',
      'duration',
      spans('mean', 'accent', 'meanDuration'),
    )
    return h('div', { class: 'charts' }, attempts, durations)
  }
  const lost = [
    counts('skipped runs', 'muted', 'skippedCount'),
    counts('expired', 'warn-hue', 'expiredCount'),
    counts('dead letters', 'bad', 'deadLetterCount'),
  ]
  const delays = [spans('mean', 'accent', 'meanDelay'), spans('longest', 'warn', 'maxDelay')]
  return h(
    'div',
    { class: 'charts' },
    attempts,
    chart('Not done', 'count', ...lost),
    chart('Tasks created', 'count', counts('created', 'accent', 'createdCount')),
    chart('Dispatch delay', 'duration', ...delays),
  )
}

function renderTotalTables(
  route: Route,
  { queues = [], receivers = [] }: History,
): ComponentChildren {
  const named = (title: string, kind: string): Column<Total> => ({
    title,
    isLong: true,
    cell: ({ name }) =>
      name
        ? h('a', { href: linkTo(route, buildScopedRoute(route, { [kind]: name })) }, name)
        : 'All others',
  })
  const amount = (title: string, field: CountName): Column<Total> => {
    return { title, isNumber: true, cell: ({ counts }) => count(counts?.[field]) }
  }
  const length = (title: string, field: SpanName): Column<Total> => {
    return { title, isNumber: true, cell: ({ counts }) => spanText(counts?.[field]) }
  }
  const attempts = [
    amount('Succeeded', 'succeededCount'),
    amount('Failed attempts', 'failedAttemptCount'),
  ]
  const options = {
    keyOf: ({ name }: Total) => name ?? '',
    none: 'Nothing was counted in this time.',
  }
  const ofQueues = [
    named('Queue', 'queue'),
    amount('Created', 'createdCount'),
    ...attempts,
    amount('Dead letters', 'deadLetterCount'),
    amount('Expired', 'expiredCount'),
    amount('Skipped', 'skippedCount'),
    length('Longest delay', 'maxDelay'),
  ]
  const ofReceivers = [
    named('Receiver', 'receiver'),
    ...attempts,
    length('Mean duration', 'meanDuration'),
  ]
  return [
    card({ title: 'By queue', note: 'the most trouble first' }, table(queues, options, ofQueues)),
    card('By receiver', table(receivers, options, ofReceivers)),
  ]
}

const spanText = (duration: string | undefined): string =>
  duration === undefined ? '–' : formatSpan(durationMs(duration))
