// The ledger is the in-memory index of the write-ahead log. For each Raft group it has the hard
// state, the snapshot, and the segment files that hold its entries. The log consists of frames, a
// frame of parts, and a part is one change to one Raft group (wal-format.ts).
//
// The ledger also enforces the log's rules: commit never passes the last entry (RAFT-3), no
// committed entry is truncated (PITFALL-18), and there is no gap (PITFALL-19). A violation is a bug
// before a write but damage during recovery, so the checks return a problem instead of asserting.

import { assert, unreachable } from '#base/assert'
import { type RaftGroupId, logIndex, type LogIndex, term } from '#base/brand'
import { sortedNumberKeys } from '#base/order'
import type { Entry, HardState, SnapshotMeta } from '#raft/core'
import { entryRowBytes } from './values.ts'
import type { Trail } from './wal-format.ts'
import type { WalPart } from './wal-parts.ts'

/** The placeholder segment of entries that a checkpoint lists but recovery has not found yet. */
export const missingSegment = 0

/** The live entries [from, until) of one Raft group, all in one segment and of one term. */
export interface Run {
  readonly segment: number
  readonly from: number
  readonly until: number
  /** The term of the entries, or 0 while the run is in `missingSegment`. */
  readonly term: number
  /**
   * The size on disk, estimated once the run was cut. It only decides when garbage is collected.
   */
  readonly bytes: number
}

export interface RaftGroupLedger {
  readonly group: RaftGroupId
  hardState: HardState
  snapshot: SnapshotMeta
  /** The live entries, in ascending order and without gaps. */
  runs: readonly Run[]
  /** The number of the last frame that changed this Raft group, or 0. */
  lastFrame: number
  /** Why the Raft group's data was lost. It stays set until the Raft group is erased. */
  damage: string | undefined
}

export const emptyHardState: HardState = { term: term(0), vote: 0, commit: logIndex(0) }
export const emptySnapshot: SnapshotMeta = {
  index: logIndex(0),
  term: term(0),
  membership: {
    voters: [],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  },
}

export function lastIndexOf(ledger: RaftGroupLedger): LogIndex {
  const last = ledger.runs.at(-1)
  return last === undefined ? ledger.snapshot.index : logIndex(last.until - 1)
}

/** Term of an entry of the log or of its snapshot; undefined where the ledger cannot know. */
export function termAt(ledger: RaftGroupLedger, index: number): number | undefined {
  if (index === ledger.snapshot.index) return ledger.snapshot.term
  const run = runAt(ledger, index)
  return run === undefined || run.segment === missingSegment ? undefined : run.term
}

export function runAt(ledger: RaftGroupLedger, index: number): Run | undefined {
  // Lookups are nearly always for the newest runs.
  return ledger.runs.findLast((run) => run.from <= index && index < run.until)
}

export class WalLedger {
  readonly #groups = new Map<RaftGroupId, RaftGroupLedger>()

