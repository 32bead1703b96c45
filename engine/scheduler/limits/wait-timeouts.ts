// Tasks that wait for hosts, and by when that has to be over.
// Owns: when each of them is looked at, and the proposal that ends it.  Does not: hold tasks (the
// machine's places do), decide: the record does, when the entry is applied.
//   LIMIT-11. Who waits for a host ends by its start deadline, whatever the host does; and by the
//     maximum age of its retry policy while the host's gate is shut. One whose age was over before
//     it came to wait here, behind a pause or an outage, has its whole age again.

import type { Clock } from '#base/clock'
import { commandToFields } from '#engine/shard/codec/command-codec'
import {
  ageBeginsMs,
  dueAtMs,
  isTooOld,
  type Machine,
  missedStart,
  type TaskRecord,
  TimingWheel,
} from '#machine'
import { itemBytes, type WorkPlan } from '../work-plan.ts'

/** Tasks that one entry ends. */
export const endsPerEntryMax = 256
/** What is too old for a host that answers, slowly, is looked at again after this. */
const lookAgainMs = 60_000
/** Timers of tasks that went on are dropped when there are twice as many as then. */
const sweepFrom = 4_096

export interface WaitTimeoutsOptions {
  readonly machine: () => Machine
  readonly clock: Clock
  /** Why a place's host is given up, in words; '' : it is not. Undefined: it is no host's. */
  readonly troubleAt: (place: string) => string | undefined
  readonly wakeAt: (wallMs: number) => void
}

export class WaitTimeouts {
  private readonly o: WaitTimeoutsOptions
  /** Hints, a few bytes each: what became of their tasks shows when they are due. */
  private readonly wheel = new TimingWheel()
  private sweepAt = sweepFrom

  constructor(options: WaitTimeoutsOptions) {
    this.o = options
  }

  /** It begins to wait for its host. */
  note(task: TaskRecord, asOfMs: number): void {
    const endMs = endOfWait(task, asOfMs)
    if (endMs === Infinity) return
    this.set(task, endMs + 1)
    if (this.wheel.size <= this.sweepAt) return
    this.wheel.sweep(({ key }) => !this.waits(key))
    this.sweepAt = Math.max(sweepFrom, 2 * this.wheel.size)
  }

  plan(asOfMs: number): WorkPlan | undefined {
    const nextMs = this.wheel.nextDueMs()
    if (nextMs === undefined) return undefined
    if (nextMs > asOfMs) {
      this.o.wakeAt(this.o.clock.wallMs() + nextMs - asOfMs)
      return undefined
    }
    const ended: TaskRecord[] = []
    const notes: string[] = []
    for (let looked = 1; looked <= endsPerEntryMax; looked += 1) {
      const row = this.wheel.pop(asOfMs)
      if (row === undefined) break
      if (looked === endsPerEntryMax) this.o.wakeAt(this.o.clock.wallMs() + 1)
      const task = this.o.machine().readTask(row.key)
      const trouble = this.troubleOf(row.key)
      if (task === undefined || trouble === undefined) continue
      if (missedStart(task, asOfMs) || (trouble !== '' && isTooOld(task, asOfMs))) {
        ended.push(task)
        notes.push(trouble === '' ? 'it waited for its host' : `it waited for ${trouble}`)
        continue
      }
      const endMs = endOfWait(task, 0)
      this.set(task, endMs >= asOfMs ? endMs + 1 : asOfMs + lookAgainMs)
    }
    if (ended.length === 0) return undefined
    return {
      commands: [commandToFields({ type: 'EndWaits', keys: ended.map(({ key }) => key), notes })],
      bytes: ended.length * itemBytes + notes.reduce((sum, note) => sum + note.length, 0),
      settle: (error) => {
        if (error !== undefined) for (const task of ended) this.set(task, asOfMs)
      },
    }
  }

  private set({ key, number }: TaskRecord, dueMs: number): void {
    this.wheel.insert({ dueMs, number, kind: 'FIRE', priority: 0, key })
  }

  private waits(key: string): boolean {
    return this.troubleOf(key) !== undefined
  }

  /** Undefined: it does not wait for a host any more. */
  private troubleOf(key: string): string | undefined {
    const place = this.o.machine().heldAt(key)
    return place === undefined ? undefined : this.o.troubleAt(place)
  }
}

/** The last moment at which it may wait; Infinity: it may for ever. */
function endOfWait(task: TaskRecord, asOfMs: number): number {
  const { startDeadlineMs, retry } = task.definition
  const dueMs = dueAtMs(task.definition)
  const isUntried = startDeadlineMs > 0 && task.state === 'PENDING'
  const startMs = isUntried ? dueMs + startDeadlineMs : Infinity
  if (retry.maxAgeMs === 0) return startMs
  const ageMs = ageBeginsMs(task) + retry.maxAgeMs
  return Math.min(startMs, ageMs >= asOfMs ? ageMs : asOfMs + retry.maxAgeMs)
}
