// Decides, while the write-ahead log is recovered, which Raft groups are intact and which are
// damaged. The log consists of numbered frames. A checkpoint frame begins each segment and lists
// all Raft groups. The others (rounds) each hold one write. A frame's trail names the previous
// frame of each Raft group in it, and the durable-end marker is a separate file that names their
// last frames.
//   STORAGE-18. A Raft group is intact only if provably none of its frames is lost: each frame
//       names its previous one, and a checkpoint or the durable-end marker names the last.
//   STORAGE-19. A checkpoint after a loss is a fresh start, as it is after old segments were
//       deleted: the Raft group is intact again if all entries that it lists are found after it.
// Valid frames that violate the log's rules damage their Raft group. Files that contradict each
// other damage all Raft groups.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { sortedNumberKeys } from '#base/order'
import type { DamagedRaftGroup, RecoveredRaftGroup } from '#raft/host/ports'
import { DecodeError } from './wal-bytes.ts'
import type { EndMarker } from './wal-end-marker.ts'
import { decodeBody, type FrameBody, segmentName, type Trail } from './wal-format.ts'
import { toCheckpointPart, type RaftGroupLedger, missingSegment, WalLedger } from './wal-ledger.ts'
import { raftGroupsOf, type WalPart } from './wal-parts.ts'
import { WalReplay } from './wal-replay.ts'
import type { Defect, FoundFrame, Loss, ScanListener, ScanResult } from './wal-scan.ts'

interface Suspicion {
  readonly reason: string
  /** True if no later checkpoint can clear the suspicion. */
  readonly isFinal: boolean
}

export interface Verdict {
  readonly groups: readonly RecoveredRaftGroup[]
  readonly damaged: readonly DamagedRaftGroup[]
  /** The index of the log, with both the intact and the damaged Raft groups. */
  readonly ledger: WalLedger
  /** The first defect, if any. The log cannot continue in files that have one. */
  readonly finding: string | undefined
}

export class LogVerifier implements ScanListener {
  readonly #endMarker: EndMarker | undefined
  readonly #ledger = new WalLedger()
  readonly #replay = new WalReplay()
  readonly #losses: Loss[] = []
  readonly #suspects = new Map<RaftGroupId, Suspicion>()
  /** For each Raft group, the frame number up to which all its frames are accounted for. */
  readonly #verifiedUntil = new Map<RaftGroupId, number>()
  /** The frame number of the last checkpoint. Raft groups that it omits did not exist then. */
  #baseline = -1
  #isBegun = false
  #contradiction: string | undefined
  #finding: string | undefined

  constructor(endMarker: EndMarker | undefined) {
    this.#endMarker = endMarker
  }

  lost(loss: Loss): void {
    this.#losses.push(loss)
    this.#finding ??= describeLoss(loss)
  }

  contradiction(at: Defect): void {
    this.#contradiction ??= `${at.file}:${at.offset}: ${at.what}`
    this.#finding ??= this.#contradiction
  }

  frame(found: FoundFrame): void {
    const { frame, file, version } = found
    const { head, offset } = frame
    if (head.number === this.#endMarker?.number && head.crc !== this.#endMarker.crc) {
      this.contradiction({ file, offset, what: `the end marker has another frame ${head.number}` })
    }
    let body: FrameBody
    try {
      body = decodeBody(head, frame.bytes, version)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      const what = error.message
      this.lost({ file, offset, what, from: head.number, until: head.number + 1 })
      return
    }
    if (head.type === 'checkpoint') this.#verifyCheckpoint(found, body)
    else this.#verifyRound(found, body)
    this.#isBegun = true
  }

