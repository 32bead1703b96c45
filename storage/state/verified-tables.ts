// Remembers when each of LevelDB's tables was last verified, and chooses which to check next. This
// keeps the time of a start independent of the size of the store.
//   STORAGE-40. A start skips a table only if that very file passed a check within the last week,
//       and nothing has cast doubt on the store since. Losing the list only costs time.
//
// A table never changes once it is written. A skipped one can therefore only have rotted, which it
// could also do under a running node, and the next scrub finds that in the same way.

import { rmSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, systemClock } from '#base/clock'
import { isLost } from '../disk/files.ts'
import { recordFile } from '../disk/record-file.ts'
import {
  type CheckReport,
  checkLiveTable,
  checkStateFiles,
  currentManifest,
  type ListedTable,
  listTables,
  SpareBuffer,
  tableName,
} from './state-check.ts'
import { StateDamageError } from '../disk/state-errors.ts'

export interface VerificationLimits {
  /** A start checks verified tables again until it has spent this long on all checks. */
  readonly startMs: number
  readonly trustedMs: number
  /**
   * A running node leaves this many bytes of its newest tables to the next start. LevelDB soon
   * replaces most of them, so checking them all would be wasted work.
   */
  readonly unverifiedBytesMax: number
  /** A list of fewer bytes is not saved, because every start checks that much anyway. */
  readonly listedBytesMin: number
}

export const verificationLimits: VerificationLimits = {
  startMs: 5_000,
  trustedMs: 7 * 24 * 3_600_000,
  unverifiedBytesMax: 2 ** 30,
  listedBytesMin: 64 << 20,
}

/** A long check saves its progress after this many tables. */
const tablesPerSave = 32
/** More calls of `stat` at once would hold up the log's writes in the thread pool. */
const inspectedAtOnce = 32

/** The list is stored as a JSON array of these. */
interface VerifiedTable extends ListedTable {
  /** A table that was copied, replaced or edited has another stamp. */
  readonly stamp: string
  /** The time of the last check, or 0 if there was none that still counts. */
  readonly verifiedMs: number
}

/** Receives the size of each checked table, and may wait before the next. */
type Pace = (bytes: number) => Promise<void>

export class VerifiedTables {
  readonly #directory: string
  readonly #path: string
  readonly #limits: VerificationLimits
  readonly #clock: Clock
  #tables = new Map<number, VerifiedTable>()
  #saving: Promise<void> = Promise.resolve()
  #isDistrusted = false
  #isClosed = false

  constructor(directory: string, limits = verificationLimits, clock: Clock = systemClock) {
    this.#directory = directory
    // LevelDB ignores this name, and a quarantine takes the file along.
    this.#path = join(directory, 'VERIFIED')
    this.#limits = limits
    this.#clock = clock
  }

