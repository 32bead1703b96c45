// Rebuilds each Raft group's entries while the write-ahead log is recovered. Its input is the log's
// records (parts), which wal-ledger.ts has already validated.

import { assert, unreachable } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import type { Entry } from '#raft/core'
import type { WalPart } from './wal-parts.ts'

/**
 * `entries[i]` has index `start + i`. It is undefined if a checkpoint lists the entry, but the
 * replay has not yet reached its copy.
 */
interface RaftGroupEntries {
  start: number
  entries: (Entry | undefined)[]
}

export class WalReplay {
  readonly #groups = new Map<RaftGroupId, RaftGroupEntries>()

  apply(part: WalPart): void {
    const log = this.#getOrCreate(part.group)
    switch (part.type) {
      case 'entries':
        truncateFrom(log, part.entries)
        for (const entry of part.entries) log.entries.push(entry)
        return
      case 'copied':
        for (const entry of part.entries) log.entries[entry.index - log.start] = entry
        return
      case 'snapshot':
        log.entries = []
        log.start = part.snapshot.index + 1
        return
      case 'release': {
        const count = part.snapshot.index + 1 - log.start
        log.entries = log.entries.slice(count)
        log.start += count
        return
      }
      case 'checkpoint': {
        const { snapshot, lastIndex } = part
        log.start = snapshot.index + 1
        log.entries = Array.from({ length: lastIndex - snapshot.index }, () => undefined)
        return
      }
      case 'hardState':
        return
      case 'erased':
      case 'damaged':
        this.forget(part.group)
        return
      default:
        unreachable(part)
    }
  }

  forget(group: RaftGroupId): void {
    this.#groups.delete(group)
  }

  entriesOf(group: RaftGroupId): readonly Entry[] {
    return this.#getOrCreate(group).entries.map((entry, i) => {
      assert(entry !== undefined, 'the ledger saw every entry')
      assert(
        entry.index === this.#getOrCreate(group).start + i,
        'the ledger found no gap (PITFALL-19)',
      )
      return entry
    })
  }

  #getOrCreate(group: RaftGroupId): RaftGroupEntries {
    const found = this.#groups.get(group)
    if (found !== undefined) return found
    const fresh = { start: 1, entries: [] }
    this.#groups.set(group, fresh)
    return fresh
  }
}

function truncateFrom(log: RaftGroupEntries, entries: readonly Entry[]): void {
  const first = entries[0]
  assert(first !== undefined, 'a run of entries is never empty')
  log.entries.length = first.index - log.start
}
