// `schedctl channel …` manages channels, which are the destinations of notifications.

import { findChoosablePart, offeredFields } from '#proto/fields'
import { spanToMs } from '../input/times.ts'
import { parseName, snakeCase } from '../input/values.ts'
import {
  type Definition,
  findOptionOfOtherKind,
  type GivenOptions,
  readDefinition,
} from '../options/resource-options.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { command, required } from '../session/command.ts'
import type { Session } from '../session/session.ts'
import { channelKind, channelKinds } from '../views/notification-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('NotificationChannel', channelKind)

export const channelCommands = [
  standard.create({
    summary: 'create a channel; its secret is read from stdin or --secret-file',
    examples: [
      'channel create team --kind slack --secret-file slack-url.txt',
      'channel create on-call --kind pagerduty --secret-file routing-key.txt',
      'channel create ops --kind email --relay smtp.example.com:587 ' +
        '--from schedd@example.com --to ops@example.com',
    ],
    options: { '--kind <kind>': required(channelKinds.join(', ')) },
    read(options) {
      const kind = parseName(options.kind, '--kind', channelKinds)
      const needsSecret = kind !== 'email' || options['username'] !== undefined
      return readChannel(kind, needsSecret ? { secretFile: '-', ...options } : options)
    },
    advise: (_, namespace, id) => `send a sample with: schedctl -n ${namespace} channel test ${id}`,
  }),
  standard.update({
    examples: ['channel update team --secret-file new-url.txt'],
    sampleOption: '--secret-file',
    async read(options, { call, namespace }, channelId) {
      const { channel } = await call('GetNotificationChannel', { namespace, channelId })
      return await readChannel(channel?.kind ?? '', options)
    },
  }),
  standard.get({ summary: 'show a channel, without its secret', examples: ['channel get team'] }),
  standard.list({ examples: ['channel list'] }),
  command({
    usage: 'test <id>',
    summary: 'send a sample notification; exit code 1 if it is not accepted',
    examples: ['channel test team'],
    run: (session, _, channelId) => testChannel(session, channelId),
  }),
  standard.delete({
    summary: 'delete a channel that no rule uses',
    examples: ['channel delete team'],
  }),
]

export async function testChannel({ call, out, namespace }: Session, channelId: string) {
  const { error, duration } = await call('TestNotificationChannel', { namespace, channelId })
  if (error === null) {
    out.line(`channel/${channelId} accepted a sample (${Math.round(spanToMs(duration))} ms)`)
    return
  }
  out.line(`channel/${channelId} fails: ${error.message}`)
  process.exitCode = exitCodes.failed
}

async function readChannel(kind: string, options: GivenOptions): Promise<Definition> {
  assertOptionsFitKind(kind, options)
  const secretUser = `a channel of the kind ${kind}`
  const { message, paths } = await readDefinition('NotificationChannel', options, {
    kind,
    secretUser,
  })
  const settings = (message[kind] ??= {}) as Record<string, string | undefined>
  const secretName = findSecretName(kind)
  const secret = settings[secretName]
  if (secret?.trim() === '') {
    const why = `${secretUser} needs its ${snakeCase(secretName).replace('_', ' ')}`
    throw new UsageError(
      'the secret is empty',
      why,
      'pipe it in, or name its file in --secret-file',
    )
  }
  // Spaces may be part of a password, but not of a URL or a key.
  if (secret !== undefined && kind !== 'email') settings[secretName] = secret.trim()
  // Removing the user also removes the stored password.
  if (secret === undefined && settings['username'] === '') paths.push('email.password')
  return { message, paths }
}

/** The field that `--secret-file` sets in a channel of this kind. */
function findSecretName(kind: string): string {
  const field = offeredFields('NotificationChannel').find(
    (one) => one.syntax === 'secret' && findChoosablePart(one) === kind,
  )
  return field?.path.slice(`${kind}.`.length) ?? ''
}

function assertOptionsFitKind(kind: string, options: GivenOptions): void {
  const other = findOptionOfOtherKind('NotificationChannel', options, kind)
  if (other === undefined) return
  const what = `--${other.option} is an option of ${other.owner} channels`
  throw new UsageError(what, `this channel is of the kind ${kind}`, 'leave it out')
}
