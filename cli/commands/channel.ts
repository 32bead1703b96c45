// `schedctl channel …`: where notifications are sent.

import type { MessageInputs } from '#proto'
import { clearable, command, type Options, repeatable, required } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags } from '../options/request-options.ts'
import { channelKind, channelKinds } from '../views/notification-kinds.ts'
import type { Session } from '../session/session.ts'
import { msOf } from '../input/times.ts'
import { camelCase, fileBytes, kebabCase, parseName, secretFrom } from '../input/values.ts'

export const smtpSecurities = ['STARTTLS', 'TLS', 'NONE'] as const

const definitionOptions = {
  '--secret-file <file>': 'file with the URL, routing key or SMTP password; - for stdin',
  '--signing-secret <name>': clearable('webhook: secret to sign with'),
  '--credential <name>': clearable('webhook: credential to authenticate with'),
  '--relay <host:port>': 'email: SMTP relay',
  '--security <mode>': 'email: starttls (default), tls or none',
  '--from <address>': 'email: sender',
  '--to <address>': repeatable('email: recipient'),
  '--username <name>': clearable('email: user to log in as'),
  '--ca <file>': clearable("email: CA to trust instead of the system's (PEM)"),
  '--events-url <url>': clearable('pagerduty: another endpoint of the Events API'),
  ...flags.description,
  ...flags.requestId,
}

type DefinitionOptions = Options<typeof definitionOptions>
type Kind = (typeof channelKinds)[number]

const secretField = { webhook: 'url', slack: 'url', email: 'password', pagerduty: 'routing_key' }

/** The kind that each option belongs to, and its field there. */
const kindOptions = {
  signingSecret: ['webhook', 'signing_secret'],
  credential: ['webhook', 'credential'],
  relay: ['email', 'relay'],
  security: ['email', 'security'],
  from: ['email', 'from'],
  to: ['email', 'to'],
  username: ['email', 'username'],
  ca: ['email', 'ca_pem'],
  eventsUrl: ['pagerduty', 'url'],
} as const

export const channelCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a channel; its secret is read from stdin or --secret-file',
    options: { '--kind <kind>': required(channelKinds.join(', ')), ...definitionOptions },
    examples: [
      'channel create team --kind slack --secret-file slack-url.txt',
      'channel create on-call --kind pagerduty --secret-file routing-key.txt',
      'channel create ops --kind email --relay smtp.example.com:587 ' +
        '--from schedd@example.com --to ops@example.com',
    ],
    async run({ write, done, out, namespace }, options, channelId) {
      const kind = parseName(options.kind, '--kind', channelKinds)
      const needsSecret = kind !== 'email' || options.username !== undefined
      const given = needsSecret ? { secretFile: '-', ...options } : options
      const { channel } = await definitionOf(kind, given)
      const request = { channel: { ...channel, namespace, channelId } }
      const response = await write('CreateNotificationChannel', request)
      await done(channelKind, response.channel, `channel/${channelId} created`)
      out.note(`send a sample with: schedctl -n ${namespace} channel test ${channelId}`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a channel',
    options: { ...definitionOptions, ...flags.etag },
    examples: ['channel update team --secret-file new-url.txt'],
    async run({ call, write, done, namespace }, options, channelId) {
      const current = await call('GetNotificationChannel', { namespace, channelId })
      const { channel, paths } = await definitionOf(current.channel?.kind as Kind, options)
      assertChanges(paths, '--secret-file')
      const named = { ...channel, namespace, channelId, etag: options.etag ?? '' }
      const request = { channel: named, updateMask: { paths } }
      const response = await write('UpdateNotificationChannel', request)
      await done(channelKind, response.channel, `channel/${channelId} changed: ${paths.join(', ')}`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a channel, without its secret',
    examples: ['channel get team'],
    async run({ call, show, namespace }, _, channelId) {
      const { channel } = await call('GetNotificationChannel', { namespace, channelId })
      await show(channelKind, channel)
    },
  }),
  command({
    usage: 'list',
    summary: 'list channels',
    examples: ['channel list'],
    run: ({ list, namespace }) =>
      list(channelKind, 'ListNotificationChannels', 'channels', { namespace }),
  }),
  command({
    usage: 'test <id>',
    summary: 'send a sample notification; exit code 1 if it is not accepted',
    examples: ['channel test team'],
    run: (session, _, channelId) => testChannel(session, channelId),
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete a channel that no rule uses',
    options: { ...flags.ifExists, ...flags.requestId },
    examples: ['channel delete team'],
    async run({ write, out, namespace }, { ifExists = false }, channelId) {
      await write('DeleteNotificationChannel', { namespace, channelId, allowMissing: ifExists })
      out.line(`channel/${channelId} deleted`)
    },
  }),
]

export async function testChannel({ call, out, namespace }: Session, channelId: string) {
  const { error, duration } = await call('TestNotificationChannel', { namespace, channelId })
  if (error === null) {
    out.line(`channel/${channelId} accepted a sample (${Math.round(msOf(duration))} ms)`)
    return
  }
  out.line(`channel/${channelId} fails: ${error.message}`)
  process.exitCode = exitCodes.failed
}

async function definitionOf(kind: Kind, options: DefinitionOptions) {
  const { description, secretFile, security, ca, username } = options
  const converted = {
    ...options,
    security: security && `SMTP_SECURITY_${parseName(security, '--security', smtpSecurities)}`,
    ca: ca && fileBytes(ca, '--ca').toString(),
  }
  const fields = new Map<string, unknown>()
  for (const [option, [owner, field]] of Object.entries(kindOptions)) {
    const value = converted[option as keyof typeof kindOptions]
    if (value === undefined) continue
    if (owner !== kind) throw foreign(option, { owner, kind })
    fields.set(field, value)
  }
  if (username === '') fields.set('password', '')
  if (secretFile !== undefined) {
    const secret = await secretFrom(secretFile, `a channel of the kind ${kind}`)
    if (secret.trim() === '') throw noSecret(kind)
    fields.set(secretField[kind], kind === 'email' ? secret : secret.trim())
  }
  const paths = [...fields.keys()].map((field) => `${kind}.${field}`)
  if (description !== undefined) paths.push('description')
  const settings = Object.fromEntries(
    [...fields].map(([field, value]) => [camelCase(field), value]),
  )
  const channel: MessageInputs['NotificationChannel'] = {
    description: description ?? '',
    [kind]: settings,
  }
  return { channel, paths }
}

function noSecret(kind: Kind): UsageError {
  const why = `a channel of the kind ${kind} needs its ${secretField[kind].replace('_', ' ')}`
  return new UsageError('the secret is empty', why, 'pipe it in, or name its file in --secret-file')
}

function foreign(option: string, { owner, kind }: { owner: Kind; kind: Kind }): UsageError {
  const flag = `--${kebabCase(option.replaceAll(/[A-Z]/g, '_$&'))}`
  const why = `this channel is of the kind ${kind}`
  return new UsageError(`${flag} is an option of ${owner} channels`, why, 'leave it out')
}
