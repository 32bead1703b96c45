// A workload that runs stored schedules on one shard's leader: it reads them, plans their runs, and
// takes each run through the state machine. Nothing is prefetched, so the whole cost of a run is
// included.

import { systemClock } from '#base/clock'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import { ScheduleDriver } from '#engine/leader/schedules/schedule-driver'
import { plainSources, ScheduleCache } from '#engine/leader/schedules/schedule-times'
import { commandFromFields } from '#engine/shard/codec/command-codec'
import * as records from '#engine/shard/codec/record-codec'
import { encodeSchedule } from '#engine/shard/codec/schedule-spec'
import type { CreateTask } from '#machine'
import { apiCodec } from '#proto'
import { buildCreateTask, buildTaskKey } from '../sample-tasks.ts'
import { Shard, startMs } from './task-cycle.ts'

const dueMs = startMs + 7_200_000

/**
 * Stores `count` schedules with the same cron expression. Returns a function that runs each once.
 */
export function storedSchedules(count: number): () => void {
  const rows = new Map<string, Uint8Array>()
  const shard = new Shard((key) => {
    const row = rows.get(key)
    return row && records.decodeSchedule(row)
  })
  const { machine, due } = shard
  shard.entry(Array.from({ length: count }, (_, i) => buildCreateCommand(i)))
  const { changes } = machine.takeChanges()
  for (const { type, key, record } of changes) {
    if (type === 'schedule' && record) rows.set(key, new Uint8Array(records.encodeSchedule(record)))
  }
  machine.changesWritten()
  machine.beginLoad(dueMs + 60_000)
  machine.addLoaded(changes.flatMap(({ putDue }) => putDue ?? []))
  machine.endLoad()
  const driver = new ScheduleDriver({
    due: () => due,
    clock: systemClock,
    cache: new ScheduleCache(plainSources),
    warn: (message) => {
      throw new Error(message)
    },
  })
  return () => {
    shard.openAt(dueMs)
    due.collectDue(count)
    for (let plan = driver.plan(dueMs); plan.commands.length > 0; plan = driver.plan(dueMs)) {
      shard.entry(plan.commands.map(commandFromFields))
      due.collectDue(count)
      shard.complete(due.takeReady(count).map(({ key }) => key))
    }
    if (machine.taskCount !== count) throw new Error(`${machine.taskCount} runs of ${count}`)
  }
}

function buildCreateCommand(i: number) {
  const codec = apiCodec('Schedule')
  const given = { spec: { cron: ['0 * * * *'] }, labels: { customer: String(i) } }
  const jitter = { maxMs: 0, isRandom: false }
  const message = codec.decode(codec.encode(given))
  const spec = encodeSchedule({ message, anchorMs: startMs + i, jitter })
  const template = (buildCreateTask(i, 0) as CreateTask).definition
  const fields = { key: buildTaskKey(i), spec, template, nextNominalMs: dueMs, requestHash: i + 1 }
  return { ...createPlainSchedule(fields), settledMs: dueMs - 3_600_000 }
}
