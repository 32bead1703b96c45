// Counts what the nodes of a virtual cluster write and send. The counts are the same in every run,
// however busy the host is. loads.ts supplies the work.

import { createPrng } from '#base/prng'
import type { EventQueue } from '../../test-cluster/sim/event-queue.ts'
import { Receivers } from '../../test-cluster/sim/receivers.ts'
import { type Settings, VirtualCluster } from '../../test-cluster/sim/virtual-cluster.ts'
import type { MachineContext, VirtualMachine } from '../../test-cluster/sim/virtual-machine.ts'

/** Totals over all nodes since they started. */
export interface Counts {
  readonly logSyncs: number
  readonly logBytes: number
  /** Rows of the state stores that were written or removed. */
  readonly rows: number
  /** The point reads from the state stores. */
  readonly reads: number
  readonly messages: number
  readonly rounds: number
}

/** The size of the cluster. */
export interface Shape {
  /** The number of nodes, at least 3. They are spread over three zones. */
  readonly nodes: number
  readonly shards: number
}

const defaultShape: Shape = { nodes: 3, shards: 16 }

/** The nodes use the product's default timing, and their disks are as fast as a local SSD. */
const settings: Settings = {
  replicationFactor: 3,
  zones: 3,
  timing: {},
  disk: { writeMs: 0.05, syncMs: 0.5 },
}

export class CountedCluster {
  readonly queue: EventQueue
  readonly receivers = new Receivers(createPrng(1), ['answers'])
  private readonly cluster: VirtualCluster
  private turn = 0

  constructor({ nodes, shards } = defaultShape) {
    const executor: MachineContext['executor'] = {
      receivers: this.receivers,
      trueMs: () => this.queue.nowMs,
      later: (delayMs, act) => void this.queue.after(delayMs, act),
      onSend: () => {},
      onArrival: (arrival) => this.receivers.arrivals.push(arrival),
    }
    this.cluster = new VirtualCluster(nodes, executor, shards, settings)
    this.queue = this.cluster.queue
  }

  /** Starts the nodes, and resolves when all shards have stable leaders. */
  async start(): Promise<void> {
    for (const machine of this.cluster.machines) this.queue.after(1, () => machine.start())
    await this.until(() =>
      this.cluster.machines.every(({ process }) => process?.node?.isReady === true),
    )
    await this.pass(5_000)
  }

  /**
   * Advances virtual time until the condition holds. Throws if an invariant is violated, or after
   * ten virtual minutes.
   */
  async until(isSo: () => boolean): Promise<void> {
    const givenUpMs = this.queue.nowMs + 600_000
    await this.cluster.runUntil(() => isSo() || this.queue.nowMs > givenUpMs)
    const [violation] = this.cluster.violations
    if (violation !== undefined) throw new Error(violation)
    if (!isSo()) throw new Error('it did not happen within ten minutes of virtual time')
  }

  async pass(ms: number): Promise<void> {
    const untilMs = this.queue.nowMs + ms
    await this.until(() => this.queue.nowMs >= untilMs)
  }

  /**
   * Calls an API method on the next node in turn. The caller must advance virtual time for it to
   * finish.
   */
  async call(method: string, request: object): Promise<object> {
    const process = this.cluster.machines[this.turn]?.process
    this.turn = (this.turn + 1) % this.cluster.machines.length
    const handler = process?.handlers?.[method]
    if (process === undefined || handler === undefined) throw new Error(`there is no ${method}`)
    return await new Promise((resolve, reject) => {
      process.enter(() => {
        handler(request as never, { timeoutMs: 60_000 }).then(resolve, reject)
      })
    })
  }

  /** Whether all changes have been flushed to the state stores. */
  get isAtRest(): boolean {
    return this.cluster.machines.every(({ process }) =>
      [...(process?.node?.shards.shards.values() ?? [])].every(
        ({ local }) => local.replica.machine.dirtyCount === 0,
      ),
    )
  }

  /** The rows that scans of a known length have asked the state stores for. */
  get scannedRowCount(): number {
    return this.cluster.machines.reduce((total, { disk }) => total + disk.rows.firstPageRowCount, 0)
  }

  counts(): Counts {
    const sum = (of: (machine: VirtualMachine) => number): number =>
      this.cluster.machines.reduce((total, machine) => total + of(machine), 0)
    return {
      logSyncs: sum(({ disk }) => disk.written.syncs),
      logBytes: sum(({ disk }) => disk.written.bytes),
      rows: sum(({ disk }) => disk.rows.changeCount),
      reads: sum(({ disk }) => disk.rows.readCount),
      messages: this.cluster.network.sentCount,
      rounds: sum(({ process }) => process?.node?.host.stats().rounds ?? 0),
    }
  }
}
