// The objects that hold tasks back and that all shards on this node share: the configured limits,
// the connections to hosts, and the circuit breakers. Each shard's access to them is created here.

import type { RaftGroupId } from '#base/brand'
import { CircuitBreakers, type HostAdmission } from '#engine/delivery/circuit-breaker'
import { HostConnections } from '#engine/delivery/host-connections'
import type { Proposer } from '#engine/leader/proposer'
import { BucketStore } from '#engine/dispatch/coordinator/bucket-store'
import type { NodeHandshakes } from '#engine/dispatch/admissions/handshake-waits'
import type { LaneTurns } from '#engine/dispatch/slots/lane-turns'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { Silence } from '#engine/dispatch/permits/coordinator-link'
import { ShardLimits, type ShardLimitsOptions } from '#engine/dispatch/limits/shard-limits'
import { concurrencyKeys, BreakerQueues } from '#engine/dispatch/admissions/breaker-queues'
import type { WaitSources } from '#engine/leader/reports/wait-reason'
import type { ShardReplica } from '#engine/shard/replica'
import type { NodeContext } from './node-context.ts'

interface ShardCallbacks {
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Called when a host or a concurrency key has capacity again. */
  readonly onRoom: () => void
}

export class NodeLimits {
  readonly view: LimitView
  readonly connections: HostConnections
  /** The circuit breakers of the target hosts. */
  readonly hostBreakers: CircuitBreakers
  /** The circuit breakers of the concurrency keys. Only throttling responses lower their limits. */
  readonly #keyBreakers = new CircuitBreakers({
    concurrency: Infinity,
    perHostMax: Infinity,
  })
  readonly #hostTurns = new Map<string, LaneTurns>()
  readonly #silences = new Map<RaftGroupId, Silence>()
  /** The admissions that each shard has from the two kinds of breakers. */
  readonly #admissions = new Map<
    RaftGroupId,
    Record<'hosts' | 'keys', ReadonlySet<HostAdmission>>
  >()
  readonly #options: NodeContext
  readonly #shards: ShardCallbacks

  constructor(options: NodeContext, shards: ShardCallbacks) {
    this.#options = options
    this.#shards = shards
    // The table is read lazily, because the metadata group starts later.
    this.view = new LimitView({ table: () => options.resources.table })
    this.connections = new HostConnections({
      clock: options.clock,
      limits: () => options.config.webhook,
      settingOf: (host) => this.view.connectionsOf(host),
      needsSpare: (host) => this.hostBreakers.countSpare(host, options.clock.monotonicMs()) > 0,
      isTroubleLocal: (host) => this.hostBreakers.isTroubleLocal(host, options.clock.monotonicMs()),
    })
    this.hostBreakers = new CircuitBreakers({
      poolOf: (host) => this.connections.poolOf(host),
      get concurrency() {
        return options.config.webhook.concurrency
      },
      get perHostMax() {
        return options.config.webhook.connectionsPerOrigin
      },
    })
  }

  get handshakes(): NodeHandshakes | undefined {
    const backlog = this.#options.executor.handshakes
    return backlog && { backlog, turns: this.#hostTurns }
  }

  countOpenBreakers(): number {
    return this.hostBreakers.openHosts(this.#options.clock.monotonicMs()).length
  }

  createShardLimits(
    raftGroup: RaftGroupId,
    replica: ShardReplica,
    proposer: Proposer,
    parts: Pick<ShardLimitsOptions, 'waiting' | 'overflow' | 'requestPass'>,
  ): ShardLimits {
    const options = this.#options
    const { clock } = options
    return new ShardLimits({
      ...parts,
      shard: raftGroup,
      shardCount: () => options.topology.shards,
      view: this.view,
      isViewCurrent: () => options.metadata.isCurrent,
      agingMsOf: this.#shards.agingMsOf,
      clock,
      due: () => replica.due,
      buckets: new BucketStore({
        clock: options.quorumBoundedClock,
        machine: () => replica.machine,
        proposer,
      }),
      silences: this.#silences,
      onGiveUp: (shard) =>
        options.warn('a shard is silent, so its attempts no longer count towards limits', {
          shard,
        }),
      call: (shard, name, request, timeoutMs) =>
        options.router.call(shard, name, request, clock.monotonicMs() + timeoutMs),
    })
  }

  /** Creates the queues in which one shard's tasks wait for hosts and for concurrency keys. */
  createBreakerQueues(raftGroup: RaftGroupId): {
    readonly hosts: BreakerQueues
    readonly keys: BreakerQueues
  } {
    const monotonicMs = (): number => this.#options.clock.monotonicMs()
    const options = { monotonicMs, onRoom: this.#shards.onRoom }
    const queues = {
      hosts: new BreakerQueues({
        ...options,
        breakers: this.hostBreakers,
        turns: this.#hostTurns,
        findLeaders: (host, topic) => this.connections.leadersOf(host, topic),
      }),
      keys: new BreakerQueues({ ...options, breakers: this.#keyBreakers, of: concurrencyKeys }),
    }
    this.#admissions.set(raftGroup, {
      hosts: queues.hosts.outstanding,
      keys: queues.keys.outstanding,
    })
    return queues
  }

  audit(): void {
    const shards = [...this.#admissions.values()]
    this.hostBreakers.audit(shards.flatMap(({ hosts }) => [...hosts]))
    this.#keyBreakers.audit(shards.flatMap(({ keys }) => [...keys]))
  }

  createWaitSources(replica: ShardReplica, limits: ShardLimits, hosts: BreakerQueues): WaitSources {
    return {
      throttledUntilMs: (key) => {
        const nowMs = this.#options.clock.monotonicMs()
        const untilMs = this.#keyBreakers.openUntilMs(key)
        return untilMs <= nowMs ? 0 : this.#options.clock.wallMs() + Math.ceil(untilMs - nowMs)
      },
      limitWaitOf: (key) => limits.permits?.findWait(limits.waiting.find(key)?.line),
      limitWaits: (queue) => limits.permits?.listWaits(queue) ?? [],
      connectionsAt: (host) => this.connections.describeUse(host),
      hostReasonAt: (host, route) => hosts.reasonAt(host, route),
      receiversOf: (name, wanted) =>
        hosts.reports.listReceivers(replica.due, name, this.#options.clock.wallMs(), wanted),
      hostDelaysOf: (queue) =>
        hosts.reports.listHostDelays(replica.due, queue, this.#options.clock.wallMs()),
    }
  }
}
