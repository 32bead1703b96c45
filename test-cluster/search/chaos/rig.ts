// The rig is the cluster under test in a chaos run: its processes, their network, clocks and disks,
// and the current leaders. Faults act on the cluster through it.

import { join } from 'node:path'
import type { Prng } from '#base/prng'
import { within } from '#test-cluster/rig/cluster-fixture'
import { ProcessCluster } from '#cli/local-cluster'
import type { NodeLine } from '#cli/local-cluster'
import { Machine } from './machine.ts'
import { Network, type NetworkParts } from './network.ts'
import type { Recorder } from './recorder.ts'
import type { Scenario, Version, Who } from './scenario.ts'

export const sessionTtlMs = 4_000
export const shardCount = 4
/** This timeout allows for a busy machine. */
const readyMsMax = 120_000
const ownFolder = join(import.meta.dirname, '../../..')

export interface RigOptions {
  readonly scenario: Scenario
  readonly prng: Prng
  readonly recorder: Recorder
  readonly directory: string
  /** The tools for a separate network. Without them, all nodes use loopback. */
  readonly network: NetworkParts | undefined
  /** The source folder of an older version of schedd, if the scenario needs one. */
  readonly old: string | undefined
  /** The compiled machine.c, which is preloaded into nodes to inject clock and disk faults. */
  readonly machineLibrary: string
  /** If true, unsynced writes are journaled for power failures, which slows them a little. */
  readonly mayLosePower: boolean
}

/** The leader of each shard. */
type Leaders = Map<number, { readonly node: number; readonly term: number }>

interface RigParts {
  readonly slow: ReadonlySet<number>
  readonly versions: Map<number, Version>
  readonly cluster: ProcessCluster
  readonly network: Network | undefined
  readonly machines: ReadonlyMap<number, Machine>
  readonly leaders: Leaders
}

export class Rig {
  readonly cluster: ProcessCluster
  readonly network: Network | undefined
  readonly recorder: Recorder
  readonly prng: Prng
  /** The nodes that a fault currently targets. */
  readonly faulty = new Set<number>()
  /** Nodes that say that their disks are slow. */
  private readonly slow: ReadonlySet<number>
  /** A fault calls this to report a violation when the cluster does not react as it should. */
  reportViolation: (what: string) => void = () => {}
  private readonly machines: ReadonlyMap<number, Machine>
  /** The version that each node runs from its next start. The default is the current code. */
  readonly versions: Map<number, Version>
  private readonly leaders: Leaders
  private diskTurn: Promise<void> = Promise.resolve()

  private constructor(options: RigOptions, parts: RigParts) {
    this.recorder = options.recorder
    this.prng = options.prng
    this.cluster = parts.cluster
    this.network = parts.network
    this.leaders = parts.leaders
    this.machines = parts.machines
    this.versions = parts.versions
    this.slow = parts.slow
  }

  static async open(options: RigOptions): Promise<Rig> {
    const { scenario, recorder } = options
    const { zones } = scenario
    const network =
      options.network === undefined ? undefined : new Network(options.network, zones.length)
    await network?.open()
    const leaders: Leaders = new Map()
    const slow = new Set<number>()
    const { begins = 'new' } = scenario
    const versions = new Map(zones.map((_, i) => [i + 1, begins]))
    const folderOf = (id: number): string =>
      versions.get(id) === 'old' && options.old !== undefined ? options.old : ownFolder
    const hosts = zones.map((_, i) => network?.addressOf(i + 1) ?? '')
    const machines = new Map(
      zones.map((_, i) => [
        i + 1,
        new Machine({
          folder: join(options.directory, `machine-${i + 1}`),
          library: options.machineLibrary,
          keepsUndo: options.mayLosePower,
        }),
      ]),
    )
    const cluster = await ProcessCluster.create({
      nodes: zones.length,
      zones,
      machines: scenario.machines,
      shards: shardCount,
      directory: options.directory,
      name: 'chaos',
      // Light runs share their machine with other tests, whose load should cause no elections.
      timing: { sessionTtlMs, ...(scenario.isLight && { tickMs: 100 }) },
      ...(network === undefined ? {} : { hosts }),
      webhook: { allowNetworks: ['127.0.0.0/8', '10.77.0.0/24'] },
      of: (id) => ({
        onLine: (line) => {
          if (line['isSlow'] === true) slow.add(id)
          if (line['isSlow'] === false || line.event === 'exit') slow.delete(id)
          recordLogLine(recorder, leaders, { id, line })
        },
        env: machines.get(id)?.env ?? {},
        program: () => folderOf(id),
        ...(network === undefined ? {} : { launcher: network.launcherOf(id) }),
      }),
    })
    return new Rig(options, { cluster, network, machines, leaders, versions, slow })
  }

