// Prevents deleting a secret or credential that a notification channel uses, because a broken
// channel could not report its own failure. Broker connections do not prevent a deletion, since a
// connection without its credential is visibly impaired.

import { decodePublicChannel } from '#engine/catalog/secrets/channel-record'
import { idOf, keyPrefix } from '#machine'
import type { ResourceType } from '../service/crud.ts'
import { busyError } from '../service/errors.ts'

/** The maximum number of channels that the error lists. */
const namedMax = 5

export function createChannelUseCheck(
  kind: 'secret' | 'credential',
): NonNullable<ResourceType<object>['assertUnused']> {
  const field = kind === 'secret' ? 'signingSecret' : 'credential'
  return async ({ store: { table } }, { namespace, id, key }) => {
    const channels = table
      .list('channel', keyPrefix(namespace))
      .filter((record) => decodePublicChannel(record).webhook?.[field] === id)
    const users = channels.slice(0, namedMax)
    if (users.length === 0) return
    const names = users.map((user) => `${user.kind} ${idOf(user.key)}`).join(', ')
    throw busyError(kind, key, `${kind} ${key} is used by ${names}; change or delete them first`)
  }
}
