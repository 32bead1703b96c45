// The events page: what happened in a namespace lately, and who changed what.

import { type ComponentChildren, h } from 'preact'
import { path } from '#web/api/api'
import { plainMessage } from '#web/api/plain-message'
import { listAuditChanges, splitCamelCase } from './audit-change.ts'
import {
  chips,
  empty,
  absoluteTime,
  longText,
  page,
  pill,
  resourceLink,
  table,
  tabs,
  toolbar,
} from '#web/controls/controls'
import { describeAuditOutcome } from './audit-outcome.ts'
import { ClusterEvents, clusterEventsPath, clusterEventTypes } from './cluster-events.ts'
import { eventChips, typesOfChips } from './event-chips.ts'
import { formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import { changeFilter, type Paged, pagedCard, searchField, usePages } from '#web/controls/paged'
import { RangePicker, readRange } from '#web/controls/range'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { capitalized } from '#web/text/wording'

type Event = Message<'Event'>
type AuditEvent = Message<'AuditEvent'>

export function Events({ route, session }: PageProps): ComponentChildren {
  const { view = '' } = route.query
  const tab = (label: string, name: string) => {
    return { label, href: linkTo(route, { query: { view: name } }), isCurrent: name === view }
  }
  const mayAudit = session.mayCall('EventService/ListAuditEvents', route.namespace)
  const views = [
    tab('Recent events', ''),
    ...(session.may('VIEWER') ? [tab('Whole cluster', 'cluster')] : []),
    ...(mayAudit ? [tab('Audit log', 'audit')] : []),
  ]
  const content = { audit: AuditLog, cluster: AllClusterEvents }[view] ?? RecentEvents
  return page(
    { title: 'Events', lead: 'What happened lately, and who changed what.' },
    null,
    views.length > 1 && tabs('Views', views),
    h(content, { route, session }),
  )
}

function timeFilter(route: Route): Readonly<Record<string, string>> {
  const { since, until } = readRange(route).bounds()
  return { 'time.from': since, 'time.until': until }
}

// ---------------------------------------------------------------------------------------- events

function RecentEvents({ route, session }: PageProps): ComponentChildren {
  const { namespace, query } = route
  const chosen = (query['kinds'] ?? '').split(',').filter((kind) => eventChips.includes(kind))
  const filter = {
    types: typesOfChips(chosen),
    taskId: query['task'] ?? '',
    scheduleId: query['schedule'] ?? '',
    ...timeFilter(route),
  }
  const at = path`/v1/namespaces/${namespace}/events`
  const paged = usePages<'ListEventsResponse', Event>(route, at, filter, ({ events }) => events)
  const choose = (next: readonly string[]): void => changeFilter(route, { kinds: next.join() })
  const choices = eventChips.map((value) => ({ value, label: value }))
  const isNarrowed = chosen.length > 0 || filter.taskId !== '' || filter.scheduleId !== ''
  return [
    toolbar(
      chips('Kinds of events', choices, chosen, choose),
      searchField(route, 'task', 'Task id'),
      searchField(route, 'schedule', 'Schedule id'),
      h(RangePicker, { route }),
    ),
    session.may('VIEWER') && !isNarrowed && h(ClusterEvents, { route, filter: timeFilter(route) }),
    renderEventList(paged, route),
  ]
}

function AllClusterEvents({ route }: PageProps): ComponentChildren {
  const filter = { types: clusterEventTypes, ...timeFilter(route) }
  const paged = usePages<'ListEventsResponse', Event>(
    route,
    clusterEventsPath,
    filter,
    ({ events }) => events,
  )
  return [toolbar(h(RangePicker, { route })), renderEventList(paged, route)]
}

function renderEventList(paged: Paged<Event>, route: Route): ComponentChildren {
  const none = empty('No matching events', 'Events are kept for about an hour.')
  return pagedCard(paged, (rows) =>
    table(rows, { keyOf: (row) => row.eventId, none }, [
      { title: 'About', isLong: true, cell: (event) => renderEventSubject(event, route) },
      {
        title: 'Event',
        cell: ({ type }) => pill(formatEnum(type, 'EVENT_TYPE'), eventTypeToTone(String(type))),
      },
      { title: 'Time', cell: ({ time }) => absoluteTime(time) },
      { title: 'Details', isLong: true, cell: renderEventDetail },
    ]),
  )
}

function eventTypeToTone(type: string): string {
  if (/FAILED|LOST|FULL|DISABLED|EXPIRED/.test(type)) return 'bad'
  if (/RETRYING|OVERDUE|PAUSED|LATE/.test(type)) return 'warn'
  return /(?:TASK|BACKUP)_COMPLETED/.test(type) ? 'good' : ''
}

function renderEventDetail({ type, message, attempt }: Event): ComponentChildren {
  // An event carries the attempt's current state. Show the attempt's error only for failure events,
  // or it would also appear on earlier events such as the start.
  const isFailure = /RETRYING|FAILED|LOST/.test(String(type))
  return longText(message ?? (isFailure ? attempt?.error?.message : undefined))
}

function renderEventSubject(
  { taskId, scheduleId, queueId, namespace }: Event,
  route: Route,
): ComponentChildren {
  if (taskId !== undefined) return resourceLink(route, 'tasks', taskId)
  if (scheduleId !== undefined) return resourceLink(route, 'schedules', scheduleId)
  if (queueId !== undefined) return resourceLink(route, 'queues', queueId)
  return namespace ?? 'the cluster'
}

// ------------------------------------------------------------------------------------- audit log

function AuditLog({ route, session }: PageProps): ComponentChildren {
  const { namespace, query } = route
  // Pauses of the cluster and backups are in no namespace, so they would be hidden otherwise.
  const seesAll = session.mayCall('EventService/ListAuditEvents')
  const isAll = seesAll && query['scope'] !== 'namespace'
  const filter = {
    namespace: isAll ? '' : namespace,
    actor: query['actor'] ?? '',
    resource: query['resource'] ?? '',
    ...timeFilter(route),
  }
  const paged = usePages<'ListAuditEventsResponse', AuditEvent>(
    route,
    '/v1/auditEvents',
    filter,
    (page) => page.auditEvents,
  )
  const scope = chips(
    'Scope',
    [{ value: 'namespace', label: `only namespace ${namespace}` }],
    isAll ? [] : ['namespace'],
    ([next = '']) => changeFilter(route, { scope: next }),
  )
  const none = empty('No matching entries', 'Changes to single tasks are not audited.')
  return [
    toolbar(
      searchField(route, 'resource', 'Resource: queues/'),
      searchField(route, 'actor', 'Actor: key/deploy'),
      seesAll && scope,
      h(RangePicker, { route }),
    ),
    pagedCard(paged, (rows) =>
      table(rows, { keyOf: (row) => row.auditEventId, none }, [
        { title: 'Action', isLong: true, cell: (entry) => renderAuditAction(entry, isAll) },
        { title: 'Change', isLong: true, cell: renderAuditChanges },
        {
          title: 'By',
          isLong: true,
          cell: ({ actor, sourceAddress }) => [actor, note(sourceAddress?.replace(/:\d+$/, ''))],
        },
        { title: 'Time', cell: ({ time }) => absoluteTime(time) },
      ]),
    ),
  ]
}

const note = (text: ComponentChildren): ComponentChildren => h('div', { class: 'note' }, text)

function renderAuditAction(entry: AuditEvent, showsNamespace: boolean): ComponentChildren {
  const { method = '', resource, namespace, operation } = entry
  const outcome = describeAuditOutcome(entry)
  return [
    `${capitalized(splitCamelCase(method.replace(/^.*\//, '')))} `,
    outcome && pill(...outcome),
    note([showsNamespace && namespace, resource].filter(Boolean).join(': ')),
    operation?.error && note(longText(plainMessage(operation.error.message))),
  ]
}

/** The number of changed fields that are shown before the rest are collapsed. */
const changesShownMax = 4

function renderAuditChanges(entry: AuditEvent): ComponentChildren {
  const lines = listAuditChanges(entry).map(([field, value, before]) =>
    h(
      'li',
      null,
      h('span', null, `${field}: `),
      h('code', null, value),
      before !== undefined && h('span', null, ' (was ', h('code', null, before), ')'),
    ),
  )
  if (lines.length === 0) return null
  const rest = lines.slice(changesShownMax)
  return h(
    'div',
    { class: 'changes' },
    h('ul', null, lines.slice(0, changesShownMax)),
    rest.length > 0 &&
      h('details', null, h('summary', null, `${rest.length} more`), h('ul', null, rest)),
  )
}
