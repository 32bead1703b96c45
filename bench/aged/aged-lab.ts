// Turns the new cluster of a lab into one with an aged store, and controls its clocks and disks.

import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Lab } from '../lab.ts'
import type { ScenarioOptions } from '../scenario.ts'
import { type AgedStore, findOrBuildStore } from './build.ts'
import { graftStore } from './graft.ts'
import type { Conditions, NodeReading } from './node-hook.ts'
import { backlogQueue, dayMs, type StoreShape, stoppedMs, webhookQueues } from './shape.ts'
import { computeShift, shiftClock } from './shifted-clock.ts'

/** A scenario on an aged store gives its nodes these arguments. */
export const agedNodeArguments: readonly string[] = [
  '--max-old-space-size=2048',
  `--require=${join(import.meta.dirname, 'node-hook.ts')}`,
]

export class AgedLab {
  readonly store: AgedStore
  private readonly lab: Lab
  private readonly disk: ScenarioOptions['disk']
  private shiftMs = 0

  private constructor(lab: Lab, store: AgedStore, disk: ScenarioOptions['disk']) {
    this.lab = lab
    this.store = store
    this.disk = disk
  }

  /** Leaves the nodes stopped. They have started once with the store, so they know its tables. */
  static async prepare(lab: Lab, shape: StoreShape, options: ScenarioOptions): Promise<AgedLab> {
    const store = await findOrBuildStore(options.directory, shape)
    const { cluster, client } = lab
    for (const queueId of [...webhookQueues, backlogQueue])
      await client.call('CreateQueue', { queue: { queueId } })
    await Promise.all(cluster.processes.map((node) => node.stop()))
    await graftStore(
      store,
      cluster.processes.map(({ directory }) => join(directory, 'data')),
    )
    const aged = new AgedLab(lab, store, options.disk)
    if (!options.smoke) {
      // Nothing is due yet at this time.
      await aged.setClocks(stoppedMs - 2 * dayMs)
      await cluster.start()
      await cluster.killAll()
    }
    return aged
  }

  /** Starts the nodes with their clocks at `wallMs`, and returns when that was. */
  async start(wallMs: number = stoppedMs): Promise<number> {
    this.prepareCache()
    await this.setClocks(wallMs)
    const beganMs = performance.now()
    await this.lab.cluster.start()
    return beganMs
  }

  /** Reads the store's tables into the page cache, or drops them from it for a cold disk. */
  prepareCache(): void {
    const { state } = this.store
    for (const name of readdirSync(state).filter((file) => file.endsWith('.ldb'))) {
      if (this.disk !== 'cold') readFileSync(join(state, name))
      else
        execFileSync('dd', [`if=${join(state, name)}`, 'iflag=nocache', 'count=0', 'status=none'])
    }
  }

  private writeConditions(): void {
    const conditions: Conditions = { shiftMs: this.shiftMs, hasCloudDisk: this.disk === 'cloud' }
    for (const { directory } of this.lab.cluster.processes) {
      writeFileSync(join(directory, 'conditions.json'), JSON.stringify(conditions))
    }
  }

  /** This causes a full garbage collection on every running node. */
  readNodes(): Promise<NodeReading[]> {
    const fromMs = Date.now()
    const readings = this.lab.runningNodes.map(async ({ id }) => {
      const node = this.lab.cluster.process(id)
      node.signal('SIGUSR2')
      const line = await node.event('benchReading', ({ atMs }) => Number(atMs) > fromMs)
      return line['reading'] as NodeReading
    })
    return Promise.all(readings)
  }

  [Symbol.dispose](): void {
    shiftClock(0)
  }

  private async setClocks(wallMs: number): Promise<void> {
    this.shiftMs = computeShift(wallMs)
    shiftClock(this.shiftMs)
    await this.lab.sink.shiftClock(this.shiftMs)
    this.writeConditions()
  }
}
