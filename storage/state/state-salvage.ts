// Salvages a damaged state store: decides which Raft groups are lost, and copies the others to a
// new store. "Staged" rows belong to a snapshot that has been received but not yet installed.
//   STORAGE-23. A Raft group is saved only if none of its rows can be in the key range of a damaged
//       block or in a missing batch (STORAGE-22), and all its values match their checksums. Any
//       other loses all rows and is reported as damaged until it is erased.
// A state that lacks its last batches is older but consistent (STORAGE-1). The Raft log then shows
// whether it can catch up.

import type { RaftGroupId } from '#base/brand'
import { sortedNumberKeys } from '#base/order'
import type { DamagedRaftGroup } from '#raft/host/ports'
import {
  countsKey,
  raftGroupOfEntry,
  isStagedPrefix,
  nodeMetadataKey,
  nodePrefix,
  ownerOf,
  parseKey,
  prefixOf,
} from './keys.ts'
import type { MetadataCopy } from './node-metadata.ts'
import { type Database, decodeStoredValue, encodeStoredValue } from './state-batch.ts'
import { type BatchCounts, countsAfter, decodeCounts, encodeCounts } from './state-counts.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { type SurveyListener, surveyState } from './state-survey.ts'
import type { TableGap, TableRow } from './state-table-file.ts'

/** Returns the name of the metadata entry that marks a Raft group as lost, with the reason. */
export const damagedEntry = (group: RaftGroupId): string => `damaged/${group}`
/** Name of the counter that grows with each change of the node metadata. */
export const generationEntry = 'generation'

/** The number of rows in each batch that is written to the new store. */
const rowsPerBatch = 4_000
/** The first byte of an install marker that says that the live rows are being replaced. */
const installing = 2

/** The result of examining a state, before anything is written. */
export interface Findings {
  /** Nothing is wrong with any file or value. */
  readonly isIntact: boolean
  readonly damaged: readonly DamagedRaftGroup[]
  readonly metadata: ReadonlyMap<string, Uint8Array>
  /** The Raft groups whose live rows are intact, but whose staged snapshot is damaged. */
  readonly unstaged: ReadonlySet<RaftGroupId>
}

/**
 * Reads the whole state and determines what is lost. `backup` is the backup copy of the node
 * metadata, if it is readable. `totalLoss` is a reason to give up all Raft groups, however intact
 * the files look.
 */
export async function examineState(
  directory: string,
  backup: MetadataCopy | undefined,
  totalLoss?: string,
): Promise<Findings> {
  const survey = new Survey(backup)
  if (totalLoss !== undefined) survey.markAllLost(totalLoss)
  try {
    await surveyState(directory, survey)
  } catch (error) {
    if (!(error instanceof StateDamageError)) throw error
    survey.markAllLost(error.what)
  }
  return survey.finish()
}

class Survey implements SurveyListener {
  private readonly backup: MetadataCopy | undefined
  private readonly seen = new Set<RaftGroupId>()
  private readonly staged = new Set<RaftGroupId>()
  private readonly markers = new Map<RaftGroupId, Uint8Array>()
  private readonly metadata = new Map<string, Uint8Array>()
  private readonly lost = new Map<RaftGroupId, string>()
  private readonly brokenStages = new Map<RaftGroupId, string>()
  private readonly gaps: TableGap[] = []
  private counts: BatchCounts | undefined
  /** The reason why batches may be missing before the next one, if there is any. */
  private missed: string | undefined
  private nodeProblem: string | undefined
  private allProblem: string | undefined
  private isIntact = true

  constructor(backup: MetadataCopy | undefined) {
    this.backup = backup
  }

  row(row: TableRow): void {
    const { key, value } = row
    const owner = ownerOf(key)
    const prefix = prefixOf(key)
    const payload = value === undefined ? undefined : this.verifyValue(key, value, owner)
    if (prefix === nodePrefix) this.recordNodeRow(key, payload)
    else if (isStagedPrefix(prefix)) this.staged.add(owner as RaftGroupId)
    else this.seen.add(owner as RaftGroupId)
  }

  gap(gap: TableGap): void {
    this.isIntact = false
    this.gaps.push(gap)
  }

  missing(what: string): void {
    this.isIntact = false
    this.missed ??= what
  }

