// Notification channels: where the messages of rules go.

import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { type Listing, testButton } from '../resources/resource-list.ts'
import { codecs, enumOf, fromFile, ofKind, secretSetting } from '../resources/setting.ts'

type Channel = Message<'NotificationChannel'>

const kinds = [
  ['slack', 'Slack'],
  ['email', 'Email'],
  ['pagerduty', 'PagerDuty'],
  ['webhook', 'Webhook'],
] as const
const kindOf = (one: Channel) => kinds.find(([name]) => one[name] !== undefined) ?? kinds[0]

const securities = [
  ['starttls', 'STARTTLS'],
  ['tls', 'TLS'],
  ['none', 'None'],
] as const
const half = { isHalf: true }
const needed = { isHalf: true, isRequired: true }

export const channelKind: Kind<Channel> = {
  noun: 'channel',
  command: 'channel',
  field: 'channel',
  idField: 'channelId',
  collection: 'notificationChannels',
  listField: 'channels',
  changedBy: 'NotificationService/UpdateNotificationChannel',
  virtualValues: (one) => ({
    kind: kindOf(one)[0],
    ...(one.email?.security === undefined && { 'email.security': 'starttls' }),
  }),
  settings: [
    { name: 'kind', label: 'Kind', option: 'kind', choices: kinds, isVirtual: true, isFixed: true },
    ...ofKind('slack', [secretSetting('url', 'URL of the incoming webhook', 'url.txt')]),
    ...ofKind('email', [
      {
        name: 'relay',
        label: 'SMTP relay',
        option: 'relay',
        hint: 'smtp.example.com:587',
        ...needed,
      },
      {
        name: 'security',
        label: 'Encryption',
        option: 'security',
        choices: securities,
        codec: enumOf('SMTP_SECURITY'),
        ...half,
      },
      { name: 'from', label: 'From', option: 'from', ...needed },
      { name: 'to', label: 'To', option: 'to', codec: codecs.list, ...needed },
      { name: 'username', label: 'User', option: 'username', ...half },
      { ...secretSetting('password', 'Password', 'password.txt'), isRequired: false, ...half },
      {
        name: 'caPem',
        label: 'CA to trust (PEM)',
        option: 'ca',
        codec: fromFile('ca.pem'),
        isLong: true,
        section: 'A private CA',
      },
    ]),
    ...ofKind('pagerduty', [
      secretSetting('routingKey', 'Integration key', 'key.txt'),
      { name: 'url', label: 'Events URL', option: 'events-url', hint: "PagerDuty's own" },
    ]),
    ...ofKind('webhook', [
      secretSetting('url', 'URL', 'url.txt'),
      {
        name: 'signingSecret',
        label: 'Signing secret',
        option: 'signing-secret',
        hint: 'default',
        ...half,
      },
      { name: 'credential', label: 'Credential', option: 'credential', hint: 'none', ...half },
    ]),
    { name: 'description', label: 'Description', option: 'description' },
  ],
}

export const channels: Listing<Channel> = {
  kind: channelKind,
  title: 'Channels',
  initial: { kind: 'slack', 'email.security': 'starttls' },
  purpose: 'A channel is where alerts go: Slack, email, PagerDuty or a webhook. Create one first.',
  columns: [
    { title: 'Kind', cell: (one) => kindOf(one)[1] },
    {
      title: 'Sends to',
      isLong: true,
      cell: (one) => one.email?.to?.join(', ') ?? one.destination,
    },
  ],
  moreActions: (one) => testButton(channelKind, one, 'accepted a sample'),
  consequence: ({ channelId }) => `${channelId} and its secret are deleted, unless a rule uses it.`,
}
