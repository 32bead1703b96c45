// Checks continuous backup in the simulation against the segments that were really written. A node
// must not consider an entry archived that is not (ARCHIVE-2), or compact an entry before it is
// archived (ARCHIVE-4). A segment must be complete up to the time that it claims.

import { decodeSegment, isSegmentName, type Run } from '#engine/cluster/backup/archive-segment'
import type { SchedNode } from '#engine/node/node'
import { readLastInstalledIndex } from '#engine/shard/shard-snapshot'
import { epochMs } from '../machine-clock.ts'
import { callSlackMs, type Simulation } from '../simulation.ts'

export class ArchiveChecker {
  overlapCount = 0
  private readonly sim: Simulation
  private readonly hasBound: boolean
  /** The archived log indexes of each Raft group. */
  private readonly archived = new Map<number, Set<number>>()
  private readonly highest = new Map<number, number>()
  /** For each Raft group, the applied indexes that were observed, and when. */
  private readonly applied = new Map<number, { readonly index: number; readonly atMs: number }[]>()

  /**
   * `hasBound` means that the run may reach the limit at which replicas drop unarchived entries.
   */
  constructor(sim: Simulation, hasBound: boolean) {
    this.sim = sim
    this.hasBound = hasBound
  }

  written(name: string, bytes: Buffer): void {
    if (!isSegmentName(name)) return
    for (const run of decodeSegment(bytes, name).header.runs) {
      const indexes = this.archived.get(run.group) ?? new Set()
      this.archived.set(run.group, indexes)
      if (run.last > run.after && indexes.has(run.after + 1)) this.overlapCount += 1
      for (let index = run.after + 1; index <= run.last; index += 1) indexes.add(index)
      this.highest.set(run.group, Math.max(run.last, this.highest.get(run.group) ?? 0))
      this.checkTime(run)
    }
  }

  private checkTime({ group, last, completeMs }: Run): void {
    if (completeMs === undefined) return
    const surelyMs = completeMs - epochMs - callSlackMs(this.sim.plan)
    const before = this.applied.get(group)?.findLast(({ atMs }) => atMs < surelyMs)
    if (before === undefined || before.index <= last) return
    this.sim.violated(
      `group ${group} is called complete at ${last}, but had ${before.index} before`,
    )
  }

  /** Checks all healthy nodes. The simulation calls this periodically. */
  look(): void {
    for (const { name, disk, process } of this.sim.machines) {
      if (process?.node === undefined || process.hasFailed) continue
      if (!disk.hasFailed && !disk.rows.hasRot) this.lookAt(name, process.node)
    }
  }

  private lookAt(name: string, node: SchedNode): void {
    for (const handle of [node.metadata.handle, ...node.shards.handles()]) {
      const { id, firstIndex } = handle
      const index = handle.appliedMeta()?.index
      if (index === undefined) continue
      const seen = this.applied.get(id) ?? []
      this.applied.set(id, seen)
      if (index > (seen.at(-1)?.index ?? 0)) seen.push({ index, atMs: this.sim.queue.nowMs })
      const excused = Math.max(this.highest.get(id) ?? 0, readLastInstalledIndex(node.store, id))
      if (this.hasBound || firstIndex - 1 <= excused) continue
      this.sim.violated(
        `${name} dropped group ${id} up to ${firstIndex - 1}, unarchived (ARCHIVE-4)`,
      )
    }
    for (const [group, { after, last }] of node.archiver.mergePeerProgress({
      archive: '',
      spans: [],
    }).spans) {
      for (let index = after + 1; index <= last; index += 1) {
        if (this.archived.get(group)?.has(index)) continue
        return this.sim.violated(`${name} takes ${index} of group ${group} as archived (ARCHIVE-2)`)
      }
    }
  }
}
