// Tracks what the index of ordering keys still lacks while a start loads an old backlog (WHEEL-9).
//   ORDER-9. A grant is applied only once all tasks that could be ahead of its own are loaded. Any
//       other entry is applied at once, so the shard's other queues do not wait for the backlog.
//
// A leader grants nothing in a queue that it is still loading. But the log may hold grants from
// before the start. They are mostly of the oldest tasks, whose timers are loaded first.

import type { Command, CommandBatch } from '../command.ts'
import { qualifyQueue } from '../qualified-name.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { lifeOf, type ScheduleRecord } from '../records/schedule-records.ts'
import { parseOccurrenceKey } from '../schedules/occurrence-name.ts'
import { comparePositions, type DuePosition } from '../timers/positions.ts'

/** A leader puts these before its grants. None gives a task another queue or ordering key. */
const keepingTypes: ReadonlySet<Command['type']> = new Set([
  'AdvanceClock',
  'OpenSession',
  'RenewSession',
  'CloseSession',
  'GrantLeases',
  'TouchLeases',
  'CompleteAttempts',
  'ExpireTasks',
  'StepSchedule',
  'ResumeSchedule',
  'RemoveSchedule',
  'RaiseLevel',
])

/** Reads the records as they are before the entry. */
interface Records {
  readTask(key: string): TaskRecord | undefined
  readSchedule(key: string): ScheduleRecord | undefined
}

export class UnreadOrder {
  /**
   * The numbers of the tasks whose timers have changed since the start, so that theirs is stale.
   */
  readonly changed: Set<number> = new Set()
  /** The timers with ordering keys are loaded up to this one. */
  last: DuePosition = { dueMs: -1, number: 0 }
  readonly #queues: ReadonlySet<string>
  readonly #lagMs: number

  constructor(queues: readonly string[], lagMs: number) {
    this.#queues = new Set(queues)
    this.#lagMs = lagMs
  }

  /** Returns whether the entry must wait for more timers. Clients' writes then wait behind it. */
  isNeededBy({ commands }: CommandBatch, records: Records): boolean {
    let mayBeEdited = false
    for (const command of commands) {
      mayBeEdited ||= !keepingTypes.has(command.type)
      if (command.type !== 'GrantLeases') continue
      if (mayBeEdited || command.keys.some((key) => this.#mayBeBehind(key, records))) return true
    }
    return false
  }

  #mayBeBehind(key: string, records: Records): boolean {
    const task = records.readTask(key)
    // Usually a cancel or a deletion has overtaken the grant, which every replica then refuses.
    const isGone = task === undefined || task.endReason !== 'NONE'
    if (isGone && this.#mayBeCreated(key, records)) return true
    if (task === undefined || !this.#isUnread(key, task.definition)) return false
    // The entry could end the wait of a run or of a group's member, which moves its scheduled time.
    if (task.origin !== undefined || task.extra?.family !== undefined) return true
    const { fireAtMs } = task.definition
    return comparePositions(this.last, { dueMs: fireAtMs + this.#lagMs, number: task.number }) < 0
  }

  /** Whether the entry itself could give this key to a run whose order is unread. */
  #mayBeCreated(key: string, records: Records): boolean {
    const scheduleKey = parseOccurrenceKey(key)
    // The entry could also create a callback, but a callback has no ordering key.
    if (scheduleKey === undefined) return false
    const schedule = records.readSchedule(scheduleKey)
    if (schedule === undefined) return false
    const overrides = lifeOf(schedule).buffer.flatMap(({ definition }) => definition ?? [])
    return [schedule.template, ...overrides].some((one) => this.#isUnread(key, one))
  }

  #isUnread(key: string, { queue, extra }: TaskDefinition): boolean {
    return extra?.orderingKey !== undefined && this.#queues.has(qualifyQueue(key, queue))
  }
}