  /** Returns the ledgers of all Raft groups, in ascending order of id. */
  groups(): readonly RaftGroupLedger[] {
    return sortedNumberKeys(this.#groups).map((id) => this.getOrCreate(id as RaftGroupId))
  }

  find(group: RaftGroupId): RaftGroupLedger | undefined {
    return this.#groups.get(group)
  }

  getOrCreate(group: RaftGroupId): RaftGroupLedger {
    const found = this.#groups.get(group)
    if (found !== undefined) return found
    const fresh = freshLedger(group)
    this.#groups.set(group, fresh)
    return fresh
  }

  forget(group: RaftGroupId): void {
    this.#groups.delete(group)
  }

  /**
   * Builds the trail of a new frame: the number of the previous frame of each of its Raft groups.
   */
  buildTrail(groups: readonly RaftGroupId[]): Trail {
    return new Map(groups.map((group) => [group, this.find(group)?.lastFrame ?? 0]))
  }

  /** Builds the trail of a checkpoint, which covers all Raft groups. */
  fullTrail(): Trail {
    return this.buildTrail(this.groups().map(({ group }) => group))
  }

  /** Records that frame `number` includes these Raft groups. */
  noteFrame(groups: readonly RaftGroupId[], number: number): void {
    for (const group of groups) {
      const ledger = this.#groups.get(group)
      if (ledger !== undefined) ledger.lastFrame = number
    }
  }

  /** The rule that `part` would break at this point of the log, if any. */
  findViolation(part: WalPart): string | undefined {
    // A check must not add the Raft group to the ledger as a side effect.
    const problem = checkPart(this.find(part.group) ?? freshLedger(part.group), part)
    return problem === undefined ? undefined : `group ${part.group}: ${problem}`
  }

  /** Applies a part that has no problem. `segment` is the one that stores it. */
  apply(part: WalPart, segment: number): void {
    const ledger = this.getOrCreate(part.group)
    switch (part.type) {
      case 'entries': {
        const from = firstIndexOf(part.entries)
        ledger.runs = appendRuns(cutRuns(ledger.runs, 0, from), part.entries, segment)
        return
      }
      case 'copied':
        ledger.runs = moveRuns(ledger.runs, part.entries, segment)
        return
      case 'hardState':
        ledger.hardState = part.hardState
        return
      case 'snapshot':
        ledger.snapshot = part.snapshot
        ledger.runs = []
        return
      case 'release':
        ledger.snapshot = part.snapshot
        ledger.runs = cutRuns(ledger.runs, part.snapshot.index + 1, Number.MAX_SAFE_INTEGER)
        return
      case 'checkpoint':
        return adoptCheckpoint(ledger, part)
      case 'erased':
        this.forget(part.group)
        return
      case 'damaged': {
        this.forget(part.group)
        this.getOrCreate(part.group).damage = part.reason
        return
      }
      default:
        return unreachable(part)
    }
  }

  /** The oldest segment with a live entry; undefined if there is none. */
  oldestSegment(): number | undefined {
    let oldest: number | undefined
    for (const ledger of this.#groups.values()) {
      for (const { segment } of ledger.runs) {
        if (oldest === undefined || segment < oldest) oldest = segment
      }
    }
    return oldest
  }

  liveBytes(): number {
    let bytes = 0
    for (const ledger of this.#groups.values()) {
      for (const run of ledger.runs) bytes += run.bytes
    }
    return bytes
  }

  /** Returns the state of all Raft groups, for the checkpoint frame that begins a new segment. */
  checkpoint(): readonly WalPart[] {
    return this.groups().map(toCheckpointPart)
  }
}

function freshLedger(group: RaftGroupId): RaftGroupLedger {
  return {
    group,
    hardState: emptyHardState,
    snapshot: emptySnapshot,
    runs: [],
    lastFrame: 0,
    damage: undefined,
  }
}

/** Builds the part that describes one Raft group in a checkpoint. */
export function toCheckpointPart(ledger: RaftGroupLedger): WalPart {
  const { group, hardState, snapshot, damage } = ledger
  if (damage !== undefined) return { type: 'damaged', group, reason: damage }
  return { type: 'checkpoint', group, hardState, snapshot, lastIndex: lastIndexOf(ledger) }
}

function firstIndexOf(entries: readonly Entry[]): number {
  const first = entries[0]
  assert(first !== undefined, 'a run of entries is never empty')
  return first.index
}

// ------------------------------------------------------------------------------------------- rules

function checkPart(ledger: RaftGroupLedger, part: WalPart): string | undefined {
  if (ledger.damage !== undefined && part.type !== 'erased') {
    return `it is damaged and has to be erased first: ${ledger.damage}`
  }
  switch (part.type) {
    case 'entries':
      return checkEntries(ledger, part.entries)
    case 'copied':
      return checkCopies(ledger, part.entries)
    case 'hardState':
      return checkHardState(ledger, part.hardState)
    case 'snapshot':
      return checkSnapshot(ledger, part.snapshot)
    case 'release':
      return checkRelease(ledger, part.snapshot)
    case 'checkpoint':
      // The oldest segment's checkpoint is the initial state. All others are compared, not applied.
      return ledger.runs.length > 0 || ledger.snapshot.index > 0 ? 'a second beginning' : undefined
    case 'erased':
    case 'damaged':
      return undefined
    default:
      return unreachable(part)
  }
}

function checkEntries(ledger: RaftGroupLedger, entries: readonly Entry[]): string | undefined {
  const first = entries[0]
  if (first === undefined) return 'a run of no entries'
  const last = lastIndexOf(ledger)
  if (first.index > last + 1) return `a gap: entry ${first.index} after ${last} (PITFALL-19)`
  if (first.index <= ledger.snapshot.index) {
    return `entry ${first.index} is covered by snapshot ${ledger.snapshot.index} (PITFALL-19)`
  }
  if (first.index <= ledger.hardState.commit) {
    const { commit } = ledger.hardState
    return `entry ${first.index} would replace one committed up to ${commit} (PITFALL-18)`
  }
  const before = termAt(ledger, first.index - 1)
  if (before !== undefined && first.term < before) {
    return `term falls from ${before} to ${first.term} at entry ${first.index}`
  }
  return checkRun(entries)
}

function checkRun(entries: readonly Entry[]): string | undefined {
  let previous: Entry | undefined
  for (const entry of entries) {
    if (previous !== undefined) {
      if (entry.index !== previous.index + 1) {
        return `entry ${entry.index} follows ${previous.index} (PITFALL-19)`
      }
      if (entry.term < previous.term) {
        return `term falls from ${previous.term} to ${entry.term} at entry ${entry.index}`
      }
    }
    previous = entry
  }
  return undefined
}

function checkCopies(ledger: RaftGroupLedger, entries: readonly Entry[]): string | undefined {
  for (const { index, term } of entries) {
    const run = runAt(ledger, index)
    if (run === undefined) return `copied entry ${index} is not in the log`
    if (run.segment !== missingSegment && run.term !== term) {
      return `copied entry ${index} has term ${term}, the log has ${run.term}`
    }
  }
  return checkRun(entries)
}

function checkHardState(ledger: RaftGroupLedger, next: HardState): string | undefined {
  const known = ledger.hardState
  const last = lastIndexOf(ledger)
  if (next.commit > last) return `commit ${next.commit} is beyond the last entry ${last} (RAFT-3)`
  if (next.term < known.term) return `term falls from ${known.term} to ${next.term} (RAFT-1)`
  if (next.commit < known.commit) return `commit falls from ${known.commit} to ${next.commit}`
  if (next.term === known.term && known.vote !== 0 && next.vote !== known.vote) {
    return `a second vote in term ${next.term}: ${known.vote}, then ${next.vote} (RAFT-2)`
  }
  return undefined
}

function checkSnapshot(ledger: RaftGroupLedger, next: SnapshotMeta): string | undefined {
  if (next.index < ledger.snapshot.index) {
    return `snapshot ${next.index} is older than snapshot ${ledger.snapshot.index}`
  }
  if (next.index < ledger.hardState.commit) {
    const { commit } = ledger.hardState
    return `snapshot ${next.index} would drop what is committed up to ${commit} (PITFALL-18)`
  }
  return undefined
}

function checkRelease(ledger: RaftGroupLedger, next: SnapshotMeta): string | undefined {
  if (next.index < ledger.snapshot.index) {
    return `release ${next.index} is older than snapshot ${ledger.snapshot.index}`
  }
  const last = lastIndexOf(ledger)
  if (next.index > last) return `release ${next.index} is beyond the last entry ${last}`
  const known = termAt(ledger, next.index)
  if (known !== undefined && known !== next.term) {
    return `release ${next.index} has term ${next.term}, the log has ${known}`
  }
  return undefined
}

function adoptCheckpoint(
  ledger: RaftGroupLedger,
  part: Extract<WalPart, { type: 'checkpoint' }>,
): void {
  ledger.hardState = part.hardState
  ledger.snapshot = part.snapshot
  const from = part.snapshot.index + 1
  const until = part.lastIndex + 1
  if (until <= from) return
  ledger.runs = [{ segment: missingSegment, from, until, term: 0, bytes: 0 }]
}

// -------------------------------------------------------------------------------------------- runs

/** The runs within [from, until). */
function cutRuns(runs: readonly Run[], from: number, until: number): readonly Run[] {
  const first = runs[0]
  const last = runs.at(-1)
  if (first === undefined || last === undefined) return runs
  if (first.from >= from && last.until <= until) return runs
  const kept: Run[] = []
  for (const run of runs) {
    const cut = { from: Math.max(run.from, from), until: Math.min(run.until, until) }
    if (cut.from >= cut.until) continue
    const share = (cut.until - cut.from) / (run.until - run.from)
    kept.push({ ...run, ...cut, bytes: Math.round(run.bytes * share) })
  }
  return kept
}

function appendRuns(
  runs: readonly Run[],
  entries: readonly Entry[],
  segment: number,
): readonly Run[] {
  const next = [...runs]
  for (const { index, term, payload } of entries) {
    const last = next.at(-1)
    const run = {
      segment,
      from: index,
      until: index + 1,
      term,
      bytes: payload.length + entryRowBytes,
    }
    if (last === undefined || last.segment !== segment || last.term !== term) next.push(run)
    else {
      next[next.length - 1] = { ...last, until: run.until, bytes: last.bytes + run.bytes }
    }
  }
  return next
}

function moveRuns(
  runs: readonly Run[],
  entries: readonly Entry[],
  segment: number,
): readonly Run[] {
  const from = firstIndexOf(entries)
  const until = from + entries.length
  const moved = appendRuns(cutRuns(runs, 0, from), entries, segment)
  return [...moved, ...cutRuns(runs, until, Number.MAX_SAFE_INTEGER)]
}
