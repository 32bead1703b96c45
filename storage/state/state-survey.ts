// Reads every readable row of a damaged state, oldest version first, and reports the gaps.
//
// A lower level is newer than a higher one. Within level 0 the later file is newer, within other
// levels the preceding file. The write logs are newest. So the last version of a key wins.

import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { fallBackIfLost } from '../disk/files.ts'
import { LevelDbReader } from './state-bytes.ts'
import {
  liveLogs,
  type Manifest,
  readManifestFile,
  type TableInfo,
  tableName,
} from './state-check.ts'
import { StateDamageError } from '../disk/state-errors.ts'
import { salvageLogFile } from './state-log-file.ts'
import { salvageTable, type TableGap, type TableRow } from './state-table-file.ts'

export interface SurveyListener {
  row(row: TableRow): void
  /** Reports a range of keys whose rows may be lost. */
  gap(gap: TableGap): void
  /** Receives one batch of the write log. Batches come after all rows of the tables. */
  batch(rows: readonly TableRow[]): void
  /** Reports that batches may be missing between the previous batch and the next. */
  missing(what: string): void
  /** Called after each file, so that the listener can flush its rows. */
  settle?(): Promise<void>
}

/** Throws StateDamageError when not even the list of the files can be read. */
export async function surveyState(directory: string, listener: SurveyListener): Promise<void> {
  const names = await readdir(directory)
  const manifest = await findManifest(directory, names)
  for (const [number, table] of sortOldestFirst(manifest)) {
    await surveyTable(directory, number, table, listener)
    await listener.settle?.()
    await yieldToLoop()
  }
  await surveyLogs(directory, names, manifest, listener)
}

/** The MANIFEST that CURRENT names, or else the only one. */
async function findManifest(directory: string, names: readonly string[]): Promise<Manifest> {
  const manifests = names.filter((name) => /^MANIFEST-\d+$/.test(name))
  const current = await readFile(join(directory, 'CURRENT'), 'latin1').catch(fallBackIfLost(''))
  const named = manifests.find((name) => current === `${name}\n`)
  const name = named ?? (manifests.length === 1 ? manifests[0] : undefined)
  if (name === undefined) {
    throw new StateDamageError('nothing names the MANIFEST', { file: 'CURRENT' })
  }
  return await readManifestFile(directory, name)
}

function sortOldestFirst({ tables }: Manifest): readonly (readonly [number, TableInfo])[] {
  return [...tables].sort(([numberA, a], [numberB, b]) => {
    if (a.level !== b.level) return b.level - a.level
    if (a.level === 0) return numberA - numberB
    return Buffer.compare(b.smallest, a.smallest)
  })
}

async function surveyTable(
  directory: string,
  number: number,
  table: TableInfo,
  listener: SurveyListener,
): Promise<void> {
  const file = tableName(number)
  const { smallest, largest, size } = table
  const bytes = await readFile(join(directory, file)).catch(fallBackIfLost(undefined))
  if (bytes?.length !== size) {
    const what = bytes === undefined ? 'can not be read' : `has ${bytes.length} bytes, not ${size}`
    listener.gap({ from: smallest, until: largest, what: `${file} ${what}` })
    return
  }
  for (const found of salvageTable({ bytes, file }, table)) {
    if ('key' in found) listener.row(found)
    else listener.gap(found)
  }
}

async function surveyLogs(
  directory: string,
  names: readonly string[],
  manifest: Manifest,
  listener: SurveyListener,
): Promise<void> {
  const logs = liveLogs(names, manifest)
  if (Number.parseInt(logs[0] ?? '', 10) !== manifest.logNumber) {
    listener.missing(`write log ${manifest.logNumber} is missing`)
  }
  let next = manifest.lastSequence + 1
  let isFirst = true
  for (const name of logs) {
    const bytes = await readFile(join(directory, name)).catch(fallBackIfLost(undefined))
    if (bytes === undefined) listener.missing(`${name} can not be read`)
    for (const piece of bytes === undefined ? [] : salvageLogFile(bytes, name)) {
      const batch = 'what' in piece ? undefined : readBatch(piece, name)
      if (batch === undefined) {
        listener.missing('what' in piece ? piece.what : `${name}: no batch`)
        continue
      }
      // Only the first batch may have a sequence number below the expected one.
      if (batch.sequence < next && !isFirst) {
        listener.missing(`${name}: a batch of the past`)
        continue
      }
      if (batch.sequence > next) listener.missing(`${name}: batches before ${batch.sequence}`)
      listener.batch(batch.rows)
      next = batch.sequence + batch.rows.length
      isFirst = false
    }
    await listener.settle?.()
  }
}

interface Batch {
  readonly sequence: number
  readonly rows: readonly TableRow[]
}

function readBatch(record: Buffer, file: string): Batch | undefined {
  try {
    const reader = new LevelDbReader(record, file)
    const sequence = reader.fixed(4) + reader.fixed(4) * 2 ** 32
    const count = reader.fixed(4)
    const rows: TableRow[] = []
    while (!reader.atEnd) {
      const isPut = reader.fixed(1) === 1
      const key = reader.bytes(reader.varint())
      rows.push({ key, value: isPut ? reader.bytes(reader.varint()) : undefined })
    }
    return rows.length === count ? { sequence, rows } : undefined
  } catch (error) {
    if (error instanceof StateDamageError) return undefined
    throw error
  }
}
