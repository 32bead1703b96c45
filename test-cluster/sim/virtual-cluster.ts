// Runs real nodes on the simulation's virtual machines, disks and network, but without its random
// faults and workloads. Tests and counting benchmarks script what happens, in virtual time.

import type { NodeId } from '#base/brand'
import { createPrng } from '#base/prng'
import { parseConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { EventQueue } from './event-queue.ts'
import { MachineClock } from './machine-clock.ts'
import { drawPlan } from './plan.ts'
import { runEvents } from './run.ts'
import { roundTripRequest } from './simulation.ts'
import { Trace } from './trace.ts'
import { VirtualCpu } from './virtual-cpu.ts'
import { type DiskSpeed, VirtualDisk } from './virtual-disk.ts'
import { type MachineContext, VirtualMachine } from './virtual-machine.ts'
import { VirtualNetwork } from './virtual-network.ts'

type Method<Name> = Name extends `${infer Bare}Response` ? Bare : never
type MethodName = Method<keyof MessageOutputs>
export type Reply<M extends MethodName> = MessageOutputs[`${M}Response`]

/** Fewer ticks than the default, because they are most of a case's cost. */
const slowTicks = { tickMs: 400, electionTicks: 4, heartbeatTicks: 1 }
const callTimeoutMs = 5_000

export interface Settings {
  /** Default: every node has every shard. */
  readonly replicationFactor?: number
  /** The `webhook` section of the nodes' configuration. */
  readonly webhook?: object
  /** The `timing` section of the nodes' configuration. The default is `slowTicks`. */
  readonly timing?: object
  /** The nodes are spread over this many zones. By default they name no zone. */
  readonly zones?: number
  /** The backup location. Without one, the cluster makes no backups. */
  readonly location?: MachineContext['location']
  readonly disk?: DiskSpeed
  /** Nodes pay this multiple of the costs in virtual-cpu.ts. By default computing is free. */
  readonly cpuSlowdown?: number
  readonly backlog?: MachineContext['plan']['backlog']
  /** Without this budget, the nodes never connect ahead. */
  readonly idleConnectionsMax?: number
}

export class VirtualCluster {
  readonly machines: VirtualMachine[] = []
  /** The failures that have occurred. The run ends at the first one. */
  readonly violations: string[] = []
  readonly queue = new EventQueue()
  private readonly prng = createPrng(0)
  readonly network = new VirtualNetwork(this.queue, this.prng)
  private readonly joinTokens = new Map<number, string>()
  private readonly addMachine: () => VirtualMachine

  constructor(
    nodeCount: number,
    executor: MachineContext['executor'],
    shards = 1,
    settings: Settings = {},
  ) {
    const { queue } = this
    const context = this.buildMachineContext(executor, shards, settings)
    this.addMachine = () => {
      const id = this.machines.length + 1
      const prng = createPrng(id)
      const disk = new VirtualDisk(prng, settings.disk ?? { writeMs: 0.1, syncMs: 1 })
      const exact = { offsetMs: 0, rate: 1, monotonicZeroMs: 1_000_000 }
      const { cpuSlowdown } = settings
      const cpu = cpuSlowdown === undefined ? undefined : new VirtualCpu(queue, cpuSlowdown)
      const clock = new MachineClock(() => queue.nowMs + (cpu?.aheadMs ?? 0), exact)
      const machine = new VirtualMachine(context, { id: id as NodeId, disk, clock, prng, cpu })
      this.machines.push(machine)
      return machine
    }
    while (this.machines.length < nodeCount) this.addMachine()
    this.network.chargeSender = (from) => {
      const cpu = this.machines[from - 1]?.cpu
      cpu?.charge('message')
      return cpu?.aheadMs ?? 0
    }
  }

  /** Invites one more node, and starts it. */
  async join(): Promise<void> {
    const nodeId = this.machines.length + 1
    const [clientAddress, peerAddress, adminAddress] = [0, 1, 2].map((at) => `n${nodeId}:740${at}`)
    const node = { nodeId, clientAddress, peerAddress, adminAddress }
    this.joinTokens.set(nodeId, (await this.call('ClusterService/AddNode', { node })).joinToken)
    this.addMachine().start()
  }

  get now(): number {
    return this.queue.nowMs / 1_000
  }

  /** Starts the nodes, and advances virtual time until the script `story` has finished. */
  async runScript(story: () => Promise<void>): Promise<void> {
    let isOver = false
    for (const machine of this.machines) machine.start()
    story().then(
      () => (isOver = true),
      (error: unknown) =>
        this.violations.push(error instanceof Error ? `${error.stack}` : String(error)),
    )
    await this.runUntil(() => isOver)
    if (!isOver && this.violations.length === 0) this.violations.push('the script did not finish')
  }

  /** Advances virtual time until the condition holds or a node reports a violation. */
  async runUntil(isOver: () => boolean): Promise<void> {
    const { queue, violations } = this
    const violated = (what: string): void => void violations.push(what)
    await runEvents({ queue, violations, violated, observe: () => {} }, isOver)
  }

  until(seconds: number): Promise<void> {
    return new Promise((resolve) => void this.queue.at(seconds * 1_000, resolve))
  }

  /**
   * Calls the first of `machines` that is ready, and resolves with the reply or the refusal. A call
   * to a node that dies times out.
   */
  tryCall<M extends MethodName>(
    method: `${string}/${M}`,
    request: object,
    hasHungUp = (): boolean => false,
    machines = this.machines,
  ): Promise<Reply<M> | SchedulerError> {
    return new Promise((resolve, reject) => {
      const { process, cpu } = machines.find((one) => one.process?.node?.isReady === true) ?? {}
      const handler = process?.handlers?.[method]
      const gone = (): void => resolve(new SchedulerError('STOPPING', 'no node answers'))
      const timer = this.queue.after(handler === undefined ? 200 : callTimeoutMs + 100, gone)
      process?.enter(() => {
        cpu?.chargeCall(request)
        handler?.(roundTripRequest(method, request), { timeoutMs: callTimeoutMs, hasHungUp })
          // oxlint-disable-next-line typescript/no-misused-promises -- `finally` awaits the result.
          .finally(() => {
            timer.cancel()
            return cpu && this.until(this.now + cpu.aheadMs / 1_000)
          })
          .then(
            (reply) => resolve(reply as Reply<M>),
            (error: unknown) => (error instanceof SchedulerError ? resolve(error) : reject(error)),
          )
      })
    })
  }

  /** Retries the call for up to a minute while the cluster is unavailable, as the SDKs do. */
  async callWithRetries<M extends MethodName>(
    method: `${string}/${M}`,
    request: object,
  ): Promise<Reply<M> | SchedulerError> {
    for (const last = this.now + 60; ; await this.until(this.now + 0.2)) {
      const reply = await this.tryCall(method, request)
      if (!isUnavailable(reply) || this.now > last) return reply
    }
  }

  async call<M extends MethodName>(method: `${string}/${M}`, request: object): Promise<Reply<M>> {
    const reply = await this.callWithRetries(method, request)
    if (reply instanceof SchedulerError) throw reply
    return reply
  }

  private buildMachineContext(
    executor: MachineContext['executor'],
    shards: number,
    settings: Settings,
  ): MachineContext {
    const { replicationFactor, webhook = {}, timing = slowTicks, zones, location } = settings
    const { backlog, idleConnectionsMax } = settings
    const { queue, machines, violations, network, prng } = this
    const log = { segmentBytesMax: 1 << 20, growthBytes: 0, sealedSegmentsMax: 4 }
    return {
      plan: { ...drawPlan(0), log, backlog },
      idleConnectionsMax,
      queue,
      executor,
      location,
      trace: new Trace(() => queue.nowMs),
      peers: {
        network,
        prng,
        listening: new Map(),
        isOn: (node) => machines[node - 1]?.isOff === false,
        codecEvery: 32,
        snapshots: { sent: 0, resumed: 0, broken: 0, staged: 0 },
        onRaft: () => {},
      },
      configOf: (id) => {
        const nodes = machines
          .filter((one) => one.id <= id || !this.joinTokens.has(one.id))
          .map(({ id: n }) => {
            const zone = zones === undefined ? {} : { zone: `zone-${n % zones}` }
            return { id: n, ...zone, client: `n${n}:7400`, peer: `n${n}:7401`, admin: `n${n}:7402` }
          })
        const cluster = {
          name: 'pairs',
          nodes,
          shards,
          replicationFactor: replicationFactor ?? nodes.length,
        }
        const node = { id, dataDirectory: `/data-${id}`, joinToken: this.joinTokens.get(id) }
        return parseConfig({ node, cluster, timing, webhook, backup: location?.config }, 'pairs')
      },
      touched: () => {},
      watchLog: (_, store) => store,
      endMarkerWriteBegins: () => () => {},
      examine: async () => {},
      onNodeEvent: () => {},
      violated: (what) => void violations.push(what),
    }
  }
}

export function isUnavailable(reply: object): boolean {
  const codes = ['STOPPING', 'NO_LEADER', 'NOT_LEADER', 'PROPOSAL_DROPPED', 'OUTCOME_UNKNOWN']
  return reply instanceof SchedulerError && codes.includes(reply.code)
}
