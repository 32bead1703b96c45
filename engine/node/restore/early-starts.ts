// Finds the at-most-once tasks that the old cluster may have started earlier than their restored
// due time, by reading the archived log entries after the restored point.
//
// The "lost period" is the time after the restored point in which the old cluster may still have
// run. The new cluster fails at-most-once tasks that were due in it, rather than risk running them
// twice. This file moves the tasks that it finds into that period (ARCHIVE-9).

import { compareText } from '#base/order'
import { chooseDedupeKey, type Command, dueAtMs, isBlocked, type Machine } from '#machine'

export interface LostTimes {
  /** The restored point, at which the lost period begins. */
  readonly fromMs: number
  /** The latest time at which the old cluster may have run, judging by the archive. */
  readonly untilMs: number
}

type Trigger = Extract<Command, { type: 'TriggerSchedule' }>

const unconditional = { expectedVersion: 0, requestHash: 0 } as const

export class EarlyStarts {
  /** The shard's state machine at the restored point. */
  private readonly machine: Machine
  /** The earliest due time that a later command gave each task, by task key. */
  private readonly moved = new Map<string, number>()
  private readonly triggers: Trigger[] = []

  constructor(machine: Machine) {
    this.machine = machine
  }

  /**
   * Inspects a command from after the restored point. The grant of a lease may be missing from the
   * archive, but the earlier change that made the task due is always there (ARCHIVE-11).
   */
  inspect(command: Command): void {
    switch (command.type) {
      case 'GrantLeases':
        for (const key of command.keys) this.move(key, 0)
        return
      case 'RunTask':
        return this.move(command.key, command.atMs)
      case 'RescheduleTask':
        return this.move(command.key, command.fireAtMs)
      case 'UpdateTask': {
        const { key, definition } = command
        const restored = this.machine.peekTask(key)?.definition
        // An update that keeps the due time does not move a pending retry.
        const isMoved = restored !== undefined && dueAtMs(restored) !== dueAtMs(definition)
        if (isMoved || this.moved.has(key)) this.move(key, definition.fireAtMs)
        return
      }
      case 'CreateTask': {
        const { reservation, definition } = command
        if (command.replaces === true) return this.move(command.key, definition.fireAtMs)
        if (reservation?.onConflict !== 'REPLACE' && reservation?.onConflict !== 'DEBOUNCE') return
        const findHolder = (key: string) => {
          const held = this.machine.readReservation(key)
          return held && this.machine.peekTask(held.task)
        }
        const holder = findHolder(chooseDedupeKey(command, reservation.key, findHolder))?.key
        if (holder !== undefined) this.move(holder, definition.fireAtMs)
        return
      }
      case 'CollectEvent': {
        // The event may have made its digest due early, by filling it or by starting the next one
        // (COLLECT-3).
        const holder = this.machine.readReservation(command.reservation.key)?.task
        const digest = holder === undefined ? undefined : this.machine.peekTask(holder)
        if (digest?.extra?.collected === undefined) return
        const isOrdered = digest.definition.extra?.orderingKey !== undefined
        if (digest.extra.collected.countMax > 0 || isOrdered) this.move(digest.key, 0)
        return
      }
      case 'TriggerSchedule': {
        const guarantee = this.machine.readSchedule(command.key)?.template.guarantee
        if (command.source === 'MANUAL' && guarantee === 'AT_MOST_ONCE') this.triggers.push(command)
        return
      }
      default:
    }
  }

  private move(key: string, toMs: number): void {
    if (this.machine.peekTask(key)?.definition.guarantee !== 'AT_MOST_ONCE') return
    this.moved.set(key, Math.min(toMs, this.moved.get(key) ?? Infinity))
  }

  /**
   * Yields the commands that, applied at the restored point, make the affected tasks due in the
   * lost period.
   */
  *commands({ fromMs, untilMs }: LostTimes): Generator<Command> {
    for (const [key, toMs] of [...this.moved].sort(([a], [b]) => compareText(a, b))) {
      const task = this.machine.peekTask(key)
      // Reschedule a task that waits for other tasks, because RunTask would end that wait.
      if (task !== undefined && isBlocked(task) && toMs <= untilMs) {
        yield { type: 'RescheduleTask', key, fireAtMs: fromMs, ...unconditional }
        continue
      }
      const dueMs = task?.nextAttemptAtMs ?? 0
      if (dueMs <= fromMs || toMs > untilMs) continue
      yield { type: 'RunTask', key, atMs: fromMs, ...unconditional }
    }
    // Recreate the runs that were triggered by hand ahead of their time. Otherwise the schedule
    // would start them again at their nominal times.
    for (const trigger of this.triggers) {
      const runs = trigger.runs
        .filter(({ nominalMs, fireAtMs }) => nominalMs > fireAtMs)
        .map(({ nominalMs }) => ({ nominalMs, fireAtMs: fromMs }))
      if (runs.length > 0) yield { ...trigger, runs, overlap: 'ALLOW_ALL', ...unconditional }
    }
  }
}
