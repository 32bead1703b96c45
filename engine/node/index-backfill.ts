// Builds the creation index of the tasks that were stored before it (shard/creation-index.ts): one
// step of one shard at a time, with a rest after each.

import { pause } from '#base/clock'
import { creationIndexFormat, lacksEntries } from '#engine/shard/creation-index'
import type { ShardReplica } from '#engine/shard/replica'
import type { NodeContext } from './node-context.ts'

/** A rest is this many times as long as its step, so the backfill takes a quarter of the time. */
const restPerStep = 3
/** A step that waited for a stalled disk says nothing about the next. */
const restMsMax = 1_000

type Context = Pick<NodeContext, 'clock' | 'stateFormat' | 'stopping' | 'onFatal'>

export class IndexBackfill {
  private readonly options: Context
  private readonly replicas: () => readonly ShardReplica[]
  private isRunning = false

  constructor(context: Context, replicas: () => readonly ShardReplica[]) {
    this.options = context
    this.replicas = replicas
  }

  /** Called every fraction of a second. */
  maintain(): void {
    if (this.isRunning || this.next(0) === undefined) return
    this.isRunning = true
    this.run()
      .catch((error: unknown) => {
        if (!this.options.stopping) this.options.onFatal(error)
      })
      .finally(() => {
        this.isRunning = false
      })
  }

  private async run(): Promise<void> {
    const { clock } = this.options
    for (let turn = 0; ; turn += 1) {
      const replica = this.next(turn)
      if (replica === undefined) return
      const fromMs = clock.monotonicMs()
      // A flush begins the index, and an idle shard would make none.
      await (replica.durable.backfill === undefined ? replica.flush() : replica.backfill())
      await pause(clock, Math.min(restPerStep * (clock.monotonicMs() - fromMs), restMsMax))
    }
  }

  /** Shards take turns, so that one which waits for a snapshot holds up no other. */
  private next(turn: number): ShardReplica | undefined {
    if (this.options.stopping || this.options.stateFormat() < creationIndexFormat) return undefined
    const lacking = this.replicas().filter((one) => lacksEntries(one.durable) && !one.isInPeak)
    return lacking[turn % lacking.length]
  }
}
