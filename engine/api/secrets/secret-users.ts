// Refuses to delete a secret or credential that a channel names: a channel that cannot send could
// not even report that. A connection without its credential shows as impaired, so it holds none.

import { shownChannel } from '#engine/catalog/secrets/channel-record'
import { idOf, keyPrefix } from '#machine'
import type { ResourceType } from '../service/crud.ts'
import { busy } from '../service/errors.ts'

/** Users that a refusal names. */
const namedMax = 5

export function unlessNamed(
  kind: 'secret' | 'credential',
): NonNullable<ResourceType<object>['assertUnused']> {
  const field = kind === 'secret' ? 'signingSecret' : 'credential'
  return async ({ store: { table } }, { namespace, id, key }) => {
    const channels = table
      .list('channel', keyPrefix(namespace))
      .filter((record) => shownChannel(record).webhook?.[field] === id)
    const users = channels.slice(0, namedMax)
    if (users.length === 0) return
    const names = users.map((user) => `${user.kind} ${idOf(user.key)}`).join(', ')
    throw busy(kind, key, `${kind} ${key} is used by ${names}; change or delete them first`)
  }
}
