// Three real nodes on virtual machines, disks and links: what they write and send can be counted,
// and is the same in every run, however busy the machine is.
// Owns: the cluster and the counts.  Does not: choose a load, judge the counts.

import { nodeId, type NodeId } from '#base/brand'
import { createPrng } from '#base/prng'
import { parseConfig } from '#engine/kernel/config'
import { EventQueue } from '../../test-cluster/sim/event-queue.ts'
import { MachineClock } from '../../test-cluster/sim/machine-clock.ts'
import { drawPlan, type SimulationPlan } from '../../test-cluster/sim/plan.ts'
import { Receivers } from '../../test-cluster/sim/receivers.ts'
import { live } from '../../test-cluster/sim/run.ts'
import { Trace } from '../../test-cluster/sim/trace.ts'
import { VirtualDisk } from '../../test-cluster/sim/virtual-disk.ts'
import { type MachineContext, VirtualMachine } from '../../test-cluster/sim/virtual-machine.ts'
import { VirtualNetwork } from '../../test-cluster/sim/virtual-network.ts'

/** Of all nodes together, since they began. */
export interface Counts {
  readonly logSyncs: number
  readonly logBytes: number
  /** Rows of the state stores that were written or removed. */
  readonly rows: number
  /** Rows of the state stores that were asked for one by one. */
  readonly reads: number
  readonly messages: number
  readonly rounds: number
}

/** How large it is. */
export interface Shape {
  /** 3 or more, in three zones. */
  readonly nodes: number
  readonly shards: number
}

const usual: Shape = { nodes: 3, shards: 16 }
const zones = 3
const seed = 1

/** As a real machine has them: a disk that syncs in half a millisecond, a link of 0.2. */
const planOf = (shape: Shape): SimulationPlan => ({
  ...drawPlan(seed),
  ...shape,
  replicationFactor: 3,
  log: { segmentBytesMax: 1 << 20, growthBytes: 0, sealedSegmentsMax: 4 },
  disk: { writeMs: 0.05, syncMs: 0.5 },
  faults: [],
})

export class CountedCluster {
  readonly queue = new EventQueue()
  readonly violations: string[] = []
  readonly receivers = new Receivers(createPrng(seed), ['answers'])
  private readonly network = new VirtualNetwork(this.queue, createPrng(seed + 1))
  private readonly machines: readonly VirtualMachine[]
  private readonly plan: SimulationPlan
  private turn = 0

  constructor(shape = usual) {
    this.plan = planOf(shape)
    const { plan } = this
    const sim = this.machineContext()
    this.machines = idsOf(shape).map((id) => {
      const prng = createPrng(100 + id)
      const clock = new MachineClock(() => this.queue.nowMs, {
        offsetMs: 0,
        rate: 1,
        monotonicZeroMs: 1_000,
      })
      const disk = new VirtualDisk(createPrng(200 + id), plan.disk)
      return new VirtualMachine(sim, { id, disk, clock, prng })
    })
  }

  /** Resolves when all shards have leaders that stay. */
  async start(): Promise<void> {
    for (const machine of this.machines) this.queue.after(1, () => machine.start())
    await this.until(() => this.machines.every(({ process }) => process?.node?.isReady === true))
    await this.pass(5_000)
  }

  /** Lets virtual time go on until then. Throws if something broke, or after ten minutes. */
  async until(isSo: () => boolean): Promise<void> {
    const givenUpMs = this.queue.nowMs + 600_000
    await live(this, () => isSo() || this.queue.nowMs > givenUpMs)
    const [violation] = this.violations
    if (violation !== undefined) throw new Error(violation)
    if (!isSo()) throw new Error('it did not happen within ten minutes of virtual time')
  }

  async pass(ms: number): Promise<void> {
    const untilMs = this.queue.nowMs + ms
    await this.until(() => this.queue.nowMs >= untilMs)
  }

  /** Nodes take turns. Time goes on until there is an answer. */
  async call(method: string, request: object): Promise<object> {
    const process = this.machines[this.turn]?.process
    this.turn = (this.turn + 1) % this.machines.length
    const handler = process?.handlers?.[method]
    if (process === undefined || handler === undefined) throw new Error(`there is no ${method}`)
    return await new Promise((resolve, reject) => {
      process.enter(() => {
        handler(request as never, { timeoutMs: 60_000 }).then(resolve, reject)
      })
    })
  }

  /** Everything that changed is in the state stores. */
  get isAtRest(): boolean {
    return this.machines.every(({ process }) =>
      [...(process?.node?.shards.shards.values() ?? [])].every(
        ({ local }) => local.replica.machine.dirtyCount === 0,
      ),
    )
  }

  counts(): Counts {
    const sum = (of: (machine: VirtualMachine) => number): number =>
      this.machines.reduce((total, machine) => total + of(machine), 0)
    return {
      logSyncs: sum(({ disk }) => disk.written.syncs),
      logBytes: sum(({ disk }) => disk.written.bytes),
      rows: sum(({ disk }) => disk.rows.changeCount),
      reads: sum(({ disk }) => disk.rows.readCount),
      messages: this.network.sentCount,
      rounds: sum(({ process }) => process?.node?.host.stats().rounds ?? 0),
    }
  }

  observe(): void {}

  violated(what: string): void {
    this.violations.push(what)
  }

  private machineContext(): MachineContext {
    const { plan, queue, network, receivers } = this
    return {
      plan,
      queue,
      trace: new Trace(() => queue.nowMs),
      peers: {
        network,
        prng: createPrng(seed + 2),
        listening: new Map(),
        isOn: () => true,
        codecEvery: 1,
        snapshots: { sent: 0, resumed: 0, broken: 0, staged: 0 },
        onRaft: () => {},
      },
      executor: {
        receivers,
        trueMs: () => queue.nowMs,
        later: (delayMs, act) => void queue.after(delayMs, act),
        onSend: () => {},
        onArrival: (arrival) => receivers.arrivals.push(arrival),
      },
      configOf: (node) => configOf(node, plan),
      touched: () => {},
      watchLog: (_machine, log) => log,
      endMarkerWriteBegins: () => () => {},
      examine: async () => {},
      onNodeEvent: () => {},
      violated: (what) => this.violated(what),
    }
  }
}

const idsOf = ({ nodes }: Shape): NodeId[] => Array.from({ length: nodes }, (_, i) => nodeId(i + 1))

function configOf(node: NodeId, shape: Shape) {
  const addresses = idsOf(shape).map((id) => ({
    id,
    zone: `zone-${id % zones}`,
    client: `node-${id}:7400`,
    peer: `node-${id}:7401`,
    admin: `node-${id}:7402`,
  }))
  const cluster = { name: 'counted', nodes: addresses, shards: shape.shards, replicationFactor: 3 }
  return parseConfig({ node: { id: node, dataDirectory: `/node-${node}` }, cluster }, 'counting')
}
