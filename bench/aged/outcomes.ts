// Measures what a year of remembered outcomes costs daily schedules: on disk, in a backup and in a
// split of the shards. The same cluster makes one cutover without outcomes, and one with them.
// Running the year would take a million tasks, so its outcomes are written into the stopped stores.

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createPrng } from '#base/prng'
import { encodeOutcomeList } from '#engine/shard/codec/outcome-codec'
import { decodeSchedule } from '#engine/shard/codec/record-codec'
import { type OccurrenceOutcome, outcomeListKeys, type ScheduleRecord } from '#machine'
import { keys } from '#storage'
import {
  type Database,
  decodeStoredValue,
  encodeStoredValue,
} from '../../storage/state/state-batch.ts'
import type { Figure } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import type { Scenario, ScenarioOptions, ScenarioResult } from '../scenario.ts'
import { openPlainDatabase } from './build.ts'
import { buildResult } from './restarts.ts'
import { dayMs } from './shape.ts'
import { cutOver } from './split.ts'

const dayCount = 365
const recentCount = 15
const perBatch = 500

/** The types of `level` leave out what only its LevelDB binding has. */
interface Compactable {
  compactRange(from: Uint8Array, to: Uint8Array): Promise<void>
}

export const agedOutcomes: Scenario = {
  name: 'aged-outcomes',
  summary: 'a backup and a split of daily schedules, without and with a year of outcomes',
  isLong: true,
  run,
}

async function run(lab: Lab, { tasks: count = 5_000 }: ScenarioOptions): Promise<ScenarioResult> {
  const { client, cluster } = lab
  // No schedule fires during the run.
  const at = Date.now() - 3_600_000
  const schedules = Array.from({ length: count }, (_, i) => ({ taskId: `charge-${i}`, at }))
  for (let from = 0; from < count; from += perBatch) {
    await lab.addDaily(schedules.slice(from, from + perBatch))
  }
  const figures = await measureCutover(lab, 32, 'without outcomes')
  await Promise.all(cluster.processes.map((node) => node.stop()))
  const states = cluster.processes.map(({ directory }) => join(directory, 'data', 'state'))
  const [sizes] = await Promise.all(states.map(addOutcomes))
  for (const [name, bytes] of Object.entries(sizes ?? {})) {
    figures.push({ name: `an outcome ${name}`, value: bytes / count / dayCount, unit: 'B' })
  }
  await cluster.start()
  figures.push(...(await measureCutover(lab, 64, 'with outcomes')))
  const sample = schedules.filter((_, i) => i % 50 === 0)
  let listed = 0
  for (const { taskId } of sample) {
    listed += (await Array.fromAsync(client.schedules.occurrences(taskId))).length
  }
  return await buildResult(lab, figures, sample.length * dayCount, listed)
}

async function measureCutover(lab: Lab, shardCount: number, label: string): Promise<Figure[]> {
  const { figures, location } = await cutOver(lab, shardCount)
  const size = { name: 'size of the backup', value: measureFolder(location) / 2 ** 20, unit: 'MiB' }
  return [...figures, size].map((figure) => ({ ...figure, name: `${figure.name}, ${label}` }))
}

/** Gives every schedule of a store its year. Returns the bytes that this has added. */
async function addOutcomes(folder: string): Promise<Record<'in its row' | 'on disk', number>> {
  const database = openPlainDatabase(folder) as Database & Compactable
  const compact = async (): Promise<number> => {
    await database.compactRange(Uint8Array.of(0), Uint8Array.of(0xff, 0xff, 0xff))
    return measureFolder(folder)
  }
  await database.open()
  const bytesBefore = await compact()
  let rowBytes = 0
  for (const [key, value] of await database.iterator().all()) {
    const parsed = keys.parseKey(key)
    if (parsed?.type !== 'schedule') continue
    const schedule = decodeSchedule(decodeStoredValue(key, value))
    const year = buildYear(schedule)
    const parts = [year.slice(-recentCount), year.slice(0, -recentCount)]
    for (const [at, listKey] of outcomeListKeys(schedule.key).entries()) {
      const list = { key: listKey, scheduleNumber: schedule.number, forgottenUntilMs: 0 }
      const rowKey = keys.outcomesKey(parsed.group, listKey)
      const row = encodeStoredValue(
        rowKey,
        encodeOutcomeList({ ...list, outcomes: parts[at] ?? [] }),
      )
      rowBytes += rowKey.length + row.length
      await database.put(rowKey, row)
    }
  }
  const diskBytes = (await compact()) - bytesBefore
  await database.close()
  return { 'in its row': rowBytes, 'on disk': diskBytes }
}

/** One run in twenty is declined, and each ends at some time in its first minute. */
function buildYear({ number, nextNominalMs }: ScheduleRecord): OccurrenceOutcome[] {
  const prng = createPrng(number)
  const error = { kind: 'WORKER', status: 0, type: 'CardDeclined' } as const
  return Array.from({ length: dayCount }, (_, day) => {
    const nominalMs = nextNominalMs - (dayCount - day) * dayMs
    const ended = {
      nominalMs,
      endedAtMs: nominalMs + prng.range(0, 60_000),
      source: 'SCHEDULE',
    } as const
    return prng.range(0, 20) === 0
      ? { ...ended, state: 'FAILED', endReason: 'MAX_ATTEMPTS', attemptCount: 4, error }
      : { ...ended, state: 'COMPLETED', endReason: 'SUCCEEDED', attemptCount: 1 }
  })
}

function measureFolder(folder: string): number {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
  return files
    .filter((file) => file.isFile())
    .reduce((bytes, { parentPath, name }) => bytes + statSync(join(parentPath, name)).size, 0)
}