  get ids(): number[] {
    return this.cluster.nodes.map(({ id }) => id)
  }

  /** Where clients and receivers are reached. */
  get ownAddress(): string {
    return this.network?.addressOf(0) ?? '127.0.0.1'
  }

  private zoneOf(node: number): string {
    return this.cluster.nodes.find(({ id }) => id === node)?.zone ?? ''
  }

  machineOf(node: number): Machine {
    const machine = this.machines.get(node)
    if (machine === undefined) throw new Error(`there is no node ${node}`)
    return machine
  }

  shardsLedBy(node: number): number[] {
    return [...this.leaders].flatMap(([shard, leader]) => (leader.node === node ? [shard] : []))
  }

  /** Returns true if some other node is healthy enough to take over leaderships. */
  isAnotherFit(nodes: readonly number[]): boolean {
    const isFit = (id: number): boolean => !this.faulty.has(id) && !this.slow.has(id)
    return this.ids.some((id) => !nodes.includes(id) && isFit(id))
  }

  /** Resolves a target such as `leader` to node ids, among the nodes without a fault. */
  resolveTargets(who: Who): number[] {
    const free = this.ids.filter((id) => !this.faulty.has(id))
    if (who === 'all') return free
    if (typeof who === 'number') return free.filter((id) => id === who)
    if (who.startsWith('zone ')) return free.filter((id) => who === `zone ${this.zoneOf(id)}`)
    if (who.startsWith('host ')) {
      return free.filter((id) => who === `host ${this.cluster.nodes[id - 1]?.host}`)
    }
    const byShards = free.sort((a, b) => this.shardsLedBy(b).length - this.shardsLedBy(a).length)
    const [first, ...rest] = byShards
    if (who === 'majority') return rest
    if (who === 'leader' || rest.length === 0) return first === undefined ? [] : [first]
    return [this.prng.pick(rest)]
  }

  /** Faults of a node's disk take turns. Resolves with the function that ends this turn. */
  async oneDiskAtATime(): Promise<() => void> {
    const before = this.diskTurn
    let end = (): void => {}
    this.diskTurn = new Promise((resolve) => {
      end = resolve
    })
    await before
    return end
  }

  /** Restarts nodes that have exited, and waits until they are ready. */
  async bringBack(nodes: readonly number[]): Promise<void> {
    const processes = nodes.map((id) => this.cluster.process(id))
    for (const process of processes) process.start()
    const ready = processes.map((process) => process.event('ready'))
    await within(readyMsMax, 'the start of a node', Promise.all(ready)).catch((error: Error) =>
      this.reportViolation(`nodes ${nodes.join(', ')} did not come back: ${error.message}`),
    )
  }

  async close(): Promise<void> {
    for (const process of this.cluster.processes) process.signal('SIGCONT')
    await this.cluster.killAll()
    this.network?.close()
    for (const machine of this.machines.values()) machine.close()
  }
}

function recordLogLine(
  recorder: Recorder,
  leaders: Leaders,
  { id, line }: { readonly id: number; readonly line: NodeLine },
): void {
  const { event = '' } = line
  if (event === 'leader') {
    const { group, leading, term } = line as unknown as Record<string, number | boolean>
    const shard = Number(group)
    recorder.leader({ ms: recorder.nowMs(), node: id, shard, leads: leading === true })
    const before = leaders.get(shard)
    if (leading === true && Number(term) >= (before?.term ?? 0)) {
      leaders.set(shard, { node: id, term: Number(term) })
    }
    return
  }
  if (event === 'exit') {
    for (const [shard, { node }] of leaders) {
      if (node === id) recorder.leader({ ms: recorder.nowMs(), node: id, shard, leads: false })
    }
  }
  recorder.say(
    `node ${id}`,
    event === 'exit' ? JSON.stringify(line) : `${event}: ${String(line['msg'])}`,
  )
}