  /** Checks the files before LevelDB opens them. Throws StateDamageError. */
  async checkAtStart(isSuspect: boolean): Promise<CheckReport> {
    this.#tables = new Map(isSuspect ? [] : this.#load().map((table) => [table.number, table]))
    const taken: VerifiedTable[] = []
    const untilMs = this.#clock.monotonicMs() + this.#limits.startMs
    try {
      const report = await checkStateFiles(this.#directory, {
        data: true,
        select: async (all) => this.#takeForStart(await this.#sortByNeed(all), taken, untilMs),
      })
      for (const table of taken) this.#markVerified(table)
      await this.#save()
      return report
    } catch (error) {
      // If the salvage is interrupted, the next start must not run out of time before this table.
      this.forgetAll()
      throw error
    }
  }

  /** Checks every live table of the open store. */
  async scrub(pace: Pace): Promise<CheckReport> {
    const tables = listTables(await currentManifest(this.#directory))
    await this.#checkLive(await this.#sortByNeed(tables), pace)
    return { tables: tables.length, bytes: sumSizes(tables) }
  }

  /**
   * Checks the tables that were never verified, except for the newest. It lists the directory,
   * because the MANIFEST grows for as long as the store is open and is too slow to read often.
   */
  async checkNew(pace: Pace): Promise<CheckReport> {
    const older: VerifiedTable[] = []
    try {
      const numbers = await this.#listNumbers()
      let bytes = 0
      for (const number of numbers.filter((one) => !this.#tables.has(one)).sort((a, b) => b - a)) {
        const table = await this.#inspect(number)
        bytes += table.size
        if (bytes > this.#limits.unverifiedBytesMax) older.unshift(table)
      }
      if (older.length > 0) await this.#checkLive(this.#skipDeleted(older), pace)
    } catch (error) {
      // A passing failure, such as too many open files, leaves the tables to the next run.
      if (error instanceof StateDamageError || isLost(error)) throw error
    }
    return { tables: older.length, bytes: sumSizes(older) }
  }

  /** Makes the next start check every table, whatever this process verifies from now on. */
  distrust(): void {
    this.#isDistrusted = true
    this.forgetAll()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#saving
  }

  *#takeForStart(
    tables: VerifiedTable[],
    taken: VerifiedTable[],
    untilMs: number,
  ): Generator<ListedTable> {
    for (const table of tables) {
      if (table.verifiedMs > 0 && this.#clock.monotonicMs() >= untilMs) return
      taken.push(table)
      yield table
    }
  }

  /**
   * Puts the tables first whose last check is oldest. Repeated starts thus get through all tables,
   * even if a damaged one crashes LevelDB each time before the node can note a suspicion.
   */
  async #sortByNeed(tables: readonly ListedTable[]): Promise<VerifiedTable[]> {
    const found: VerifiedTable[] = []
    const inspect = async ({ number, size }: ListedTable): Promise<VerifiedTable> => {
      const table = await this.#inspect(number)
      return table.size === size ? table : { ...table, size, verifiedMs: 0 }
    }
    for (let at = 0; at < tables.length; at += inspectedAtOnce) {
      found.push(...(await Promise.all(tables.slice(at, at + inspectedAtOnce).map(inspect))))
    }
    return found.sort((a, b) => a.verifiedMs - b.verifiedMs || b.number - a.number)
  }

  /** A missing file counts as unverified, so that its check reports it. */
  async #inspect(number: number): Promise<VerifiedTable> {
    const file = await stat(join(this.#directory, tableName(number))).catch(() => undefined)
    const stamp = `${file?.ino} ${file?.size} ${file?.mtimeMs}`
    const known = this.#tables.get(number)
    const ageMs = Math.abs(this.#clock.wallMs() - (known?.verifiedMs ?? 0))
    if (known?.stamp === stamp && ageMs < this.#limits.trustedMs) return known
    return { number, size: file?.size ?? 0, stamp, verifiedMs: 0 }
  }

  /** Under load many new tables are soon gone, and checking those would read the MANIFEST. */
  async *#skipDeleted(tables: readonly VerifiedTable[]): AsyncGenerator<VerifiedTable> {
    for (const table of tables) if ((await this.#inspect(table.number)).size > 0) yield table
  }

  async #checkLive(
    tables: Iterable<VerifiedTable> | AsyncIterable<VerifiedTable>,
    pace: Pace,
  ): Promise<void> {
    const buffer = new SpareBuffer()
    let count = 0
    for await (const table of tables) {
      if (!(await checkLiveTable(this.#directory, table, buffer))) continue
      this.#markVerified(table)
      count += 1
      if (count % tablesPerSave === 0) await this.#save()
      await pace(table.size)
    }
    await this.#save()
  }

  #markVerified(table: VerifiedTable): void {
    this.#tables.set(table.number, { ...table, verifiedMs: this.#clock.wallMs() })
  }

  async #listNumbers(): Promise<number[]> {
    const names = (await readdir(this.#directory)).filter((name) => /^\d+\.ldb$/.test(name))
    return names.map((name) => Number.parseInt(name, 10))
  }

  #load(): VerifiedTable[] {
    try {
      const [record = Buffer.from('[]')] = recordFile(this.#path).read()
      return JSON.parse(Buffer.from(record).toString()) as VerifiedTable[]
    } catch {
      return []
    }
  }

  /** Never fails. On a full disk the older list stays, which is still true. */
  #save(): Promise<void> {
    this.#saving = this.#saving.then(() => this.#saveNow()).catch(() => {})
    return this.#saving
  }

  async #saveNow(): Promise<void> {
    const live = new Set(await this.#listNumbers())
    for (const number of this.#tables.keys()) if (!live.has(number)) this.#tables.delete(number)
    const tables = [...this.#tables.values()]
    const mayWrite = !this.#isClosed && !this.#isDistrusted
    if (!mayWrite || sumSizes(tables) < this.#limits.listedBytesMin) return
    await recordFile(this.#path).replace([Buffer.from(JSON.stringify(tables))])
    if (this.#isDistrusted) this.forgetAll()
  }

  forgetAll(): void {
    this.#tables.clear()
    try {
      rmSync(this.#path, { force: true })
    } catch {
      // The disk is failing, and the caller is about to report that.
    }
  }
}

function sumSizes(tables: readonly ListedTable[]): number {
  return tables.reduce((sum, { size }) => sum + size, 0)
}
