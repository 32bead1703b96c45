// The Redis Streams driver, which publishes with XADD. It follows the redirects of Redis Cluster,
// but only to addresses that the address guard allows (EGRESS-1). It never reconnects, because the
// publish queue replaces a lost publisher with a new one (BROKER-3). Redis cannot deduplicate, so
// consumers must do that by `idempotency-key`.

import { isIP } from 'node:net'
import { resolveName } from '../names/resolver.ts'
import { asBuffer, ignore, toNotReadyError } from './driver-support.ts'
import { lookUp } from './endpoints.ts'
import {
  disconnectedError,
  type Driver,
  type Endpoint,
  messageOf,
  OpenError,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
  alreadyReportedError,
} from './publisher.ts'
import {
  isErrorReply,
  isNotReady,
  openNode,
  type RedisLibrary,
  type RedisNode,
} from './redis-node.ts'

const windowMax = 1_000
/** The maximum number of a cluster's servers to connect to, besides the first. */
const nodesMax = 1_000
/** The maximum number of streams whose server is cached. The cache is cleared when it is full. */
const cachedStreamsMax = 10_000
/** While slots migrate, a message may be redirected more than once. */
const redirectsMax = 5

export function createRedisDriver(library: RedisLibrary): Driver {
  return {
    windowMax,
    open: async (options) => new RedisPublisher(library, options, await openNode(library, options)),
  }
}

type Command = readonly [key: string, ...rest: (string | number | Buffer)[]]

class RedisPublisher implements Publisher {
  readonly serverVersion: string
  private readonly library: RedisLibrary
  private readonly options: PublisherOptions
  private readonly first: RedisNode
  /** The connections to the cluster's other servers, by the `host:port` in their redirects. */
  private readonly nodes = new Map<string, Promise<RedisNode>>()
  /** The server of each stream. */
  private readonly serverByStream = new Map<string, string>()
  private isClosed = false

  constructor(library: RedisLibrary, options: PublisherOptions, first: RedisNode) {
    this.library = library
    this.options = options
    this.first = first
    this.serverVersion = first.version
    let last: Error | undefined
    first.redis.on('error', (error: Error) => {
      last = error
    })
    first.redis.on('end', () => {
      if (this.isClosed) return
      // Retire the publisher instead of failing it, because messages to the cluster's other servers
      // can still be confirmed.
      if (this.nodes.size > 0) {
        options.onLeaving()
        return
      }
      this.isClosed = true
      options.onLost(last ?? new Error('the connection was closed'))
    })
  }

  async publish(message: OutgoingMessage): Promise<Receipt> {
    const { destination, contentType } = message
    if (destination.type !== 'REDIS') throw new PublishError('IMPOSSIBLE', 'not for Redis')
    const fields: (string | Buffer)[] = []
    for (const [name, value] of Object.entries(message.headers)) {
      if (name !== 'payload') fields.push(name, value)
    }
    if (contentType !== '') fields.push('content-type', contentType)
    fields.push('payload', asBuffer(message.body))
    const { key, maxLength } = destination
    const trim = maxLength > 0 ? ['MAXLEN', '~', maxLength] : []
    return { id: await this.add([key, ...trim, '*', ...fields], message) }
  }

  /** Sends to the stream's server and follows redirects. */
  private async add(command: Command, message: OutgoingMessage): Promise<string> {
    const [key] = command
    const home = this.serverByStream.get(key)
    let node = home === undefined ? this.first : await this.getOrOpenNode(home, this.first)
    let isAsking = false
    for (let redirects = 0; ; redirects += 1) {
      if (this.isClosed || node.redis.status !== 'ready') throw disconnectedError()
      // The attempt may have timed out while the connection to another server was being opened.
      if (!message.tryLeave()) throw alreadyReportedError()
      try {
        // ASKING applies to the next command only, so the two are sent together.
        if (isAsking) node.redis.call('ASKING').catch(ignore)
        return String(await node.redis.call('XADD', ...command))
      } catch (error) {
        if (!isErrorReply(error)) throw error
        const why = messageOf(error)
        const [, order, server = ''] = /^(MOVED|ASK) \d+ (\S+)$/.exec(why) ?? []
        if (order === undefined || redirects === redirectsMax)
          throw classifyErrorReply(error, node.endpoint)
        isAsking = order === 'ASK'
        if (!isAsking) this.remember(key, server)
        node = await this.getOrOpenNode(server, node)
      }
    }
  }

  private remember(key: string, server: string): void {
    if (this.serverByStream.size >= cachedStreamsMax) this.serverByStream.clear()
    this.serverByStream.set(key, server)
  }

  private getOrOpenNode(server: string, from: RedisNode): Promise<RedisNode> {
    const known = this.nodes.get(server)
    if (known !== undefined) return known
    const opening = this.open(server, from)
    this.nodes.set(server, opening)
    const forget = (): void => {
      this.nodes.delete(server)
      for (const [key, home] of this.serverByStream)
        if (home === server) this.serverByStream.delete(key)
    }
    opening.then(({ redis }) => {
      redis.on('end', forget)
      if (this.isClosed) redis.disconnect()
    }, forget)
    return opening
  }

  private async open(server: string, { endpoint }: RedisNode): Promise<RedisNode> {
    const colon = server.lastIndexOf(':')
    const name = server.slice(0, colon)
    try {
      if (this.nodes.size >= nodesMax) throw new Error(`it names more than ${nodesMax} servers`)
      // A redirect without a host means the same host.
      const address =
        name === '' || name === '?' ? endpoint.address : await this.resolveAllowedAddress(name)
      // A cluster redirects to IP addresses, but its certificates are issued for the host name in
      // the connection's settings.
      const host = isIP(name) === 0 && name.length > 1 ? name : endpoint.host
      const found: Endpoint = { host, address, port: Number(server.slice(colon + 1)) }
      return await openNode(this.library, { ...this.options, endpoint: found })
    } catch (cause) {
      if (cause instanceof PublishError) throw cause
      const why = `the cluster names ${server}, which can not be reached: ${messageOf(cause)}`
      const kind = cause instanceof OpenError ? cause.kind : 'CONNECT'
      throw new PublishError('UNSENT', why, { cause, kind })
    }
  }

  private async resolveAllowedAddress(name: string): Promise<string> {
    const all = await lookUp(name, resolveName)
    const allowed = all.find((address) => !this.options.isRefused(address))
    if (allowed !== undefined) return allowed
    const why = `the cluster names ${name}, which is not at an allowed address`
    throw new PublishError('UNSENT', why, { kind: 'BLOCKED' })
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.first.redis.disconnect()
    for (const node of this.nodes.values()) node.then(({ redis }) => redis.disconnect(), ignore)
  }
}

function classifyErrorReply(cause: unknown, { host, port }: Endpoint): PublishError {
  const why = messageOf(cause)
  if (!isNotReady.test(why))
    return new PublishError('REFUSED', `Redis refused it: ${why}`, { cause })
  // The server would take no message at all, so this counts like a refused connection. If it has
  // become a replica, further messages must go to another server.
  const { message, kind } = toNotReadyError(`${host}:${port}`, why, cause)
  return new PublishError('UNSENT', message, { cause, kind, isLost: why.startsWith('READONLY ') })
}
