// A connection to one server of Redis.
// Owns: letting itself in, and whether the server takes what is written.  Does not: publish
// (redis.ts), reconnect (BROKER-3).

import type { Redis } from 'ioredis'
import { tlsOptions, unreachable } from './driver-support.ts'
import { type Endpoint, messageOf, OpenError, type PublisherOptions } from './publisher.ts'

export interface RedisLibrary {
  readonly Redis: typeof Redis
}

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
  const redis = new library.Redis({
    host: endpoint.address,
    port: endpoint.port,
    db: Number(options.options['db'] ?? 0),
    connectionName: 'schedd',
    connectTimeout: openTimeoutMs,
    lazyConnect: true,
    retryStrategy: () => null,
    // It needs INFO, which a user may not have; `roleOf` and a PING do without.
    enableReadyCheck: false,
    // What was not sent over this connection is not sent at all.
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    ...(options.tls ? { tls: tlsOptions(options) } : {}),
    // Without a user name it is the password of the user `default`.
    ...(credential?.type === 'basic' && credential.username !== ''
      ? { username: credential.username }
      : {}),
    ...(credential?.type === 'basic' ? { password: credential.password } : {}),
  })
  const place = `${endpoint.host}:${endpoint.port}`
  let first: Error | undefined
  redis.on('error', (error: Error) => {
    first ??= error
  })
  try {
    await redis.connect()
    await redis.ping().catch(unlessForbidden)
    const { isReplica, version } = await askForRole(redis)
    if (isReplica) throw new OpenError('CONNECT', `${place} is a replica, which takes no messages`)
    return { redis, endpoint, version }
  } catch (error) {
    redis.disconnect()
    const cause = first ?? error
    if (cause instanceof OpenError) throw cause
    if (!isReply(cause)) throw unreachable(cause, place)
    const why = messageOf(cause)
    if (isPassing.test(why)) throw new OpenError('CONNECT', `${place} is not ready (${why})`, cause)
    throw new OpenError('CONFIGURATION', `${place} does not let us in (${why})`, cause)
  }
}

/** An error that the server answered: it did nothing. */
export function isReply(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

/** Of a server that will take messages by and by, or of which another one will. */
const isPassing = /^(LOADING|MASTERDOWN|BUSY|CLUSTERDOWN|TRYAGAIN) /

function unlessForbidden(error: unknown): void {
  if (!messageOf(error).startsWith('NOPERM ')) throw error
}

interface Role {
  readonly isReplica: boolean
  /** '' : it does not say. */
  readonly version: string
}

async function askForRole(redis: Redis): Promise<Role> {
  // HELLO is allowed to every user, but there is none before Redis 6.2 without an argument.
  const pairs = await redis.call('HELLO').catch(() => undefined)
  if (Array.isArray(pairs)) {
    const of = (name: string): string => String(pairs[pairs.indexOf(name) + 1] ?? '')
    // In a cluster a replica names who takes a message: MOVED.
    return {
      isReplica: of('role') === 'replica' && of('mode') !== 'cluster',
      version: of('version'),
    }
  }
  const info = await redis.info().catch(() => '')
  const of = (name: string): string => new RegExp(`^${name}:(\\S+)`, 'm').exec(info)?.[1] ?? ''
  const isReplica = of('role') === 'slave' && of('cluster_enabled') !== '1'
  return { isReplica, version: of('redis_version') }
}
