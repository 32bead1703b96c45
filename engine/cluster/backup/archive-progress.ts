// What a node knows to be in the archive. Nodes exchange it, and each stores its own copy.
//   ARCHIVE-2. A span claims only entries whose segments are durable at the location.

import type { NodeId } from '#base/brand'
import type { StateStore } from '#storage'
import { readValue, writeValues } from '../membership/node-identity.ts'

/** A group's newest archived entries without a gap: those in `(after, last]`. */
export interface Span {
  readonly after: number
  readonly last: number
  /** Every write that was acknowledged before this time is at or before `last`. */
  readonly completeMs: number
}

/** The property names are a stored and a wire format. */
export interface ArchiveReach {
  /** Location and schedule. */
  readonly archive: string
  readonly spans: readonly (readonly [group: number, span: Span])[]
}

export type ExchangeReach = (peer: NodeId, own: ArchiveReach) => Promise<ArchiveReach | undefined>

/** Spans that touch become one. Across a gap, the later one counts. */
export function joined(one: Span, other: Span): Span {
  const [earlier, later] = one.last <= other.last ? [one, other] : [other, one]
  const after = later.after > earlier.last ? later.after : Math.min(one.after, other.after)
  return { after, last: later.last, completeMs: Math.max(one.completeMs, other.completeMs) }
}

export class ArchiveProgress {
  private readonly store: StateStore
  private archive: string
  private spans: Map<number, Span>
  private saved: ReadonlyMap<number, Span>

  constructor(store: StateStore) {
    this.store = store
    const text = readValue(store, 'archived')
    const stored = text === undefined ? undefined : (JSON.parse(text) as ArchiveReach)
    this.archive = stored?.archive ?? ''
    this.spans = new Map(stored?.spans)
    this.saved = new Map(this.spans)
  }

  get reach(): ArchiveReach {
    return { archive: this.archive, spans: [...this.spans] }
  }

  spanOf(group: number): Span | undefined {
    return this.spans.get(group)
  }

  /** The log may be dropped only up to here: after a restart the node knows no more. */
  savedIndexOf(group: number): number {
    return this.saved.get(group)?.last ?? 0
  }

  /** Forgets what it knows of any other archive. */
  follow(archive: string): void {
    if (archive === this.archive) return
    this.archive = archive
    this.spans = new Map()
  }

  /** Returns the groups that got further. */
  learn({ archive, spans }: ArchiveReach): number[] {
    if (archive !== this.archive) return []
    const advanced: number[] = []
    for (const [group, span] of spans) {
      const before = this.spans.get(group)
      const now = joined(before ?? span, span)
      this.spans.set(group, now)
      if (now.last !== before?.last || now.completeMs !== before.completeMs) advanced.push(group)
    }
    return advanced
  }

  /** Writes nothing while only times have changed. */
  async save(): Promise<void> {
    const { reach } = this
    if (reach.spans.every(([group, { last }]) => last === this.saved.get(group)?.last)) return
    await writeValues(this.store, { archived: JSON.stringify(reach) })
    this.saved = new Map(reach.spans)
  }
}