  finish({ nextNumber, segments }: ScanResult): Verdict {
    this.#reportMissingEnd(nextNumber, segments.at(-1)?.sequence)
    for (const ledger of this.#ledger.groups()) this.#verifyComplete(ledger)
    for (const group of this.#endMarker?.frames?.keys() ?? []) this.#verifyUnseen(group)
    const damaged = this.#markDamaged()
    const ledgers = this.#ledger.groups().filter(({ damage }) => damage === undefined)
    const groups = ledgers.map(({ group, hardState, snapshot }) => ({
      group,
      hardState,
      snapshot,
      entries: this.#replay.entriesOf(group),
    }))
    return { groups, damaged, ledger: this.#ledger, finding: this.#finding }
  }

  // ---------------------------------------------------------------------------------------- rounds

  #verifyRound({ frame, file, sequence }: FoundFrame, { parts, trail }: FrameBody): void {
    const { number } = frame.head
    const groups = raftGroupsOf(parts)
    for (const group of groups) {
      const first = parts.find((part) => part.group === group)
      // Erasing a Raft group makes its earlier losses irrelevant.
      if (first?.type === 'erased') this.#forget(group)
      else this.#compareTrail(group, trail.get(group), `${file}:${frame.offset}`)
      if (!this.#suspects.has(group)) this.#verifiedUntil.set(group, number)
    }
    for (const part of parts) {
      if (this.#suspects.has(part.group)) continue
      const problem = this.#ledger.findViolation(part)
      if (problem === undefined) this.#apply(part, sequence)
      else this.#suspect(part.group, `${file}:${frame.offset}: ${problem}`, true)
    }
    this.#ledger.noteFrame(groups, number)
  }

  /** Suspects the Raft group unless the trail names the last of its frames that was read. */
  #compareTrail(group: RaftGroupId, recorded: number | undefined, where: string): void {
    if (recorded === (this.#ledger.find(group)?.lastFrame ?? 0)) return
    const loss = this.#lossSince(group)
    if (loss !== undefined) this.#suspect(group, describeLoss(loss), false)
    else this.#suspect(group, `${where}: frame ${recorded} of the group was never seen`, true)
  }

  // ----------------------------------------------------------------------------------- checkpoints

  #verifyCheckpoint({ frame, file, sequence }: FoundFrame, { parts, trail }: FrameBody): void {
    const { number } = frame.head
    const where = `${file}:${frame.offset}`
    for (const part of parts) {
      if (!this.#isBegun) this.#adopt(part, trail, sequence)
      else this.#compareCheckpoint(part, trail, where, sequence)
      if (!this.#suspects.has(part.group)) this.#verifiedUntil.set(part.group, number)
    }
    const named = new Set(raftGroupsOf(parts))
    for (const { group } of this.#ledger.groups())
      if (!named.has(group)) this.#handleOmitted(group, where)
    this.#baseline = number
  }

  #compareCheckpoint(part: WalPart, trail: Trail, where: string, sequence: number): void {
    const { group } = part
    const suspicion = this.#suspects.get(group)
    if (suspicion?.isFinal === true) return
    const ledger = this.#ledger.find(group)
    const loss = this.#lossSince(group)
    const isUnbroken = ledger !== undefined && trail.get(group) === ledger.lastFrame
    if (suspicion === undefined && isUnbroken && isSame(toCheckpointPart(ledger), part)) return
    if (loss !== undefined || suspicion !== undefined) {
      this.#forget(group)
      this.#adopt(part, trail, sequence)
      return
    }
    const known = ledger === undefined ? 'nothing' : JSON.stringify(toCheckpointPart(ledger))
    const says = JSON.stringify(part)
    const what = `${where}: the checkpoint says ${says}, the segments before say ${known}`
    this.#suspect(group, what, true)
  }

  #adopt(part: WalPart, trail: Trail, sequence: number): void {
    const problem = this.#ledger.findViolation(part)
    if (problem !== undefined || (part.type !== 'checkpoint' && part.type !== 'damaged')) {
      this.#suspect(part.group, problem ?? `${part.type} in a checkpoint`, true)
      return
    }
    this.#apply(part, sequence)
    this.#ledger.getOrCreate(part.group).lastFrame = trail.get(part.group) ?? 0
  }

  /** Handles a known Raft group that a checkpoint omits. A lost frame may have erased it. */
  #handleOmitted(group: RaftGroupId, where: string): void {
    if (this.#suspects.get(group)?.isFinal === true) return
    if (this.#suspects.has(group) || this.#lossSince(group) !== undefined) this.#forget(group)
    else this.#suspect(group, `${where}: the checkpoint does not know the group`, true)
  }

  // ------------------------------------------------------------------------------------------- end

  /** Reports frames that the marker names but the log lacks: a crash loses nothing durable. */
  #reportMissingEnd(nextNumber: number, sequence: number | undefined): void {
    const { number } = this.#endMarker ?? { number: 0 }
    if (number < nextNumber) return
    const isKnown = this.#losses.some(({ until }) => until > number)
    if (isKnown) return
    const what = `frame ${number} was written, the log ends at ${nextNumber - 1}`
    const file = segmentName(sequence ?? 1)
    this.lost({ file, offset: 0, what, from: nextNumber, until: number + 1 })
  }

  #verifyComplete(ledger: RaftGroupLedger): void {
    const { group, lastFrame, damage } = ledger
    if (damage !== undefined || this.#suspects.has(group)) return
    const hole = ledger.runs.find((run) => run.segment === missingSegment)
    const loss = this.#losses.findLast(
      ({ from, until }) => until > from && from > this.#lastVerifiedFrame(group),
    )
    if (loss !== undefined && !this.#isConfirmedByMarker(ledger, loss.until)) {
      this.#suspect(group, describeLoss(loss), false)
    } else if (hole !== undefined) {
      const what = `entries ${hole.from} to ${hole.until - 1} are gone with a lost segment`
      this.#suspect(group, what, true)
    } else if (this.#contradictsMarker(lastFrame, group)) {
      this.#suspect(
        group,
        `the end marker names frame ${this.#lastFrameInMarker(group)} of the group`,
        true,
      )
    }
  }

  /**
   * Returns whether the marker is newer than the lost frames, and shows that none of them included
   * this Raft group.
   */
  #isConfirmedByMarker({ group, lastFrame }: RaftGroupLedger, until: number): boolean {
    const { number } = this.#endMarker ?? { number: -1 }
    return until - 1 <= number && this.#lastFrameInMarker(group) === lastFrame
  }

  #contradictsMarker(lastFrame: number, group: RaftGroupId): boolean {
    const marked = this.#lastFrameInMarker(group)
    if (marked === undefined || this.#endMarker === undefined) return false
    return lastFrame <= this.#endMarker.number && marked !== lastFrame
  }

  #lastFrameInMarker(group: RaftGroupId): number | undefined {
    return this.#endMarker?.frames?.get(group)
  }

  /** Checks a Raft group that appears only in the marker. A lost frame may have created it. */
  #verifyUnseen(group: RaftGroupId): void {
    if (this.#ledger.find(group) !== undefined || this.#suspects.has(group)) return
    const frame = this.#lastFrameInMarker(group) as number
    const loss = this.#losses.find(({ from, until }) => from <= frame && frame < until)
    const erasedLater = (this.#verifiedUntil.get(group) ?? -1) > frame
    if (loss !== undefined && !erasedLater) this.#suspect(group, describeLoss(loss), false)
  }

  #markDamaged(): readonly DamagedRaftGroup[] {
    if (this.#contradiction !== undefined) {
      const known = [...this.#ledger.groups().map(({ group }) => group), ...this.#suspects.keys()]
      for (const group of [...known, ...(this.#endMarker?.frames?.keys() ?? [])]) {
        if (this.#ledger.find(group)?.damage !== undefined) continue
        this.#suspects.set(group, { reason: this.#contradiction, isFinal: true })
      }
    }
    for (const group of sortedNumberKeys(this.#suspects) as RaftGroupId[]) {
      const { reason } = this.#suspects.get(group) as Suspicion
      this.#finding ??= reason
      this.#replay.forget(group)
      this.#ledger.forget(group)
      this.#ledger.apply({ type: 'damaged', group, reason }, missingSegment)
    }
    const damaged: DamagedRaftGroup[] = []
    for (const { group, damage } of this.#ledger.groups()) {
      if (damage !== undefined) damaged.push({ group, reason: damage })
    }
    return damaged
  }

  // --------------------------------------------------------------------------------------- lookups

  #lastVerifiedFrame(group: RaftGroupId): number {
    return this.#verifiedUntil.get(group) ?? this.#baseline
  }

  /** Returns the first loss after the last frame that accounted for the Raft group. */
  #lossSince(group: RaftGroupId): Loss | undefined {
    const known = this.#lastVerifiedFrame(group)
    return this.#losses.find(({ from, until }) => until > from && from > known)
  }

  #suspect(group: RaftGroupId, reason: string, isFinal: boolean): void {
    if (this.#ledger.find(group)?.damage !== undefined || this.#suspects.has(group)) return
    this.#suspects.set(group, { reason, isFinal })
  }

  #forget(group: RaftGroupId): void {
    this.#suspects.delete(group)
    this.#ledger.forget(group)
    this.#replay.forget(group)
  }

  #apply(part: WalPart, sequence: number): void {
    this.#ledger.apply(part, sequence)
    this.#replay.apply(part)
  }
}

function isSame(a: WalPart, b: WalPart): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

function describeLoss({ file, offset, what, from, until }: Loss): string {
  assert(from <= until, 'a loss has an order')
  const last = until - 1
  if (until === from) return `${file}:${offset}: ${what}`
  if (until === Number.POSITIVE_INFINITY) {
    return `${file}:${offset}: ${what}; every frame from ${from} on may be lost`
  }
  const frames = from === last ? `frame ${from} is lost` : `frames ${from} to ${last} are lost`
  return `${file}:${offset}: ${what}; ${frames}`
}
