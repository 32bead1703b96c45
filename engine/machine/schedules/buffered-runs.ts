// An occurrence of a schedule that has to wait for earlier runs is kept in the schedule's buffer.
// It has a task id but no task record yet. Clients can read, signal and cancel it by that id.
//   SCHEDULE-14. A buffered occurrence that is cancelled becomes a CANCELLED task and never starts.

import { defined } from '#base/assert'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { occurrenceKey, extractScheduleKey } from './occurrence-name.ts'
import type { TaskRecord } from '../records/records.ts'
import { type BufferedRun, lifeOf, type ScheduleRecord } from '../records/schedule-records.ts'
import type { Signal } from '../records/step-records.ts'
import { changeSchedule, insertTask, type State } from '../state.ts'
import { bufferedBytes } from '../store/record-sizes.ts'
import { buildInitialTask, plainTask } from '../tasks/task-rules.ts'
import { wasPassedOver } from './describe-outcome.ts'
import { noteIfEarly } from './early-runs.ts'
import { removeTask } from '../tasks/remove-task.ts'

interface Records {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
}

/** Builds the record that a buffered occurrence will have. Its number is 0 until it is stored. */
export function previewBufferedRun(schedule: ScheduleRecord, buffered: BufferedRun): TaskRecord {
  const { key: scheduleKey, number: scheduleNumber } = schedule
  const { nominalMs, fireAtMs, source, missedCount, firstMissedMs, listedTimes } = buffered
  const run = { scheduleNumber, source, missedCount, firstMissedMs, skipReason: 'NONE' } as const
  const fields = {
    key: occurrenceKey(scheduleKey, nominalMs),
    definition: { ...(buffered.definition ?? schedule.template), fireAtMs },
    requests: [],
    origin: { scheduleKey, nominalMs, run: listedTimes ? { ...run, listedTimes } : run },
  }
  const task = buildInitialTask(fields, { number: 0, atMs: schedule.updatedAtMs })
  return Object.assign(task, buildInheritedFields(buffered))
}

/** Builds the fields that a run's task starts with, after a pause or a signal in the buffer. */
export function buildInheritedFields({
  withdrawn,
}: BufferedRun): Pick<TaskRecord, 'version' | 'requests' | 'extra'> | undefined {
  if (withdrawn === undefined) return undefined
  const { version, requests, ...extra } = withdrawn
  const hasExtra = (extra.revision ?? extra.earlySignals) !== undefined
  return { version, requests, ...(hasExtra && { extra: { ...plainTask, ...extra } }) }
}

export function isBufferedRun(task: TaskRecord): boolean {
  return task.number === 0 && task.state === 'PENDING'
}

/**
 * Reads a task, or builds a preview of the buffered occurrence with that key. A buffered backfill
 * takes precedence over the record that it is going to replace.
 */
export function readTaskOrBufferedRun(records: Records, key: string): TaskRecord | undefined {
  const task = records.readTask(key)
  if (task !== undefined && !wasPassedOver(task)) return task
  const scheduleKey = extractScheduleKey(key)
  const schedule = scheduleKey === undefined ? undefined : records.readSchedule(scheduleKey)
  if (schedule === undefined) return task
  const run = lifeOf(schedule).buffer.find(
    ({ nominalMs }) => occurrenceKey(schedule.key, nominalMs) === key,
  )
  return run === undefined ? task : previewBufferedRun(schedule, run)
}

/** The result may be a preview, so call `storeIfBuffered` before changing it. */
export function readIncludingBuffered(state: State, key: string): TaskRecord | undefined {
  if (!isRuleActive(state, 'bufferedRunsCanBeCancelled')) return state.tasks.read(key)
  const records: Records = {
    readTask: (taskKey) => state.tasks.read(taskKey),
    readSchedule: (scheduleKey) => state.schedules.read(scheduleKey),
  }
  return readTaskOrBufferedRun(records, key)
}

/**
 * Keeps early signals for the task that a buffered occurrence will become. Returns false if they
 * do not fit into the schedule's record, which all its buffered runs share.
 */
export function bufferSignals(
  state: State,
  { origin, version, requests }: TaskRecord,
  earlySignals: readonly Signal[],
): boolean {
  const { scheduleKey, nominalMs } = defined(origin, 'a buffered run has a schedule')
  const schedule = state.schedules.read(scheduleKey) as ScheduleRecord
  const buffer = lifeOf(schedule).buffer.map((run) =>
    run.nominalMs === nominalMs
      ? { ...run, withdrawn: { ...run.withdrawn, version, requests, earlySignals } }
      : run,
  )
  if (bufferedBytes(buffer) > limits.bufferedBytesMax) return false
  changeSchedule(state, schedule, (s) => {
    s.life = { ...lifeOf(s), buffer }
  })
  return true
}

/**
 * Stores a task record for a buffered occurrence. The caller must cancel the task in the same
 * command, which then removes the occurrence from the buffer.
 */
export function storeIfBuffered(state: State, task: TaskRecord): TaskRecord {
  if (!isBufferedRun(task) || task.origin === undefined) return task
  const passedOver = state.tasks.read(task.key)
  if (passedOver !== undefined) removeTask(state, passedOver)
  const { scheduleKey, nominalMs, run } = task.origin
  const schedule = state.schedules.read(scheduleKey) as ScheduleRecord
  changeSchedule(state, schedule, (s) => {
    const life = lifeOf(s)
    const { runs, cancelled } = life.counts
    s.firedCount += 1
    const counts = { ...life.counts, runs: runs + 1, cancelled: cancelled + 1 }
    const early = run && noteIfEarly(state, life, { nominalMs, source: run.source })
    s.life = { ...life, counts, ...early }
  })
  return insertTask(state, { ...task, extra: { ...plainTask, ...task.extra, slot: 'AWAITED' } })
}
