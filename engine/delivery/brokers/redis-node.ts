// Opens a connection to one Redis server, authenticates, and checks that it accepts writes.

import type { Redis } from 'ioredis'
import {
  toAccessDeniedError,
  buildTlsOptions,
  limitOpening,
  toConnectError,
  toNotReadyError,
} from './driver-support.ts'
import { type Endpoint, messageOf, OpenError, type PublisherOptions } from './publisher.ts'

export type RedisLibrary = Pick<typeof import('ioredis'), 'Redis'>

export interface RedisNode {
  readonly redis: Redis
  readonly endpoint: Endpoint
  readonly version: string
}

/** Rejects with an OpenError, also when the server is a replica or a Sentinel. */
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
    // Otherwise the server could send the library to an address that the guard refuses (EGRESS-1).
    maintNotifications: 'disabled',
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
  try {
    const { role, version } = await limitOpening(connectAndCheck(redis, options), openTimeoutMs)
    if (role === 'REPLICA') {
      throw new OpenError('CONNECT', `${place} is a replica, which takes no messages`)
    }
    if (role === 'SENTINEL') {
      const fix = 'list the addresses of the primary and its replicas instead'
      throw new OpenError(
        'CONFIGURATION',
        `${place} is a Sentinel, which takes no messages; ${fix}`,
      )
    }
    // If SELECT is refused, the library only emits an error and continues in database 0.
    if (first !== undefined) throw first
    return { redis, endpoint, version }
  } catch (error) {
    redis.disconnect()
    if (error instanceof OpenError) throw error
    const cause = first ?? error
    if (!isErrorReply(cause)) throw toConnectError(cause, place)
    const why = messageOf(cause)
    if (isNotReady.test(why) || why.startsWith('OOM ')) throw toNotReadyError(place, why, cause)
    throw toAccessDeniedError(place, why, cause)
  }
}

async function connectAndCheck(redis: Redis, { isTest }: PublisherOptions): Promise<ServerInfo> {
  await redis.connect()
  await redis.ping().catch(ignorePermissionError)
  const server = await queryRole(redis)
  if (isTest && server.role === 'WRITABLE') await checkWriting(redis)
  return server
}

/**
 * Sends an XADD with an invalid id, which writes nothing. Redis reads the id only after it has
 * checked the user's permissions, its memory, its disk and its replicas.
 */
async function checkWriting(redis: Redis): Promise<void> {
  try {
    await redis.call('XADD', 'schedd-connection-test', 'invalid', 'payload', '')
  } catch (error) {
    // An answer about this key says nothing about the streams that tasks will name.
    const isHarmless = /Invalid stream ID|^(MOVED|ASK) |^NOPERM .* to access .*key/
    if (!isHarmless.test(messageOf(error))) throw error
  }
}

/** Returns whether the error is a reply from Redis, which means that the command had no effect. */
export function isErrorReply(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

/**
 * Matches the transient errors, after which this server or another one will accept messages later.
 */
export const isNotReady =
  /^(LOADING|MASTERDOWN|BUSY|CLUSTERDOWN|TRYAGAIN|READONLY|NOREPLICAS|MISCONF|ERR max number of) /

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

interface ServerInfo {
  readonly role: 'WRITABLE' | 'REPLICA' | 'SENTINEL'
  /** The server's version, or '' if it does not report one. */
  readonly version: string
}

async function queryRole(redis: Redis): Promise<ServerInfo> {
  // Every user may call HELLO, but before Redis 6.2 it cannot be called without an argument. Those
  // servers are asked with INFO.
  const pairs = await redis.call('HELLO').catch(ignoreErrorReply)
  if (Array.isArray(pairs)) {
    const of = (name: string): string => String(pairs[pairs.indexOf(name) + 1] ?? '')
    return { role: parseRole(of('mode'), of('role')), version: of('version') }
  }
  const info = await redis.info().catch(ignoreErrorReply)
  const of = (name: string): string => new RegExp(`^${name}:(\\S+)`, 'm').exec(info)?.[1] ?? ''
  return { role: parseRole(of('redis_mode'), of('role')), version: of('redis_version') }
}

function parseRole(mode: string, role: string): ServerInfo['role'] {
  if (mode === 'sentinel') return 'SENTINEL'
  // A replica in a cluster is usable: it redirects writes with MOVED.
  return ['replica', 'slave'].includes(role) && mode !== 'cluster' ? 'REPLICA' : 'WRITABLE'
}
