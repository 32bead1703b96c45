// The events of the cluster itself, which belong to no namespace: pauses, backups and nodes.

import { type ComponentChildren, h } from 'preact'
import { get, type Query } from '#web/api/api'
import { useLive } from '#web/api/live'
import { linkTo, type Route } from '#web/browser/route'
import { card, loaded, longText, relativeTime, table } from '#web/controls/controls'
import type { Message } from '#web/messages'
import { formatEnum } from '#web/text/format'
import { capitalized } from '#web/text/wording'

type Event = Message<'Event'>

export const clusterEventsPath = '/v1/namespaces/-/events'

/** LEADER_CHANGED is omitted, because one dead node causes it for every shard that it led. */
export const clusterEventTypes: readonly string[] = [
  ...['NODE_UP', 'NODE_DOWN', 'CLOCK_SKEW', 'CLUSTER_PAUSED', 'CLUSTER_RESUMED'],
  ...['BACKUP_COMPLETED', 'BACKUP_FAILED'],
].map((type) => `EVENT_TYPE_${type}`)

/** A node's event has a whole sentence as its message. A pause has only its reason. */
function renderEvent({ type = 'EVENT_TYPE_UNSPECIFIED', message }: Event): ComponentChildren {
  const name = capitalized(formatEnum(type, 'EVENT_TYPE'))
  if (message === undefined) return name
  return /NODE|CLOCK/.test(type) ? message : [name, h('div', { class: 'note' }, longText(message))]
}

/** Shows the newest events that match `filter`, and links to the others. */
export function ClusterEvents(props: {
  readonly route: Route
  readonly filter?: Query
}): ComponentChildren {
  const { route, filter } = props
  const { range = '' } = route.query
  const live = useLive(`cluster events ${range}`, 5_000, (signal) => {
    const query = { ...filter, pageSize: '5', types: clusterEventTypes }
    return get<'ListEventsResponse'>(clusterEventsPath, query, signal)
  })
  const href = linkTo(route, { page: 'events', query: { view: 'cluster', range } })
  return card(
    { title: 'Events of the cluster', actions: h('a', { href }, 'Show all') },
    loaded(live, ({ events = [] }) =>
      table(events, { keyOf: (row) => row.eventId, none: 'None lately.' }, [
        { title: 'Event', isLong: true, cell: renderEvent },
        { title: 'When', isNumber: true, cell: ({ time }) => relativeTime(time) },
      ]),
    ),
  )
}
