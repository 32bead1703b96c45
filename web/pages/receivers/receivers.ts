// The receivers page. It shows the health and limits of each host or broker that tasks are
// delivered to, and the URLs that are disabled.

import { type ComponentChildren, h } from 'preact'
import { get, path, post } from '#web/api/api'
import {
  Action,
  callout,
  card,
  empty,
  loaded,
  longText,
  meter,
  page,
  pill,
  resourceLink,
  table,
  relativeTime,
} from '#web/controls/controls'
import { FormButton, type FormProps } from '#web/controls/form'
import { count } from '#web/text/format'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { receiverState as stateOf } from '#web/text/receiver-state'
import { linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import type { Column } from '#web/elements/table'
import { noteLine } from '../tasks/parts/cells.ts'
import { EditButton } from '#web/resources/edit'
import { connectionsText, type HostLimit, limitHostButton, makeHostEditable } from './host-limit.ts'
import { plural } from '#web/text/wording'

type Receiver = Message<'Receiver'>
type Disabled = Message<'DisabledTarget'>

interface Context {
  readonly route: Route
  readonly mayChange: boolean
  readonly after: () => Promise<void>
}

/**
 * For each receiver state, the badge's text and colour, and the phrase for the summary at the top
 * of the page. The most serious state comes first.
 */
const stateDisplays: Readonly<
  Record<string, readonly [name: string, tone: string, problem?: string]>
> = {
  'circuit open': ['down', 'bad', 'does not answer'],
  failing: ['failing', 'bad', 'fails most attempts'],
  disabled: ['URL disabled', 'bad', 'has a disabled URL'],
  throttled: ['throttled', 'warn', 'asks for fewer requests'],
  flaky: ['flaky', 'warn', 'fails some attempts'],
  ok: ['ok', 'good'],
  idle: ['idle', ''],
}
const rankOf = (receiver: Receiver): number => Object.keys(stateDisplays).indexOf(stateOf(receiver))

const rowsMax = 1_000
const namedMax = 3

export function Receivers({ route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}`
  const live = useLive(`receivers ${namespace}`, 3_000, async (signal) => {
    const query = { pageSize: String(rowsMax) }
    const [listed, disabled] = await Promise.all([
      get<'ListReceiversResponse'>(`${at}/receivers`, query, signal),
      get<'ListDisabledTargetsResponse'>(`${at}/disabledTargets`, query, signal),
    ])
    const receivers = (listed.receivers ?? []).toSorted((a, b) => rankOf(a) - rankOf(b))
    const isCut = Boolean(listed.nextPageToken ?? disabled.nextPageToken)
    return { receivers, disabled: disabled.targets ?? [], isCut }
  })
  const mayChange = session.mayCall('TargetService/SetHostLimit', namespace)
  const context = { route, mayChange, after: live.reload }
  const none = empty(
    'No attempts in the last 15 minutes',
    'A host appears here once a task calls it.',
  )
  return page(
    {
      title: 'Receivers',
      lead: 'The hosts and brokers that tasks call, over the last 15 minutes.',
    },
    mayChange && [
      limitHostButton(namespace, live.reload),
      h(FormButton, { label: 'Disable a URL', form: disableForm(context) }),
    ],
    loaded(live, ({ receivers, disabled, isCut }) => [
      renderSummary(receivers),
      isCut && callout('warn', `Only the first ${count(rowsMax)} are shown; schedctl lists all.`),
      h(
        'div',
        { class: 'card' },
        table(receivers, { keyOf: ({ host }) => host, none }, buildColumns(context)),
      ),
      disabled.length > 0 && card('Disabled URLs', disabledTable(disabled, context)),
    ]),
  )
}

function renderSummary(receivers: readonly Receiver[]): ComponentChildren {
  if (receivers.every((receiver) => stateOf(receiver) === 'idle')) return null
  const problems = receivers.flatMap((receiver) => {
    const problem = stateDisplays[stateOf(receiver)]?.[2]
    const { target, waitingCount } = receiver
    const waiting = waitingCount === undefined ? '' : ` (${plural(waitingCount, 'task')} ready)`
    return problem === undefined ? [] : [`${target} ${problem}${waiting}`]
  })
  if (problems.length === 0) return renderCalmSummary(receivers)
  const more = problems.length > namedMax ? `; and ${problems.length - namedMax} more` : ''
  return callout(
    stateDisplays[stateOf(receivers[0] ?? {})]?.[1] ?? '',
    `${problems.slice(0, namedMax).join('; ')}${more}.`,
  )
}

/** The counts live in the leaders' memory, so they cannot vouch for the time before a restart. */
function renderCalmSummary(receivers: readonly Receiver[]): ComponentChildren {
  const sum = (field: 'attemptCount' | 'failureCount'): number =>
    receivers.reduce((total, receiver) => total + Number(receiver[field] ?? 0), 0)
  const failed = sum('failureCount')
  const text = `${count(failed)} of ${plural(sum('attemptCount'), 'attempt')} failed.`
  return callout(failed === 0 ? 'good' : '', `${text} A restart or failover begins the count anew.`)
}

function buildColumns(context: Context): Column<Receiver>[] {
  const { route, mayChange } = context
  const buttons = (receiver: Receiver): ComponentChildren => {
    const { host = '', target = '', failureCount } = receiver
    const href = linkTo(route, { page: 'failures', query: { target } })
    const of = makeHostEditable({ ...receiver, namespace: route.namespace }, context.after)
    return h(
      'span',
      { class: 'row-buttons' },
      failureCount &&
        h('a', { class: 'button', href, 'aria-label': `Failures of ${host}` }, 'Failures'),
      mayChange && h(EditButton<HostLimit>, { label: 'Limit', name: `Limit ${host}`, of }),
    )
  }
  const tasksLink = ({ host, target = '' }: Receiver): ComponentChildren =>
    h('a', { href: linkTo(route, { page: 'tasks', query: { target } }) }, host)
  return [
    { title: 'Receiver', isLong: true, cell: (row) => [tasksLink(row), errorNote(row)] },
    { title: 'State', cell: stateCell },
    { title: 'Failure rate', cell: rateCell },
    { title: 'Limit', cell: (row) => [limitText(row.limit), connectionsNote(row)] },
    { title: '', isActions: true, cell: buttons },
  ]
}

function stateCell(receiver: Receiver): ComponentChildren {
  const [name = '', tone = ''] = stateDisplays[stateOf(receiver)] ?? []
  const { openTime, waitingCount } = receiver
  return [
    pill(name, tone),
    openTime &&
      noteLine(name === 'throttled' ? 'slowed down ' : 'circuit opened ', relativeTime(openTime)),
    waitingCount && noteLine(`${count(waitingCount)} ready`),
  ]
}

function rateCell({ host, attemptCount, failureCount = '0' }: Receiver): ComponentChildren {
  if (attemptCount === undefined) return '–'
  const percent = (100 * Number(failureCount)) / Number(attemptCount)
  const text = percent > 0 && percent < 1 ? '<1%' : `${Math.floor(percent)}%`
  const bar = meter(percent, 100, `Failure rate of ${host}`, percent < 50 ? 'warn' : 'bad')
  const rate = h('span', { class: 'failure-rate' }, h('span', null, text), bar)
  return [rate, noteLine(`of ${plural(attemptCount, 'attempt')}`)]
}

function errorNote({ lastError, lastFailureTime }: Receiver): ComponentChildren {
  return (
    lastError && noteLine('Last error ', relativeTime(lastFailureTime), ': ', longText(lastError))
  )
}

function limitText({
  maxDispatchesPerSecond: rate,
  maxConcurrentDispatches: atOnce,
}: Message<'RateLimit'> = {}): string {
  return [rate && `${rate}/s`, atOnce && `${atOnce} at a time`].filter(Boolean).join(', ') || 'none'
}

function connectionsNote({ connections, allowedConnections }: Receiver): ComponentChildren {
  const set = connectionsText(connections)
  const now = allowedConnections === undefined ? set : String(allowedConnections)
  return now && noteLine(`connections per node: ${now}`, set !== '' && set !== now && ` (${set})`)
}

function disableForm({ route, after }: Context): Omit<FormProps, 'close'> {
  const { namespace } = route
  return {
    title: 'Disable a URL',
    button: 'Disable',
    isDangerous: true,
    intro: 'Nothing is sent to it until it is enabled again. Its tasks fail when they are due.',
    fields: [
      { name: 'url', label: 'URL', hint: 'https://example.com/hook', isRequired: true },
      { name: 'credential', label: 'Credential of its requests', hint: 'none' },
      { name: 'reason', label: 'Reason' },
    ],
    command: ({ url = '', ...values }) =>
      schedctl('target disable', [url || 'URL'], { namespace, ...values }),
    async send(values, requestId) {
      await post(path`/v1/namespaces/${namespace}/disabledTargets`, { ...values, requestId })
      await after()
      return 'URL disabled.'
    },
  }
}

function disabledTable(
  rows: readonly Disabled[],
  { route, mayChange, after }: Context,
): ComponentChildren {
  const { namespace } = route
  const enable = ({ url = '', credential }: Disabled): ComponentChildren =>
    h(Action, {
      label: 'Enable again',
      name: `Enable again: ${url}`,
      command: schedctl('target enable', [url], { namespace, credential }),
      after,
      async act(requestId) {
        const at = path`/v1/namespaces/${namespace}/disabledTargets:enable`
        await post(at, { url, credential, requestId })
        return 'Enabled. Tasks that failed meanwhile are under Failures, to be retried.'
      },
    })
  return table(rows, { keyOf: ({ url, credential }) => `${credential} ${url}`, none: null }, [
    {
      title: 'URL',
      isLong: true,
      cell: ({ url, credential }) => [url, credential && ` with ${credential}`],
    },
    { title: 'Since', cell: ({ disableTime }) => relativeTime(disableTime) },
    { title: 'By', cell: ({ taskId }) => (taskId ? resourceLink(route, 'tasks', taskId) : 'hand') },
    { title: 'Reason', isLong: true, cell: ({ reason }) => longText(reason) },
    ...(mayChange ? [{ title: '', isActions: true, cell: enable }] : []),
  ])
}
