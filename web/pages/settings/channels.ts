// The settings card for notification channels, which are the destinations of alerts.

import { resources } from '#proto/fields'
import type { Message } from '#web/messages'
import type { Kind } from '#web/resources/kind'
import { type Listing, testButton } from '#web/resources/resource-list'
import { findKind, formSettings, kindSetting } from '#web/resources/table-settings'

type Channel = Message<'NotificationChannel'>

export const channelKind: Kind<Channel> = {
  ...resources.NotificationChannel,
  virtualValues: (one) => ({
    kind: findKind('NotificationChannel', one).name,
    ...(one.email?.security === undefined && { 'email.security': 'starttls' }),
  }),
  settings: [
    { ...kindSetting('NotificationChannel'), option: 'kind' },
    ...formSettings('NotificationChannel', { titles: { advanced: 'A private CA' } }),
  ],
}

export const channels: Listing<Channel> = {
  kind: channelKind,
  title: 'Channels',
  initial: { kind: 'slack', 'email.security': 'starttls' },
  purpose: 'A channel is where alerts go: Slack, email, PagerDuty or a webhook. Create one first.',
  columns: [
    { title: 'Kind', cell: (one) => findKind('NotificationChannel', one).label },
    {
      title: 'Sends to',
      isLong: true,
      cell: (one) => one.email?.to?.join(', ') ?? one.destination,
    },
  ],
  moreActions: (one) => testButton(channelKind, one, 'accepted a sample'),
  consequence: ({ channelId }) => `${channelId} and its secret are deleted, unless a rule uses it.`,
}
