// Tracks how much of each Raft group's log is in the archive, which is the copy of the log that
// continuous backup writes to the backup location. Nodes exchange their progress, and each stores
// its own copy.
//   ARCHIVE-2. A span includes only entries whose segment files are durable at the backup location.

import type { NodeId } from '#base/brand'
import type { StateStore } from '#storage'
import { readValue, writeValues } from '../membership/node-identity.ts'

/** A Raft group's newest gapless range of archived entries: the indexes in `(after, last]`. */
export interface Span {
  readonly after: number
  readonly last: number
  /** Every write that was acknowledged before this time has a log index of at most `last`. */
  readonly completeMs: number
}

/** The progress of all Raft groups. Its property names are stored and sent between nodes. */
export interface ArchiveProgressReport {
  /** Identifies the archive by its backup location and the id of the backup schedule. */
  readonly archive: string
  readonly spans: readonly (readonly [group: number, span: Span])[]
}

export type ExchangeProgress = (
  peer: NodeId,
  own: ArchiveProgressReport,
) => Promise<ArchiveProgressReport | undefined>

/** Merges two spans that overlap or are adjacent. If there is a gap, only the later one is kept. */
export function mergeSpans(one: Span, other: Span): Span {
  const [earlier, later] = one.last <= other.last ? [one, other] : [other, one]
  const after = later.after > earlier.last ? later.after : Math.min(one.after, other.after)
  // The later entries' time wins even if it is earlier. Otherwise a clock that was 30 days fast
  // would make the archive look current for 30 days (ARCHIVE-14).
  const isNewer = later.last > earlier.last && later.completeMs > 0
  const completeMs = isNewer ? later.completeMs : Math.max(one.completeMs, other.completeMs)
  return { after, last: later.last, completeMs }
}

export class ArchiveProgress {
  private readonly store: StateStore
  private archive: string
  private spans: Map<number, Span>
  private saved: ReadonlyMap<number, Span>

  constructor(store: StateStore) {
    this.store = store
    const text = readValue(store, 'archived')
    const stored = text === undefined ? undefined : (JSON.parse(text) as ArchiveProgressReport)
    this.archive = stored?.archive ?? ''
    this.spans = new Map(stored?.spans)
    this.saved = new Map(this.spans)
  }

  get report(): ArchiveProgressReport {
    return { archive: this.archive, spans: [...this.spans] }
  }

  spanOf(raftGroup: number): Span | undefined {
    return this.spans.get(raftGroup)
  }

  /**
   * Returns the last archived index that this node has saved. The Raft log may be compacted only up
   * to it, because unsaved progress is forgotten in a restart.
   */
  savedIndexOf(raftGroup: number): number {
    return this.saved.get(raftGroup)?.last ?? 0
  }

  /** Switches to `archive`, and discards the progress if it belonged to a different one. */
  switchTo(archive: string): void {
    if (archive === this.archive) return
    this.archive = archive
    this.spans = new Map()
  }

  /** Merges reported progress, and returns the Raft groups whose span has advanced. */
  merge({ archive, spans }: ArchiveProgressReport): number[] {
    if (archive !== this.archive) return []
    const advanced: number[] = []
    for (const [raftGroup, span] of spans) {
      const before = this.spans.get(raftGroup)
      const now = mergeSpans(before ?? span, span)
      this.spans.set(raftGroup, now)
      if (now.last !== before?.last || now.completeMs !== before.completeMs)
        advanced.push(raftGroup)
    }
    return advanced
  }

  /** Saves the progress. It skips the write if only times have changed. */
  async save(): Promise<void> {
    const { report } = this
    if (report.spans.every(([raftGroup, { last }]) => last === this.saved.get(raftGroup)?.last))
      return
    await writeValues(this.store, { archived: JSON.stringify(report) })
    this.saved = new Map(report.spans)
  }
}
