// Gives the space of deleted tasks back to the file system, from the write-ahead log and from the
// state store. reclaim-policy.ts decides when. The work waits for a peak or a backup to end,
// unless the disk is full.

import { estimateStoredBytes } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LogStore } from '#raft/host/ports'
import type { StateCompactor } from '#storage'
import { reclaimLimits, ReclaimPolicy } from './reclaim-policy.ts'
import type { NodeParts } from './shard-set.ts'

const name = 'reclaim disk space'
const sampleEveryMs = 2_000

export class SpaceReclaimer {
  readonly #node: NodeParts
  readonly #log: LogStore
  readonly #policy = new ReclaimPolicy()
  #isRequested = false

  constructor(node: NodeParts, log: LogStore) {
    this.#node = node
    this.#log = log
  }

  /** Asks for a pass, whether or not the data has shrunk. */
  request(): void {
    this.#isRequested = true
  }

  backgroundJobs(): BackgroundJob[] {
    const { store, diskSpace } = this.#node
    const { compactor } = store
    if (compactor === undefined) return []
    return [
      { name, everyMs: sampleEveryMs, run: () => this.#reclaimIfDue(compactor) },
      {
        // The log normally keeps several segments, which is more than a full disk has to spare.
        // This is a job of its own, because a pass over a large store takes minutes.
        name: 'keep the log short',
        everyMs: reclaimLimits.restMsIfFull,
        isEnabled: () => diskSpace.isFull,
        run: () => this.#shortenLog(compactor),
      },
    ]
  }

  async #reclaimIfDue(compactor: StateCompactor): Promise<void> {
    const { clock, diskSpace, background } = this.#node
    const mustWait = (): boolean =>
      !diskSpace.isFull && (background.load.defers('interruptible') || compactor.hasOpenViews)
    const sample = {
      nowMs: clock.monotonicMs(),
      liveBytes: this.#estimateLiveBytes(),
      writtenBytes: compactor.writtenBytes,
      isFull: diskSpace.isFull,
    }
    const isDue = this.#policy.observe(sample) || this.#isRequested
    if (!isDue || mustWait()) return
    this.#isRequested = false
    await this.#shortenLog(compactor)
    if (background.isStopped) return
    if (await compactor.compact(mustWait)) this.#policy.recordPass(sample, clock.monotonicMs())
  }

  /** Begins a new segment, and flushes every shard so that none needs the older ones. */
  async #shortenLog(compactor: StateCompactor): Promise<void> {
    const { host, shards, background } = this.#node
    // A segment that cannot be created would stop the node.
    if (!(await compactor.canOpenFiles()) || background.isStopped) return
    this.#log.sealSegment?.()
    await host.write([])
    for (const { replica } of shards.locals.values()) {
      if (background.isStopped) return
      if (replica.appliedIndex > replica.durable.shard.appliedIndex)
        await replica.flusher.flushInBackground()
    }
    // Entries are released by the next write, and an idle node would make none.
    await host.write([])
  }

  #estimateLiveBytes(): number {
    let bytes = 0
    for (const shard of this.#node.shards.locals.values()) bytes += estimateStoredBytes(shard)
    return bytes
  }
}
