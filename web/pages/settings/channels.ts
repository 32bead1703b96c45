// The settings card for notification channels, which are the destinations of alerts.

import { resources } from '#proto/fields'
import { ApiError, get, path } from '#web/api/api'
import { FieldError } from '#web/controls/field-error'
import type { Message } from '#web/messages'
import { collectionPath, type Kind } from '#web/resources/kind'
import { type Listing, testButton } from '#web/resources/resource-list'
import { findKind, formSettings, kindSetting } from '#web/resources/table-settings'

type Channel = Message<'NotificationChannel'>

/** A channel that names a missing secret would fail at the first alert, when nobody is looking. */
async function checkReferences({ webhook = {} }: Channel, namespace: string): Promise<void> {
  const references = [
    ['webhook.signingSecret', resources.WebhookSecret, webhook.signingSecret],
    ['webhook.credential', resources.Credential, webhook.credential],
  ] as const
  for (const [field, kind, id] of references) {
    if (id === undefined) continue
    await get(collectionPath(kind, namespace) + path`/${id}`).catch((error: unknown) => {
      // The server judges any other failure when the channel is saved.
      if (!(error instanceof ApiError) || error.status !== 'NOT_FOUND') return
      throw new FieldError(field, `There is no ${kind.noun} ${id}. Create it under Secrets first.`)
    })
  }
}

export const channelKind: Kind<Channel> = {
  ...resources.NotificationChannel,
  check: checkReferences,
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
