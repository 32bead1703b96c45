// Tracks what the index of ordering keys still lacks while a start loads an old backlog (WHEEL-9).
//   ORDER-9. A grant is applied only once all tasks that could be ahead of its own are loaded. Any
//       other entry is applied at once, so the shard's other queues do not wait for the backlog.
//
// A leader grants nothing in a queue that it is still loading. But the log may hold grants from
// before the start. They are mostly of the oldest tasks, whose timers are loaded first.

import type { Command, CommandBatch } from '../command.ts'
import { qualifyQueue } from '../qualified-name.ts'
import type { TaskRecord } from '../records/records.ts'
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
])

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

  /**
   * Returns whether the entry must wait for more timers. `read` sees the tasks before the entry.
   */
  isNeededBy({ commands }: CommandBatch, read: (key: string) => TaskRecord | undefined): boolean {
    let mayBeEdited = false
    for (const command of commands) {
      mayBeEdited ||= !keepingTypes.has(command.type)
      if (command.type !== 'GrantLeases') continue
      if (mayBeEdited || command.keys.some((key) => this.#mayBeBehind(read(key)))) return true
    }
    return false
  }

  #mayBeBehind(task: TaskRecord | undefined): boolean {
    // The entry itself could create a run or a callback with this key.
    if (task === undefined || task.endReason !== 'NONE') return true
    const { queue, fireAtMs, extra } = task.definition
    if (extra?.orderingKey === undefined || !this.#queues.has(qualifyQueue(task.key, queue)))
      return false
    // The entry could end the wait of a run or of a group's member, which moves its scheduled time.
    if (task.origin !== undefined || task.extra?.family !== undefined) return true
    return comparePositions(this.last, { dueMs: fireAtMs + this.#lagMs, number: task.number }) < 0
  }
}