  batch(rows: readonly TableRow[]): void {
    const before = this.counts
    const touched = new Set<number>()
    let recorded: BatchCounts | undefined
    const own = Buffer.from(countsKey())
    for (const row of rows) {
      if (own.equals(row.key)) recorded = this.readCounts(row)
      else touched.add(ownerOf(row.key) ?? nodePrefix)
      this.row(row)
    }
    this.compareCounts(recorded, before === undefined ? undefined : countsAfter(before, touched))
    this.counts = recorded
    this.missed = undefined
  }

  markAllLost(what: string): void {
    this.isIntact = false
    this.allProblem ??= what
  }

  finish(): Findings {
    const metadata = this.intactMetadata()
    const known = new Set(this.seen)
    for (const name of metadata.keys()) {
      const group = raftGroupOfEntry(name)
      if (group !== undefined) known.add(group)
    }
    for (const gap of this.gaps) this.markLostInGap(gap, known)
    if (this.allProblem !== undefined) {
      for (const group of known) this.markLost(group, this.allProblem)
    }
    const unstaged = new Set<RaftGroupId>()
    for (const group of this.staged) {
      const problem = this.nodeProblem ?? this.brokenStages.get(group)
      if (problem === undefined) continue
      // The live rows are usable unless an install was replacing them. If the node's own rows are
      // damaged, the marker of such an install may have been lost.
      const isLive = this.nodeProblem === undefined && this.markers.get(group)?.[0] !== installing
      if (isLive) unstaged.add(group)
      else this.markLost(group, problem)
    }
    for (const { group, reason } of listDamaged(metadata)) this.lost.set(group, reason)
    if (this.allProblem !== undefined && this.lost.size === 0) {
      const what = `${this.allProblem}, and nothing tells whose rows are lost`
      throw new StateDamageError(what, { isFinal: true })
    }
    const damaged = (sortedNumberKeys(this.lost) as RaftGroupId[]).map((group) => ({
      group,
      reason: this.lost.get(group) ?? '',
    }))
    return { isIntact: this.isIntact, damaged, metadata, unstaged }
  }

  /** The state's node metadata, or the backup copy if any of it may be lost. */
  private intactMetadata(): ReadonlyMap<string, Uint8Array> {
    if (this.gaps.some(({ until }) => prefixOf(until) === nodePrefix)) {
      this.nodeProblem ??= 'the node metadata was in a damaged block'
    }
    const problem = this.nodeProblem ?? this.allProblem
    if (problem === undefined) return this.metadata
    if (this.backup !== undefined) return this.backup.metadata
    const what = `${problem}, and the backup copy of the node metadata is lost too`
    throw new StateDamageError(what, { isFinal: true })
  }

  private markLostInGap({ from, until, what }: TableGap, known: ReadonlySet<RaftGroupId>): void {
    const [first, last] = [prefixOf(from), prefixOf(until)]
    // A two-byte boundary is a separator that LevelDB made up. A longer one names a Raft group.
    const borders = [from, until].filter((key) => key.length > 2).map(prefixOf)
    const isLive = (prefix: number): boolean => prefix < nodePrefix && !isStagedPrefix(prefix)
    for (const group of [...known, ...(borders.filter(isLive) as RaftGroupId[])]) {
      if (group >= first && group <= last) this.markLost(group, what)
    }
    for (const group of this.staged) {
      const prefix = prefixOf(Buffer.of(0x80 | (group >> 8), group & 0xff))
      if (prefix >= first && prefix <= last) this.brokenStages.set(group, what)
    }
  }

  private compareCounts(
    recorded: BatchCounts | undefined,
    expected: BatchCounts | undefined,
  ): void {
    const { missed } = this
    if (recorded === undefined || expected === undefined) {
      if (missed !== undefined) this.markAllLost(missed)
      return
    }
    for (const group of new Set([...recorded.keys(), ...expected.keys()])) {
      if (recorded.get(group) === expected.get(group)) continue
      this.isIntact = false
      const what = missed ?? 'batches are missing, by the count'
      if (group === nodePrefix) this.nodeProblem ??= what
      else this.markLost(group as RaftGroupId, what)
    }
  }

  private recordNodeRow(key: Buffer, payload: Uint8Array | undefined): void {
    const parsed = parseKey(key)
    if (parsed?.type === 'counts' && payload !== undefined) this.counts = decodeCounts(payload)
    if (parsed?.type === 'install') {
      if (payload === undefined) this.markers.delete(parsed.group)
      else this.markers.set(parsed.group, payload)
    }
    if (parsed?.type !== 'node') return
    if (payload === undefined) this.metadata.delete(parsed.name)
    else this.metadata.set(parsed.name, payload)
  }

