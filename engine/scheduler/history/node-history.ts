// The histories of the shards that this node holds or has held, and the file that keeps them.
//   HISTORY-4. Nothing depends on the history: a file that cannot be read or written costs a
//       warning and leaves a gap.
//   HISTORY-5. Memory and file are bounded, whatever the number of shards, queues and receivers.

import { pack, unpack } from 'msgpackr'
import { type Clock, nextTurn } from '#base/clock'
import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { ShardReplica } from '#engine/shard/replica'
import type { RecordFile } from '#storage'
import { type HistoryPart, type HistoryQuery, HistorySums } from './history-sums.ts'
import { type Coverage, type SavedHistory, ShardHistory } from './shard-history.ts'
import { unpackStep } from './step-counts.ts'

export const historyLimits = {
  /** Of one tier, shared equally by the node's shards. */
  tierBytesMax: 24 << 20,
  /** Fewer shards get no larger share, since a query reads a shard in one turn. */
  sharesMin: 16,
  /** A crash leaves a gap of at most this long, before the time in which the node is down. */
  saveEveryMs: 10_000,
  /** The file is written anew when its appendices outgrow its content by this much. */
  slackBytes: 1 << 20,
} as const

const trimEveryMs = 60_000

/** Sent between nodes. */
export interface ShardCoverage extends Coverage {
  readonly group: number
  /** The replica has applied all that its group has committed. */
  readonly isCurrent: boolean
}

/** Sent between nodes: the steps of the query's tier that a node contributes, by their start. */
export interface ShardSteps {
  readonly group: number
  readonly stepsMs: readonly number[]
}

export type Followed = Pick<ShardReplica, 'group' | 'listen' | 'appliedIndex' | 'appliedTerm'>

type Slices = Pick<BackgroundScheduler, 'nextSlice'>

interface Options {
  readonly clock: Clock
  readonly file: RecordFile | undefined
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class NodeHistory {
  readonly #options: Options
  readonly #shards = new Map<number, ShardHistory>()
  readonly #replicas = new Map<number, { replica: Followed; isCurrent: () => boolean }>()
  #saving: Promise<void> | undefined
  /** Infinity: the end of the file may be torn. */
  #appendedBytes = Infinity
  #hasWarned = false

  private constructor(options: Options) {
    this.#options = options
  }

  static open(options: Options): NodeHistory {
    const history = new NodeHistory(options)
    try {
      for (const record of options.file?.read() ?? []) {
        const { group, ...saved } = unpack(record) as SavedHistory & { group: number }
        history.#shard(group).restore(saved)
      }
    } catch (error) {
      options.warn('the history could not be read, and has a gap', { error: String(error) })
    }
    return history
  }

  follow(replica: Followed, isCurrent: () => boolean): void {
    const history = this.#shard(replica.group)
    this.#replicas.set(replica.group, { replica, isCurrent })
    this.#catchUp(replica)
    replica.listen({
      applied: (entry, summary) => {
        if (history.isBehind(entry.index)) {
          const nowMs = Math.max(summary.atMs, this.#options.clock.wallMs())
          history.skipTo({ term: replica.appliedTerm, index: entry.index - 1 }, nowMs)
        }
        history.note(entry, summary)
      },
    })
  }

  /** The replica has left this node. Its history stays, for the time before. */
  unfollow(group: number): void {
    this.#replicas.delete(group)
  }

  coverageOf(tier: number): ShardCoverage[] {
    for (const { replica } of this.#replicas.values()) this.#catchUp(replica)
    return [...this.#shards].map(([group, history]) => {
      const isCurrent = this.#replicas.get(group)?.isCurrent() === true
      return { ...history.coverageOf(tier), group, isCurrent }
    })
  }

  async read(query: HistoryQuery, shards: readonly ShardSteps[]): Promise<HistoryPart> {
    const sums = new HistorySums(query)
    for (const { group, stepsMs } of shards) {
      await nextTurn(this.#options.clock)
      const { steps, droppedUntilMs } = this.#shard(group).tierAt(query.tier)
      for (const fromMs of stepsMs) {
        if (fromMs < droppedUntilMs) sums.markIncomplete(fromMs)
        else if (steps.has(fromMs)) sums.addStep(fromMs, unpackStep(steps.get(fromMs)))
      }
    }
    return sums.toPart()
  }

  backgroundJobs(background: Slices): BackgroundJob[] {
    const trim = (): void => {
      for (const history of this.#shards.values()) history.trim(this.#options.clock.wallMs())
    }
    return [
      { name: 'trim the history', everyMs: trimEveryMs, run: trim },
      {
        name: 'save the history',
        everyMs: historyLimits.saveEveryMs,
        // The job stays due during a lull, so the first change after it is saved at once.
        isEnabled: () => [...this.#shards.values()].some(({ hasUnsaved }) => hasUnsaved),
        run: () => this.#save(background),
      },
    ]
  }

  /** Resolves when all that is counted so far is written, or has failed to be. */
  async saved(): Promise<void> {
    await this.#saving
    await this.#save()
  }

  /** With `background`, the changes of each shard are packed in a slice of their own. */
  #save(background?: Slices): Promise<void> | undefined {
    const { file } = this.#options
    if (file === undefined || this.#saving !== undefined) return this.#saving
    const changed = [...this.#shards].filter(([, history]) => history.hasUnsaved)
    if (changed.length === 0) return undefined
    this.#saving = this.#write(file, changed, background)
      .catch((error: unknown) => this.#failed(error))
      .finally(() => (this.#saving = undefined))
    return this.#saving
  }

  async #write(
    file: RecordFile,
    changed: readonly [number, ShardHistory][],
    background?: Slices,
  ): Promise<void> {
    const heldBytes = [...this.#shards.values()].reduce((sum, { bytes }) => sum + bytes, 0)
    if (this.#appendedBytes > heldBytes + historyLimits.slackBytes) {
      await file.replace(recordsOf(this.#shards, 'all'))
      this.#appendedBytes = 0
    } else {
      const records: Uint8Array[] = []
      for (const shard of changed) {
        await background?.nextSlice()
        records.push(...recordsOf([shard], 'changes'))
      }
      this.#appendedBytes += records.reduce((sum, { length }) => sum + length, 0)
      await file.append(records)
    }
    this.#hasWarned = false
  }

  #failed(error: unknown): void {
    this.#appendedBytes = Infinity
    for (const history of this.#shards.values()) history.hasUnsaved = true
    const message = 'the history could not be saved; a restart would leave a gap in it'
    if (!this.#hasWarned) this.#options.warn(message, { error: String(error) })
    this.#hasWarned = true
  }

  /** A snapshot, or a state that was flushed later than the history, stands for unseen entries. */
  #catchUp({ group, appliedTerm: term, appliedIndex: index }: Followed): void {
    this.#shard(group).skipTo({ term, index }, this.#options.clock.wallMs())
  }

  #shard(group: number): ShardHistory {
    const { tierBytesMax, sharesMin } = historyLimits
    const share = (): number => tierBytesMax / Math.max(sharesMin, this.#shards.size)
    const history = this.#shards.get(group) ?? new ShardHistory(share)
    this.#shards.set(group, history)
    return history
  }
}

function* recordsOf(
  shards: Iterable<readonly [number, ShardHistory]>,
  what: 'changes' | 'all',
): Generator<Uint8Array> {
  for (const [group, history] of shards) yield pack({ group, ...history.save(what) })
}
