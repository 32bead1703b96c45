// Settings: one tab for each group of resources that the user's role can see.

import { type ComponentChildren, h } from 'preact'
import { callout, card, empty, page, tabs } from '#web/controls/controls'
import { type Listing, ResourceCard } from '#web/resources/resource-list'
import type { Resource } from '#web/resources/kind'
import { linkTo } from '#web/browser/route'
import type { Method, PageProps } from '#web/api/session'
import { ApiKeys } from './api-keys.ts'
import { ExportAndApply } from './apply.ts'
import { Backups } from './backups.ts'
import { calendars } from './calendars.ts'
import { channels } from './channels.ts'
import { connections } from './connections.ts'
import { credentials } from './credentials.ts'
import { AllNamespaces, ThisNamespace } from './namespaces.ts'
import { People } from './people.ts'
import { Rules } from './rules.ts'
import { Secrets } from './secrets.ts'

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
