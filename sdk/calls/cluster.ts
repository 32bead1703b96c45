// Client-side routing: the cached shard map, the connection pool, and round robin as the fallback.
// The map is only a hint, since any node accepts any call and forwards it. The addresses in it
// may be unreachable from this machine, so each is used only after it has answered a probe.

import { setTimeout as sleep } from 'node:timers/promises'
import { shardOf } from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'
import { Connection, type ConnectionOptions } from './connection.ts'
import { checkEndpoint } from './endpoints.ts'
import { SchedulerError } from '../base/errors.ts'
import { methodOf, type ResponseOf } from './methods.ts'

/**
 * The map is refreshed at this age, and after a call finds it outdated. A slow node fails no call,
 * so only a refresh shows that it stands aside.
 */
const mapAgeMsMax = 5_000
const refreshGapMs = 200
const refreshTimeoutMs = 2_000
/** How long `connect` waits for the nodes' own addresses. Behind a proxy they never answer. */
const firstProbesMsMax = 250

interface Route {
  readonly leader: number
  readonly term: number
}

interface ShardMap {
  readonly shardCount: number
  readonly routes: Map<number, Route>
  readonly addresses: ReadonlyMap<number, string>
  /** The addresses of the nodes that stand aside. */
  readonly aside: ReadonlySet<string>
}

/**
 * Closes the sockets of a client that the program has dropped without closing it, as code does that
 * creates one for each request. Workers and calls in flight keep their cluster reachable.
 */
const dropped = new FinalizationRegistry<ReadonlyMap<string, Connection>>((connections) => {
  for (const connection of connections.values()) connection.close()
})

export class Cluster {
  readonly endpoints: readonly string[]
  private readonly options: ConnectionOptions
  private readonly connections = new Map<string, Connection>()
  private map: ShardMap | undefined
  private refreshedMs = -Infinity
  private refreshing: Promise<void> | undefined
  private turn = 0
  private closed = false

  constructor(endpoints: readonly string[], options: ConnectionOptions) {
    if (endpoints.length === 0) throw new RangeError('endpoints: give at least one host:port')
    this.endpoints = endpoints.map(checkEndpoint)
    this.options = { ...options, contact: { hasAnswered: false } }
    dropped.register(this, this.connections)
  }

  /** The leader of the shard of `id`, or any node if the leader is unknown or unresponsive. */
  nodeFor(namespace: string, id: string): Connection {
    this.refreshIfOld()
    return this.leaderFor(namespace, id) ?? this.anyNode()
  }

  /** Returns the leader of the shard of `id`, or undefined if it is unknown or unresponsive. */
  leaderFor(namespace: string, id: string): Connection | undefined {
    const nodeId = this.map?.routes.get(this.shardOf(namespace, id))?.leader ?? 0
    const address = this.map?.addresses.get(nodeId)
    if (address === undefined || this.map?.aside.has(address)) return undefined
    const leader = this.connection(address)
    void leader.health.probeIfDue()
    return leader.isAvoided ? undefined : leader
  }

  /** Picks a node by round robin, preferring nodes that respond and do not stand aside. */
  anyNode(): Connection {
    this.refreshIfOld()
    const candidates = this.candidates()
    const next = (): Connection => candidates[this.turn++ % candidates.length] as Connection
    let secondBest: Connection | undefined
    for (let i = 0; i < candidates.length; i += 1) {
      const connection = next()
      if (connection.isAvoided) continue
      if (!this.map?.aside.has(connection.address)) return connection
      secondBest ??= connection
    }
    const inTurn = next()
    return secondBest ?? inTurn
  }

  /** Fetches the map, and waits briefly for the nodes that it names. Never rejects. */
  async connect(): Promise<void> {
    await this.refresh()
    const probes = [...this.connections.values()].flatMap(({ health }) => health.probeIfDue() ?? [])
    await Promise.race([Promise.all(probes), sleep(firstProbesMsMax, undefined, { ref: false })])
  }

  /** The number of shards, or 0 until the shard map has been fetched. */
  get shardCount(): number {
    return this.map?.shardCount ?? 0
  }

  /** Returns the shard that stores `id`, or 0 until the shard map has been fetched. */
  shardOf(namespace: string, id: string): number {
    return this.map === undefined ? 0 : shardOf(namespace, id, this.map.shardCount)
  }

