// Puts the nodes of a simulation into peaks, so that faults strike while followers have a backlog
// and flushes wait. A real peak takes thousands of late tasks, which are too slow to simulate in
// many seeds. So this file reports busy threads and late starts, and fills the log with large
// tasks.

import { loadLimits } from '#engine/kernel/load/load-limits'
import type { LocalShard } from '#engine/leader/local-shard'
import { applySliceBytes } from '../../raft/host/raft-group.ts'
import type { VirtualMachine } from './virtual-machine.ts'
import type { RecordingClient } from './workload/recording-client.ts'
import { timestamp } from './workload/wire.ts'

/** The clients' lists do not see this namespace. */
const namespace = 'ballast'
const ballastCountMax = 120
/** Late starts are reported for the first part of each cycle. In the rest, followers catch up. */
const cycle = { lengthMs: 12_000, lateMs: 8_000 } as const
/** A backlog counts for the coverage if it has this many entries. */
const deepEntriesMin = 20

/** The names under which the coverage test finds what happened to replicas with a backlog. */
export const backlogEvents = {
  grew: 'backlog',
  elected: 'elected with a backlog',
  died: 'died with a backlog',
} as const

export class Peaks {
  private readonly api: RecordingClient
  private readonly machines: readonly VirtualMachine[]
  private readonly stepMs: number
  private readonly backlogged = new Map<LocalShard, VirtualMachine>()
  private ballastCount = 0

  constructor(api: RecordingClient, machines: readonly VirtualMachine[], tickMs: number) {
    this.api = api
    this.machines = machines
    this.stepMs = (tickMs * 8) / 3
  }

  async run(isOver: () => boolean): Promise<void> {
    const { api } = this
    await api.write(
      'NamespaceService/CreateNamespace',
      { namespace: { namespace } },
      { isFirm: true },
    )
    while (!isOver()) {
      const isLate = api.nowMs % cycle.lengthMs < cycle.lateMs
      for (const machine of this.machines) {
        machine.utilization = isLate ? loadLimits.windowAim : 0
        if (isLate) machine.process?.node?.background.load.noteStarts(1_000, loadLimits.lateMs)
      }
      if (isLate) this.addBallast()
      this.countBacklogEvents()
      await api.sim.pause(this.stepMs)
    }
  }

  private addBallast(): void {
    const { api } = this
    if (this.ballastCount >= ballastCountMax) return
    const task = {
      namespace,
      target: { webhook: { url: api.sim.targets.task } },
      payload: Buffer.from(Array.from({ length: applySliceBytes }, () => api.prng.range(0, 256))),
      scheduleTime: timestamp(86_400_000),
    }
    api.call('TaskService/CreateTask', { task }).then(
      () => (this.ballastCount += 1),
      // Faults make calls fail, and the next step sends another.
      () => {},
    )
  }

  private countBacklogEvents(): void {
    const { history } = this.api.sim
    for (const [shard, { process }] of this.backlogged) {
      if (process === undefined) history.saw(backlogEvents.died)
      else if (shard.handle.isLeader) history.saw(backlogEvents.elected)
    }
    this.backlogged.clear()
    for (const machine of this.machines) {
      for (const shard of machine.process?.node?.shards.locals.values() ?? []) {
        const { commit, applied, role } = shard.handle.status()
        if (role === 'leader' || !shard.handle.hasBacklog || commit - applied < deepEntriesMin)
          continue
        this.backlogged.set(shard, machine)
        history.saw(backlogEvents.grew)
      }
    }
  }
}
