// Keeps the activity history of every shard that this node holds or has held, and saves it in a
// file. A history consists of counts per time bucket ("step"), at several resolutions ("tiers").
//   HISTORY-4. Nothing depends on the history. If its file cannot be read or written, the node logs
//       a warning and the history has a gap.
//   HISTORY-5. Memory and file are bounded, whatever the number of shards, queues and receivers.

import { pack, unpack } from 'msgpackr'
import { type Clock, nextTurn } from '#base/clock'
import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import type { ShardReplica } from '../replica.ts'
import type { RecordFile } from '#storage'
import { type HistoryPart, type HistoryQuery, HistorySums } from './history-sums.ts'
import { type Coverage, type SavedHistory, ShardHistory } from './shard-history.ts'
import { unpackStep } from './step-counts.ts'

export const historyLimits = {
  /** The memory for one tier, which the node's shards share equally. */
  tierBytesMax: 24 << 20,
  /**
   * The memory is divided into at least this many shares, even if there are fewer shards. A share
   * must stay small, because a query reads a whole shard in one turn of the event loop.
   */
  sharesMin: 16,
  /** The interval between saves, and so the most history that a crash loses. */
  saveEveryMs: 10_000,
  /** The file is rewritten when the appended bytes exceed the history's size by this much. */
  slackBytes: 1 << 20,
} as const

const trimEveryMs = 60_000

/** The periods for which a node has a shard's history. It is sent between nodes. */
export interface ShardCoverage extends Coverage {
  readonly group: number
  /** True if the replica has applied everything that its Raft group has committed. */
  readonly isCurrent: boolean
}

/** The start times of the steps that a node is asked to read. It is sent between nodes. */
export interface ShardSteps {
  readonly group: number
  readonly stepsMs: readonly number[]
}

export type FollowedReplica = Pick<
  ShardReplica,
  'group' | 'listen' | 'appliedIndex' | 'appliedTerm'
>

type Slices = Pick<BackgroundScheduler, 'nextSlice'>

interface Options {
  readonly clock: Clock
  readonly file: RecordFile | undefined
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class NodeHistory {
  readonly #options: Options
  readonly #shards = new Map<number, ShardHistory>()
  readonly #replicas = new Map<number, { replica: FollowedReplica; isCurrent: () => boolean }>()
  #saving: Promise<void> | undefined
  /**
   * The bytes appended since the last rewrite. Infinity forces a rewrite, and is used whenever the
   * end of the file may be torn.
   */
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
        history.#getOrCreateShard(group).restore(saved)
      }
    } catch (error) {
      options.warn('the history could not be read, and has a gap', { error: String(error) })
    }
    return history
  }

  follow(replica: FollowedReplica, isCurrent: () => boolean): void {
    const history = this.#getOrCreateShard(replica.group)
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

  /** Stops recording a replica that has left this node. Its past history is kept. */
  unfollow(raftGroup: number): void {
    this.#replicas.delete(raftGroup)
  }

  getCoverage(tier: number): ShardCoverage[] {
    for (const { replica } of this.#replicas.values()) this.#catchUp(replica)
    return [...this.#shards].map(([raftGroup, history]) => {
      const isCurrent = this.#replicas.get(raftGroup)?.isCurrent() === true
      return { ...history.getCoverage(tier), group: raftGroup, isCurrent }
    })
  }

  async read(query: HistoryQuery, shards: readonly ShardSteps[]): Promise<HistoryPart> {
    const sums = new HistorySums(query)
    for (const { group, stepsMs } of shards) {
      await nextTurn(this.#options.clock)
      const { steps, droppedUntilMs } = this.#getOrCreateShard(group).tierAt(query.tier)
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
        // A disabled job stays due, so the first change after an idle period is saved at once.
        isEnabled: () => [...this.#shards.values()].some(({ hasUnsaved }) => hasUnsaved),
        run: () => this.#save(background),
      },
    ]
  }

  /** Saves everything counted so far. It resolves even if the write fails. */
  async saveNow(): Promise<void> {
    await this.#saving
    await this.#save()
  }

  /**
   * Starts a save unless one is running. If `background` is given, each shard's changes are encoded
   * in a separate time slice.
   */
  #save(background?: Slices): Promise<void> | undefined {
    const { file } = this.#options
    if (file === undefined || this.#saving !== undefined) return this.#saving
    const changed = [...this.#shards].filter(([, history]) => history.hasUnsaved)
    if (changed.length === 0) return undefined
    this.#saving = this.#write(file, changed, background)
      .catch((error: unknown) => this.#onSaveFailure(error))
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
      await file.replace(encodeRecords(this.#shards, 'all'))
      this.#appendedBytes = 0
    } else {
      const records: Uint8Array[] = []
      for (const shard of changed) {
        await background?.nextSlice()
        records.push(...encodeRecords([shard], 'changes'))
      }
      this.#appendedBytes += records.reduce((sum, { length }) => sum + length, 0)
      await file.append(records)
    }
    this.#hasWarned = false
  }

  #onSaveFailure(error: unknown): void {
    this.#appendedBytes = Infinity
    for (const history of this.#shards.values()) history.hasUnsaved = true
    const message = 'the history could not be saved; a restart would leave a gap in it'
    if (!this.#hasWarned) this.#options.warn(message, { error: String(error) })
    this.#hasWarned = true
  }

  /**
   * Records a gap if the replica is ahead of its history. That happens after it installs a
   * snapshot, or restarts from a state that was flushed after the history was saved.
   */
  #catchUp({ group, appliedTerm: term, appliedIndex: index }: FollowedReplica): void {
    this.#getOrCreateShard(group).skipTo({ term, index }, this.#options.clock.wallMs())
  }

  #getOrCreateShard(raftGroup: number): ShardHistory {
    const { sharesMin } = historyLimits
    const tierBytesMax = Math.min(historyLimits.tierBytesMax, readMemoryPlan().historyTierBytesMax)
    const share = (): number => tierBytesMax / Math.max(sharesMin, this.#shards.size)
    const history = this.#shards.get(raftGroup) ?? new ShardHistory(share)
    this.#shards.set(raftGroup, history)
    return history
  }
}

function* encodeRecords(
  shards: Iterable<readonly [number, ShardHistory]>,
  what: 'changes' | 'all',
): Generator<Uint8Array> {
  for (const [raftGroup, history] of shards) yield pack({ group: raftGroup, ...history.save(what) })
}