  /**
   * Updates the routing after a failed call. Returns true if the error named a different leader,
   * which can be tried at once.
   */
  learnFromFailure(error: SchedulerError, tried: Connection, shard: number): boolean {
    if (error.answered) tried.markResponsive()
    else tried.markUnresponsive()
    if (error.tryAgain !== 'no') this.refreshIfOld(refreshGapMs)
    const leader = Number(error.metadata['leader'] ?? 0)
    if (shard === 0 || !(leader > 0) || this.map === undefined) return false
    const known = this.map.routes.get(shard)
    this.map.routes.set(shard, { leader, term: known?.term ?? 0 })
    const address = this.map.addresses.get(leader)
    return address !== undefined && address !== tried.address
  }

  /** Fetches the map, or joins the fetch in flight. Never rejects. */
  refresh(): Promise<void> {
    if (this.closed) return Promise.resolve()
    this.refreshing ??= this.fetchMap().finally(() => {
      this.refreshing = undefined
    })
    return this.refreshing
  }

  get isClosed(): boolean {
    return this.closed
  }

  close(): void {
    this.closed = true
    for (const connection of this.connections.values()) connection.close()
    this.connections.clear()
  }

  private connection(address: string): Connection {
    const known = this.connections.get(address)
    if (known !== undefined) return known
    if (this.closed) throw new SchedulerError('CLOSED', 'the client is closed', { tryAgain: 'yes' })
    const connection = new Connection(address, this.options)
    this.connections.set(address, connection)
    return connection
  }

  /**
   * Returns the nodes to choose from, and probes those that are avoided. The advertised addresses
   * are added only when all configured endpoints are down.
   */
  private candidates(): readonly Connection[] {
    const configured = this.endpoints.map((address) => this.connection(address))
    const areDown = configured.every(({ isAvoided }) => isAvoided)
    const all = areDown ? [...this.connections.values()] : configured
    for (const { health } of all) void health.probeIfDue(areDown)
    return all.filter(({ health }) => !health.isUnproven)
  }

  /** Fetches the shard map in the background if it is older than `ageMsMax`. */
  refreshIfOld(ageMsMax = this.map === undefined ? refreshGapMs : mapAgeMsMax): void {
    if (monotonicMs() - this.refreshedMs >= ageMsMax) void this.refresh()
  }

  private async fetchMap(): Promise<void> {
    this.refreshedMs = monotonicMs()
    const connection = this.anyNode()
    const options = { timeoutMs: refreshTimeoutMs }
    try {
      const answer = await connection.unary(methodOf('GetShardMap'), {}, options)
      connection.markResponsive()
      this.installShardMap((answer as ResponseOf<'GetShardMap'>).shardMap)
    } catch {
      // Without a map, calls go to any node. The next refresh tries another node.
      connection.markUnresponsive()
    }
  }

  private installShardMap(map: ResponseOf<'GetShardMap'>['shardMap']): void {
    if (map === null || map.shardCount < 1 || this.closed) return
    const routes = new Map<number, Route>()
    for (const route of map.routes) {
      const reported = { leader: route.leaderNodeId, term: Number(route.term) }
      const known = this.map?.routes.get(route.shardId)
      // Keep the leader that we know if the responding node reports none and has no newer term.
      // That node may simply have no replica of the shard.
      const isUninformed =
        reported.leader === 0 && known !== undefined && known.term >= reported.term
      routes.set(route.shardId, isUninformed ? known : reported)
    }
    const addresses = new Map(
      map.nodes
        .filter((node) => node.clientAddress !== '')
        .map((node) => [node.nodeId, node.clientAddress]),
    )
    const aside = new Set(
      map.nodes.filter((node) => node.standsAside).map((node) => node.clientAddress),
    )
    this.map = { shardCount: map.shardCount, routes, addresses, aside }
    for (const address of addresses.values()) {
      if (this.connections.has(address) || this.endpoints.includes(address)) continue
      const { health } = this.connection(address)
      health.markUnproven()
      void health.probeIfDue()
    }
    const used = new Set([...this.endpoints, ...addresses.values()])
    for (const [address, connection] of this.connections) {
      if (used.has(address)) continue
      this.connections.delete(address)
      connection.close()
    }
  }
}
