// A small model of the replica code that hosts a state machine (its "shell"), for tests. It runs
// one machine on in-memory records. Driven by a seed, it flushes, loads timers and restarts at any
// moment at which a real replica could. The commands come from random-commands.ts.

import { assert } from '#base/assert'
import type { Prng } from '#base/prng'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { CommandBatch, Outcome } from '../command.ts'
import type { TaskTransition } from '../effects/transitions.ts'
import { createMachine } from '../create-machine.ts'
import type { ChangeSet, DueRow, Machine } from '../machine.ts'
import type { Bounds } from '../state.ts'
import { holdsLeaseOrOrderingKey, timerOfTask } from '../tasks/task-rules.ts'
import { MemoryRecords } from './memory-records.ts'

export class ModelShell {
  readonly records = new MemoryRecords()
  due: DueTasks
  readonly #prng: Prng
  readonly #bounds: Partial<Bounds>
  /** The flush in progress. Its changes are first taken, then written, and then confirmed. */
  #flush: { readonly set: ChangeSet; isWritten: boolean } | undefined
  /** The remaining rows of the timer load in progress, as they were when the load began. */
  #load: DueRow[] | undefined
  #round = 0

  constructor(prng: Prng, bounds: Partial<Bounds>) {
    this.#prng = prng
    this.#bounds = bounds
    this.due = this.#open()
  }

  get machine(): Machine {
    return this.due.machine
  }

  apply(index: number, batch: CommandBatch, transitions?: TaskTransition[]): Outcome[] {
    for (;;) {
      const needed = this.machine.loadNeeded(batch)
      if (needed === undefined) break
      if (this.#load === undefined) this.#beginLoad(needed)
      this.endLoad()
    }
    return this.machine.apply({ index, term: 1 }, batch, transitions)
  }

  /** Performs one random action of those that a replica may take between two log entries. */
  disturb(): void {
    switch (this.#prng.range(0, 10)) {
      case 0:
      case 1:
        this.#stepFlush()
        return
      case 2:
        if (this.#load === undefined)
          this.#beginLoad(this.machine.clockMs + this.#prng.range(1, 90_000))
        return
      case 3:
        this.#loadSlice()
        return
      case 4:
        this.due.nextDueMs()
        return
      case 5:
      case 6:
        this.due.collectDue(this.#prng.range(1, 8))
        return
      case 7:
        for (const task of [...this.due.takeReady(3), ...this.due.takeWork(3)]) {
          this.due.putBackReady(task.key)
        }
        return
      case 8:
        this.#readAhead()
        return
      default:
        for (const { key } of this.due.schedules.take(3)) this.due.schedules.putBack(key)
    }
  }

  /** Simulates a crash and restart, which loses all changes that were not written. */
  restart(): void {
    this.#flush = undefined
    this.#load = undefined
    this.due = this.#open()
  }

  flushAll(): void {
    while (this.#flush !== undefined) this.#stepFlush()
    this.#stepFlush()
    while (this.#flush !== undefined) this.#stepFlush()
  }

  endLoad(): void {
    while (this.#load !== undefined) this.#loadSlice()
  }

  #open(): DueTasks {
    const machine = createMachine({
      records: this.records,
      meta: this.records.meta,
      bounds: this.#bounds,
    })
    for (const task of this.records.tasks())
      if (holdsLeaseOrOrderingKey(timerOfTask(task))) machine.restoreHolder(task)
    return new DueTasks(machine)
  }

  #readAhead(): void {
    const { ahead } = this.machine
    this.#round += 1
    ahead.unpinBefore(this.#round - this.#prng.range(0, 4))
    for (const timer of ahead.timers(0, Infinity)) {
      if (this.#prng.range(0, 3) > 0) ahead.pin(timer, this.#round)
    }
  }

  #stepFlush(): void {
    const flush = this.#flush
    if (flush === undefined) {
      this.#flush = { set: this.machine.takeChanges(), isWritten: false }
    } else if (!flush.isWritten) {
      this.records.write(flush.set)
      flush.isWritten = true
    } else {
      this.machine.changesWritten()
      this.#flush = undefined
    }
  }

  #beginLoad(untilMs: number): void {
    const fromMs = this.machine.loadedUntilMs
    if (untilMs <= fromMs) return
    this.machine.beginLoad(untilMs)
    this.#load = this.records.dueRows(fromMs, untilMs)
  }

  #loadSlice(): void {
    if (this.#load === undefined) return
    const slice = this.#load.splice(0, this.#prng.range(1, 6))
    assert(
      slice.every((row) => row.dueMs >= this.machine.loadedUntilMs),
      'the view begins there',
    )
    this.machine.addLoaded(slice)
    if (this.#load.length > 0) return
    this.machine.endLoad()
    this.#load = undefined
  }
}
