// Opens a connection to one Redis server, authenticates, and checks that it accepts writes.

import type { Redis } from 'ioredis'
import { notAdmitted, tlsOptions, unreachable } from './driver-support.ts'
import { type Endpoint, messageOf, OpenError, type PublisherOptions } from './publisher.ts'

export type RedisLibrary = Pick<typeof import('ioredis'), 'Redis'>

export interface RedisNode {
  readonly redis: Redis
  readonly endpoint: Endpoint
  readonly version: string
}

/** Rejects with an OpenError, also when the server is a replica. */
export async function openNode(
  library: RedisLibrary,
  options: PublisherOptions,
): Promise<RedisNode> {
  const { endpoint, credential, openTimeoutMs } = options
  const basic = credential?.type === 'basic' ? credential : undefined
  const redis = new library.Redis({
    host: endpoint.address,
    port: endpoint.port,
    db: Number(options.options['db'] ?? 0),
    connectionName: 'schedd',
    connectTimeout: openTimeoutMs,
    lazyConnect: true,
    retryStrategy: () => null,
    // The ready check needs INFO, which a user may be denied; `roleOf` and PING do not.
    enableReadyCheck: false,
    // A command is sent over this connection or not at all.
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    ...(options.tls ? { tls: tlsOptions(options) } : {}),
    // Without a user name it is the password of the user `default`.
    ...(basic?.username ? { username: basic.username } : {}),
    ...(basic && { password: basic.password }),
  })
  const place = `${endpoint.host}:${endpoint.port}`
  let first: Error | undefined
  redis.on('error', (error: Error) => {
    first ??= error
  })
  try {
    await redis.connect()
    await redis.ping().catch(unlessForbidden)
    const { isReplica, version } = await roleOf(redis)
    if (isReplica) throw new OpenError('CONNECT', `${place} is a replica, which takes no messages`)
    return { redis, endpoint, version }
  } catch (error) {
    redis.disconnect()
    const cause = first ?? error
    if (cause instanceof OpenError) throw cause
    if (!isReply(cause)) throw unreachable(cause, place)
    const why = messageOf(cause)
    if (isTransient.test(why))
      throw new OpenError('CONNECT', `${place} is not ready (${why})`, cause)
    throw notAdmitted(place, why, cause)
  }
}

/** An error reply: the server did nothing. */
export function isReply(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

/** Transient errors: this server or another one will take messages later. */
const isTransient = /^(LOADING|MASTERDOWN|BUSY|CLUSTERDOWN|TRYAGAIN) /

function unlessForbidden(error: unknown): void {
  if (!messageOf(error).startsWith('NOPERM ')) throw error
}

/** `version` is '' if the server does not report it. */
async function roleOf(redis: Redis): Promise<{ isReplica: boolean; version: string }> {
  // HELLO is allowed to every user, but there is none before Redis 6.2 without an argument.
  const pairs = await redis.call('HELLO').catch(() => undefined)
  if (Array.isArray(pairs)) {
    const of = (name: string): string => String(pairs[pairs.indexOf(name) + 1] ?? '')
    // A replica in a cluster is usable: it redirects writes with MOVED.
    const isReplica = of('role') === 'replica' && of('mode') !== 'cluster'
    return { isReplica, version: of('version') }
  }
  const info = await redis.info().catch(() => '')
  const of = (name: string): string => new RegExp(`^${name}:(\\S+)`, 'm').exec(info)?.[1] ?? ''
  const isReplica = of('role') === 'slave' && of('cluster_enabled') !== '1'
  return { isReplica, version: of('redis_version') }
}
