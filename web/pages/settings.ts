// Settings: one tab for each group of resources that the user's role can see.

import { type ComponentChildren, h } from 'preact'
import { callout, card, empty, page, tabs } from '../controls.ts'
import { type Listing, ResourceCard } from '../resources/resource-list.ts'
import type { Resource } from '../resources/kind.ts'
import { linkTo } from '../route.ts'
import type { Method, PageProps } from '../session.ts'
import { ApiKeys } from '../settings/api-keys.ts'
import { ExportAndApply } from '../settings/apply.ts'
import { Backups } from '../settings/backups.ts'
import { calendars } from '../settings/calendars.ts'
import { channels } from '../settings/channels.ts'
import { connections } from '../settings/connections.ts'
import { credentials } from '../settings/credentials.ts'
import { AllNamespaces, ThisNamespace } from '../settings/namespaces.ts'
import { People } from '../settings/people.ts'
import { Rules } from '../settings/rules.ts'
import { Secrets } from '../settings/secrets.ts'

interface Section {
  readonly id: string
  readonly label: string
  /** The tab is shown only to users who may call this API method. */
  readonly needs: Method
  readonly content: (props: PageProps) => ComponentChildren
}

const renderResourceCard = <R extends Resource>(
  listing: Listing<R>,
  props: PageProps,
): ComponentChildren => h(ResourceCard<R>, { ...props, listing })

const noAccessControl = empty(
  'Access control is off',
  'Whoever reaches this cluster may do everything. ' +
    'To use keys and roles, set access.rootKeyFile in the configuration of the nodes.',
)

const sections: readonly Section[] = [
  {
    id: 'namespaces',
    label: 'Namespaces',
    needs: 'NamespaceService/GetNamespace',
    content: (props) => [
      h(ThisNamespace, props),
      props.session.mayCall('NamespaceService/ListNamespaces') && h(AllNamespaces, props),
    ],
  },
  {
    id: 'access',
    label: 'Access',
    needs: 'AccessService/ListApiKeys',
    content: (props) =>
      props.session.actor === 'anonymous'
        ? card('API keys', noAccessControl)
        : [h(ApiKeys, props), h(People, props)],
  },
  {
    id: 'secrets',
    label: 'Secrets',
    needs: 'SecretService/ListWebhookSecrets',
    content: (props) => [h(Secrets, props), renderResourceCard(credentials, props)],
  },
  {
    id: 'connections',
    label: 'Connections',
    needs: 'ConnectionService/ListConnections',
    content: (props) => renderResourceCard(connections, props),
  },
  {
    id: 'calendars',
    label: 'Calendars',
    needs: 'CalendarService/ListCalendars',
    content: (props) => renderResourceCard(calendars, props),
  },
  {
    id: 'notifications',
    label: 'Notifications',
    needs: 'NotificationService/ListNotificationRules',
    content: (props) => [renderResourceCard(channels, props), h(Rules, props)],
  },
  {
    id: 'backups',
    label: 'Backups',
    needs: 'ClusterService/ListBackups',
    content: (props) => h(Backups, props),
  },
  {
    id: 'apply',
    label: 'Export and apply',
    needs: 'ConfigService/ExportResources',
    content: (props) => h(ExportAndApply, props),
  },
]

export function Settings({ route, session }: PageProps): ComponentChildren {
  const here = route.id || 'namespaces'
  const shown = sections.filter(({ needs }) => session.mayCall(needs, route.namespace))
  const links = shown.map(({ id, label }) => ({
    label,
    href: linkTo(route, { id }),
    isCurrent: id === here,
  }))
  const isKnown = sections.some(({ id }) => id === here)
  const refusal = isKnown
    ? 'Your role does not include these settings.'
    : 'There are no such settings.'
  const content = shown.find(({ id }) => id === here)?.content({ route, session })
  return page('Settings', null, tabs('Settings', links), content ?? callout('warn', refusal))
}