  private readCounts({ key, value }: TableRow): BatchCounts | undefined {
    const payload = value === undefined ? undefined : this.verifyValue(key, value, undefined)
    return payload === undefined ? undefined : decodeCounts(payload)
  }

  private verifyValue(key: Buffer, value: Buffer, owner: RaftGroupId | undefined) {
    try {
      return decodeStoredValue(key, value)
    } catch (error) {
      if (!(error instanceof StateDamageError)) throw error
      this.isIntact = false
      if (owner === undefined) this.nodeProblem ??= error.what
      else this.markLost(owner, error.what)
      return undefined
    }
  }

  private markLost(group: RaftGroupId, reason: string): void {
    if (!this.lost.has(group)) this.lost.set(group, reason)
  }
}

// ------------------------------------------------------------------------------------- fresh state

/** Copies the rows of all intact Raft groups into an empty database. */
export async function saveState(
  directory: string,
  findings: Findings,
  fresh: Database,
): Promise<void> {
  const saver = new Saver(findings, fresh)
  try {
    await surveyState(directory, saver)
  } catch (error) {
    // The MANIFEST is unreadable, so only the node metadata is saved.
    if (!(error instanceof StateDamageError)) throw error
  }
  await saver.finish()
}

class Saver implements SurveyListener {
  private readonly findings: Findings
  private readonly fresh: Database
  private readonly lost: ReadonlySet<number>
  /** The rows that wait to be written. They are flushed after each file, which bounds memory. */
  private rows: TableRow[] = []

  constructor(findings: Findings, fresh: Database) {
    this.findings = findings
    this.fresh = fresh
    this.lost = new Set(findings.damaged.map(({ group }) => group))
  }

  row(row: TableRow): void {
    if (this.isSaved(row.key)) this.rows.push(row)
  }

  batch(rows: readonly TableRow[]): void {
    for (const row of rows) this.row(row)
  }

  gap(): void {}

  missing(): void {}

  async settle(): Promise<void> {
    const { rows } = this
    this.rows = []
    for (let at = 0; at < rows.length; at += rowsPerBatch) {
      const batch = this.fresh.batch()
      for (const { key, value } of rows.slice(at, at + rowsPerBatch)) {
        if (value === undefined) batch.del(key)
        else batch.put(key, value)
      }
      await batch.write({ sync: true })
    }
  }

  /** Writes the node metadata and the list of lost Raft groups. */
  async finish(): Promise<void> {
    await this.settle()
    const { metadata, damaged } = this.findings
    const batch = this.fresh.batch()
    const put = (key: Uint8Array, payload: Uint8Array): void => {
      batch.put(key, encodeStoredValue(key, payload))
    }
    for (const [name, value] of metadata) put(nodeMetadataKey(name), value)
    for (const { group, reason } of damaged) {
      put(nodeMetadataKey(damagedEntry(group)), Buffer.from(reason))
    }
    put(nodeMetadataKey(generationEntry), encodeGeneration(readGeneration(metadata) + 1))
    put(countsKey(), encodeCounts(new Map()))
    await batch.write({ sync: true })
  }

  private isSaved(key: Buffer): boolean {
    const owner = ownerOf(key)
    if (owner === undefined || this.lost.has(owner)) return false
    return !this.findings.unstaged.has(owner) || prefixOf(key) === owner
  }
}

/** Lists the Raft groups that were lost and have not been erased since. */
export function listDamaged(
  metadata: ReadonlyMap<string, Uint8Array>,
): readonly DamagedRaftGroup[] {
  const damaged: DamagedRaftGroup[] = []
  for (const [name, value] of metadata) {
    const group = /^damaged\/(\d+)$/.exec(name)?.[1]
    if (group === undefined) continue
    damaged.push({ group: Number(group) as RaftGroupId, reason: Buffer.from(value).toString() })
  }
  return damaged.sort((a, b) => a.group - b.group)
}

export function readGeneration(metadata: ReadonlyMap<string, Uint8Array>): number {
  const value = metadata.get(generationEntry)
  return value === undefined ? 0 : Number(Buffer.from(value).toString())
}

export function encodeGeneration(generation: number): Uint8Array {
  return Buffer.from(String(generation))
}
