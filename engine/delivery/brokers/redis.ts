// Redis Streams: a message is an entry that XADD added.
// Owns: the fields of an entry, what errors mean, the servers of a cluster.  Does not: reconnect
// (BROKER-3), deduplicate: Redis has no way to, so a consumer does, by `idempotency-key`.
//   EGRESS-1. A server that a cluster names is connected to at an address that was checked.

import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { asBuffer } from './driver-support.ts'
import {
  type Driver,
  type Endpoint,
  messageOf,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
  unwanted,
} from './publisher.ts'
import { isReply, openNode, type RedisLibrary, type RedisNode } from './redis-node.ts'

const windowMax = 1_000
/** Of a cluster, besides the first. */
const nodesMax = 1_000
/** Streams whose server is known; beyond it they are asked for anew. */
const homesMax = 10_000
/** While slots move, a message may be sent on more than once. */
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
  /** Others of the cluster, by `host:port` as it names them. */
  private readonly nodes = new Map<string, Promise<RedisNode>>()
  /** By stream: which of them has it. */
  private readonly homes = new Map<string, string>()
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
      // The others of a cluster go on with what they have.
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

  /** Asks the server that has the stream, and whom it names instead. */
  private async add(command: Command, message: OutgoingMessage): Promise<string> {
    const [key] = command
    const home = this.homes.get(key)
    let node = home === undefined ? this.first : await this.nodeAt(home, this.first)
    let isAsking = false
    for (let redirects = 0; ; redirects += 1) {
      if (this.isClosed || node.redis.status !== 'ready') {
        throw new PublishError('UNSENT', 'the connection was closed')
      }
      // Another server of the cluster may have been connected to first.
      if (!message.tryLeave()) throw unwanted()
      try {
        // The order holds for the next command only; the two go together.
        if (isAsking) node.redis.call('ASKING').catch(ignore)
        return String(await node.redis.call('XADD', ...command))
      } catch (error) {
        if (!isReply(error)) throw error
        const why = messageOf(error)
        const [, order, place = ''] = /^(MOVED|ASK) \d+ (\S+)$/.exec(why) ?? []
        if (order === undefined || redirects === redirectsMax) throw this.refusal(why, error)
        isAsking = order === 'ASK'
        if (!isAsking) this.remember(key, place)
        node = await this.nodeAt(place, node)
      }
    }
  }

  private refusal(why: string, cause: unknown): PublishError {
    // It became a replica: another server takes what comes next.
    if (why.startsWith('READONLY ')) this.options.onLeaving()
    return new PublishError('REFUSED', `Redis refused it: ${why}`, { cause })
  }

  private remember(key: string, place: string): void {
    if (this.homes.size >= homesMax) this.homes.clear()
    this.homes.set(key, place)
  }

  private nodeAt(place: string, from: RedisNode): Promise<RedisNode> {
    const known = this.nodes.get(place)
    if (known !== undefined) return known
    const opening = this.open(place, from)
    this.nodes.set(place, opening)
    const forget = (): void => {
      this.nodes.delete(place)
      for (const [key, home] of this.homes) if (home === place) this.homes.delete(key)
    }
    opening.then(({ redis }) => {
      redis.on('end', forget)
      if (this.isClosed) redis.disconnect()
    }, forget)
    return opening
  }

  private async open(place: string, { endpoint }: RedisNode): Promise<RedisNode> {
    const colon = place.lastIndexOf(':')
    const name = place.slice(0, colon)
    try {
      if (this.nodes.size >= nodesMax) throw new Error(`it names more than ${nodesMax} servers`)
      // Without a name it is the host that we asked.
      const address = name === '' || name === '?' ? endpoint.address : await this.addressOf(name)
      // Clusters name addresses; their certificates name what the connection does.
      const host = isIP(name) === 0 && name.length > 1 ? name : endpoint.host
      const found: Endpoint = { host, address, port: Number(place.slice(colon + 1)) }
      return await openNode(this.library, { ...this.options, endpoint: found })
    } catch (cause) {
      if (cause instanceof PublishError) throw cause
      const why = `the cluster names ${place}, which can not be reached: ${messageOf(cause)}`
      throw new PublishError('UNSENT', why, { cause, kind: 'CONNECT' })
    }
  }

  private async addressOf(name: string): Promise<string> {
    const all = isIP(name) === 0 ? await lookup(name, { all: true }) : [{ address: name }]
    const allowed = all.find(({ address }) => !this.options.isRefused(address))
    if (allowed !== undefined) return allowed.address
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

function ignore(): void {}
