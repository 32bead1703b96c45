// Marks a failed child as settled once a rerun of its parent has done the same work. The evidence
// is a child of the parent's copy with the same target and payload. The state machine cannot
// compare those, and the evidence expires after days. Without the mark, the dead letter would stay
// for ever (DEAD-1), and would then be reported as open. This job runs on the metadata leader.

import type { RaftGroupId } from '#base/brand'
import { rulesSince } from '#base/feature-levels'
import type { ShardContext } from '#engine/api/request/context'
import { createLeaderJob, type LeaderJobContext } from '#engine/api/service/leader-job'
import { RelatedTasks } from '#engine/api/tasks/reads/related-tasks'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { commandToFields } from '#engine/shard/codec/command-codec'

const settlerLimits = {
  /** This is less than the minute for which the trimmer spares a finished copy (TRIM-1). */
  intervalMs: 30_000,
  /** The maximum number of pages that a round reads from one shard. The next round continues. */
  pagesMax: 32,
  timeoutMs: 10_000,
} as const

const commandBytes = 256

export interface ChildSettlerOptions extends LeaderJobContext, ShardContext {
  readonly clusterLevel: () => number
}

export class ChildSettler {
  readonly #options: ChildSettlerOptions
  /** The shards of which every page so far has been handled. */
  readonly #inStep = new Set<RaftGroupId>()

  constructor(options: ChildSettlerOptions) {
    this.#options = options
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.#options, {
        name: 'settle failed children',
        everyMs: settlerLimits.intervalMs,
        failure: 'the children of reruns could not be compared; the next round tries again',
        isEnabled: () => this.#options.clusterLevel() >= rulesSince.deadLettersStay,
        run: () => this.#round(),
      }),
    ]
  }

  async #round(): Promise<void> {
    const shards = Array.from({ length: this.#options.shardCount() }, (_, i) => i + 1)
    // A round lasts until all shards are done, so that no two rounds read the same shard.
    const ends = await Promise.allSettled(shards.map((one) => this.#settle(one as RaftGroupId)))
    for (const end of ends) if (end.status === 'rejected') throw end.reason
  }

  async #settle(shard: RaftGroupId): Promise<void> {
    const { router, clock, leads } = this.#options
    for (let page = 0; page < settlerLimits.pagesMax && leads(); page += 1) {
      const deadlineMs = clock.monotonicMs() + settlerLimits.timeoutMs
      const request = { restarts: !this.#inStep.delete(shard) }
      const { keys, hasMore } = await router.call(shard, 'rerunChildren', request, deadlineMs)
      if (keys.length > 0) await this.#markSettled(shard, keys, deadlineMs)
      this.#inStep.add(shard)
      if (!hasMore) return
    }
  }

  async #markSettled(
    shard: RaftGroupId,
    keys: readonly string[],
    deadlineMs: number,
  ): Promise<void> {
    const { router } = this.#options
    const read = { tasks: keys, schedules: [], stale: false }
    const { tasks } = await router.call(shard, 'read', read, deadlineMs)
    const dead = tasks.flatMap((task) => (task?.state === 'FAILED' ? [task] : []))
    const scope = { shard, deadlineMs, stale: false, unlinkedReruns: [] }
    const related = await new RelatedTasks(this.#options, scope).load(dead)
    const commands = dead.flatMap((task) => {
      const superseder = related.findSuperseder(task)
      if (superseder?.outcome !== 'SUCCEEDED') return []
      const { key, number, version } = task
      const settledBy = superseder.key
      return [commandToFields({ type: 'SettleTask', key, number, version, settledBy })]
    })
    if (commands.length === 0) return
    const write = { bytes: commands.length * commandBytes, returnTasks: [], returnSchedules: [] }
    await router.call(shard, 'write', { ...write, commands }, deadlineMs)
  }
}
