// Opens a connection to one Redis server, authenticates, and checks that it accepts writes.

import type { Redis } from 'ioredis'
import { toAccessDeniedError, buildTlsOptions, toConnectError } from './driver-support.ts'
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
    // The ready check needs INFO, which a user may be denied; `queryRole` and PING do not.
    enableReadyCheck: false,
    // A command is sent over this connection or not at all.
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    ...(options.tls ? { tls: buildTlsOptions(options) } : {}),
    // Without a user name, Redis checks the password against the user `default`.
    ...(basic?.username ? { username: basic.username } : {}),
    ...(basic && { password: basic.password }),
  })
  const place = `${endpoint.host}:${endpoint.port}`
  let first: Error | undefined
  redis.on('error', (error: Error) => {
    first ??= error
  })
  // The library's timeout covers only the TCP handshake, which the kernel completes even if the
  // server hangs. This one covers the whole opening.
  const silence = Promise.withResolvers<never>()
  const timer = setTimeout(() => {
    const error = new Error(`no answer within ${openTimeoutMs} ms`)
    silence.reject(Object.assign(error, { code: 'ETIMEDOUT' }))
  }, openTimeoutMs)
  try {
    const { isReplica, version } = await Promise.race([connectAndQueryRole(redis), silence.promise])
    // If SELECT is refused, the library only emits an error and continues in database 0.
    if (first !== undefined) throw first
    if (isReplica) throw new OpenError('CONNECT', `${place} is a replica, which takes no messages`)
    return { redis, endpoint, version }
  } catch (error) {
    redis.disconnect()
    const cause = first ?? error
    if (cause instanceof OpenError) throw cause
    if (!isErrorReply(cause)) throw toConnectError(cause, place)
    const why = messageOf(cause)
    if (isTransient.test(why))
      throw new OpenError('CONNECT', `${place} is not ready (${why})`, cause)
    throw toAccessDeniedError(place, why, cause)
  } finally {
    clearTimeout(timer)
  }
}

async function connectAndQueryRole(redis: Redis): Promise<Role> {
  await redis.connect()
  await redis.ping().catch(ignorePermissionError)
  return await queryRole(redis)
}

/** Returns whether the error is a reply from Redis, which means that the command had no effect. */
export function isErrorReply(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

/**
 * Matches the transient errors, after which this server or another one will accept messages later.
 */
const isTransient = /^(LOADING|MASTERDOWN|BUSY|CLUSTERDOWN|TRYAGAIN) /

function ignorePermissionError(error: unknown): void {
  if (!messageOf(error).startsWith('NOPERM ')) throw error
}

/**
 * Ignores an error reply, because a server may deny an informational command. Other errors mean
 * that the connection is broken, and must fail the opening (BROKER-11).
 */
function ignoreErrorReply(error: unknown): '' {
  if (!isErrorReply(error)) throw error
  return ''
}

interface Role {
  readonly isReplica: boolean
  /** The server's version, or '' if it does not report one. */
  readonly version: string
}

async function queryRole(redis: Redis): Promise<Role> {
  // Every user may call HELLO, but before Redis 6.2 it cannot be called without an argument. Those
  // servers are asked with INFO.
  const pairs = await redis.call('HELLO').catch(ignoreErrorReply)
  if (Array.isArray(pairs)) {
    const of = (name: string): string => String(pairs[pairs.indexOf(name) + 1] ?? '')
    // A replica in a cluster is usable: it redirects writes with MOVED.
    const isReplica = of('role') === 'replica' && of('mode') !== 'cluster'
    return { isReplica, version: of('version') }
  }
  const info = await redis.info().catch(ignoreErrorReply)
  const of = (name: string): string => new RegExp(`^${name}:(\\S+)`, 'm').exec(info)?.[1] ?? ''
  const isReplica = of('role') === 'slave' && of('cluster_enabled') !== '1'
  return { isReplica, version: of('redis_version') }
}
