// Finds, in the archive after the restored point, the at-most-once tasks that the old cluster may
// have started ahead of their restored time. Made due in the lost period, they are in doubt
// (ARCHIVE-9).

import { compareText } from '#base/order'
import { type Command, dueAtMs, isBlocked, type Machine } from '#machine'

export interface LostTimes {
  /** The restored point. */
  readonly fromMs: number
  /** Until then the old cluster may have run, as far as the archive tells. */
  readonly untilMs: number
}

type Trigger = Extract<Command, { type: 'TriggerSchedule' }>

const unconditional = { expectedVersion: 0, requestHash: 0 } as const

export class EarlyStarts {
  /** At the restored point. */
  private readonly machine: Machine
  /** By key: the earliest time that the task was given. */
  private readonly moved = new Map<string, number>()
  private readonly triggers: Trigger[] = []

  constructor(machine: Machine) {
    this.machine = machine
  }

  /** The grant itself may be lost, but the change before it is not (ARCHIVE-11). */
  note(command: Command): void {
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
        // An update that names no other time leaves a retry where it is.
        const isMoved = restored !== undefined && dueAtMs(restored) !== dueAtMs(definition)
        if (isMoved || this.moved.has(key)) this.move(key, definition.fireAtMs)
        return
      }
      case 'CreateTask': {
        const { reservation, definition } = command
        if (command.replaces === true) return this.move(command.key, definition.fireAtMs)
        if (reservation?.onConflict !== 'REPLACE' && reservation?.onConflict !== 'DEBOUNCE') return
        const holder = this.machine.readReservation(reservation.key)?.task
        if (holder !== undefined) this.move(holder, definition.fireAtMs)
        return
      }
      case 'CollectEvent': {
        // The event may have filled its digest, or begun the next one (COLLECT-3).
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

  /** Applied at the restored point, they make those tasks due in the lost period. */
  *commands({ fromMs, untilMs }: LostTimes): Generator<Command> {
    for (const [key, toMs] of [...this.moved].sort(([a], [b]) => compareText(a, b))) {
      const task = this.machine.peekTask(key)
      // RunTask would end its wait.
      if (task !== undefined && isBlocked(task) && toMs <= untilMs) {
        yield { type: 'RescheduleTask', key, fireAtMs: fromMs, ...unconditional }
        continue
      }
      const dueMs = task?.nextAttemptAtMs ?? 0
      if (dueMs <= fromMs || toMs > untilMs) continue
      yield { type: 'RunTask', key, atMs: fromMs, ...unconditional }
    }
    // The schedule would make these runs once more, at their times.
    for (const trigger of this.triggers) {
      const runs = trigger.runs
        .filter(({ nominalMs, fireAtMs }) => nominalMs > fireAtMs)
        .map(({ nominalMs }) => ({ nominalMs, fireAtMs: fromMs }))
      if (runs.length > 0) yield { ...trigger, runs, overlap: 'ALLOW_ALL', ...unconditional }
    }
  }
}
