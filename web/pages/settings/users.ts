// Finds the channels and connections that use a secret or credential, so that the user can be
// warned before deleting it.

import { path } from '#web/api/api'
import type { Message } from '#web/messages'
import { listAll } from '#web/resources/resource-list'

/**
 * Returns a sentence, with a leading space, that names the resources that use the secret or
 * credential. Returns '' if there are none. Tasks are not searched.
 */
export async function describeDependents(
  namespace: string,
  kind: 'secret' | 'credential',
  id: string,
): Promise<string> {
  const list = <R>(name: string, field = name) =>
    listAll<R>(path`/v1/namespaces/${namespace}/${name}`, field)
  const [channels, connections] = await Promise.all([
    list<Message<'NotificationChannel'>>('notificationChannels', 'channels'),
    list<Message<'Connection'>>('connections'),
  ])
  const usedBy = ({ webhook }: Message<'NotificationChannel'>): string | undefined =>
    webhook && (kind === 'secret' ? (webhook.signingSecret ?? 'default') : webhook.credential)
  const field = kind === 'secret' ? 'signingSecret' : 'credential'
  const users = [
    ...channels.filter((one) => usedBy(one) === id).map(({ channelId }) => `channel ${channelId}`),
    ...connections
      .filter(({ credential }) => kind === 'credential' && credential === id)
      .map(({ connectionId }) => `connection ${connectionId}`),
  ]
  const isHeld = channels.some((one) => one.webhook?.[field] === id)
  const held = isHeld ? ' It cannot be deleted while a channel names it.' : ''
  return users.length === 0 ? '' : ` It is used by ${users.join(', ')}.${held}`
}
