// The events page: a namespace's recent events and its audit log.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '../api.ts'
import {
  card,
  errorAlert,
  loading,
  page,
  pill,
  resourceLink,
  sideBySide,
  table,
  when,
} from '../controls.ts'
import { word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import type { Route } from '../route.ts'
import type { PageProps } from '../session.ts'

type Event = Message<'Event'>
type AuditEvent = Message<'AuditEvent'>

const pageSize = '60'

export function Events({ route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const audit = session.may('ADMIN', namespace) ? h(AuditLog, { namespace }) : null
  return page('Events', null, sideBySide(h(RecentEvents, { route }), audit))
}

function RecentEvents({ route }: { readonly route: Route }): ComponentChildren {
  const at = path`/v1/namespaces/${route.namespace}/events`
  const { value, error } = useLive(at, 2_000, async (signal) => {
    return (await get<'ListEventsResponse'>(at, { pageSize }, signal)).events ?? []
  })
  const columns = [
    { title: 'When', cell: ({ time }: Event) => when(time) },
    { title: 'Type', cell: ({ type }: Event) => word(type, 'EVENT_TYPE') },
    { title: 'Resource', isLong: true, cell: (event: Event) => subjectOf(event, route) },
    { title: '', isLong: true, cell: ({ message }: Event) => message },
  ]
  const none = 'No events in the last hour.'
  const keyOf = ({ eventId = '' }: Event): string => eventId
  const list = value === undefined ? null : table(value, { keyOf, none }, columns)
  return card(
    `In ${route.namespace}`,
    errorAlert(error),
    list ?? (error === undefined && loading()),
  )
}

function subjectOf({ taskId, scheduleId, queueId }: Event, route: Route): ComponentChildren {
  if (taskId !== undefined) return resourceLink(route, 'tasks', taskId)
  if (scheduleId !== undefined) return resourceLink(route, 'schedules', scheduleId)
  return queueId && resourceLink(route, 'queues', queueId)
}

function AuditLog({ namespace }: { readonly namespace: string }): ComponentChildren {
  const { value, error } = useLive(`audit ${namespace}`, 5_000, async (signal) => {
    const query = { namespace, pageSize }
    return (
      (await get<'ListAuditEventsResponse'>('/v1/auditEvents', query, signal)).auditEvents ?? []
    )
  })
  const columns = [
    { title: 'When', cell: ({ time }: AuditEvent) => when(time) },
    { title: 'Actor', cell: ({ actor }: AuditEvent) => actor },
    { title: 'Method', cell: ({ method = '' }: AuditEvent) => method.replace(/^.*\//, '') },
    { title: 'Resource', isLong: true, cell: ({ resource }: AuditEvent) => resource },
    {
      title: '',
      cell: ({ statusCode = 0 }: AuditEvent) => (statusCode === 0 ? '' : pill('failed')),
    },
  ]
  const keyOf = ({ auditEventId = '' }: AuditEvent): string => auditEventId
  const none = 'No entries. Changes to single tasks are not audited.'
  const list = value === undefined ? null : table(value, { keyOf, none }, columns)
  return card('Audit log', errorAlert(error), list)
}
