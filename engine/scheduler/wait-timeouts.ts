// Wait timeouts: proposes to end tasks that have waited too long for their host.
//   LIMIT-11. A task that waits for a host ends at its start deadline, whatever the host does, and
//       at its retry policy's maximum age while the host's circuit breaker is open. A task that was
//       already too old when it began to wait, after a pause or an outage, gets its full age again.

import { commandToFields } from '#engine/shard/codec/command-codec'
import { ageBeginsMs, dueAtMs, isTooOld, missedStart, type TaskRecord, TimingWheel } from '#machine'
import type { ResourceQueues } from './limits/resource-queues.ts'
import { itemBytes, type LeaderContext, type WorkPlan } from './work-plan.ts'

/** Tasks that one entry ends. */
export const endsPerEntryMax = 256
/** A task past its maximum age whose host is slow but responding is rechecked after this time. */
const lookAgainMs = 60_000
/** Stale timers are swept above this count, and then whenever the count has doubled. */
const sweepFrom = 4_096

export class WaitTimeouts {
  private readonly o: Pick<LeaderContext, 'machine' | 'clock' | 'wakeAt'>
  private readonly hosts: ResourceQueues
  /** Timers are only hints: the task's record is checked when one fires. */
  private readonly wheel = new TimingWheel()
  private sweepAt = sweepFrom

  constructor(options: WaitTimeouts['o'], hosts: ResourceQueues) {
    this.o = options
    this.hosts = hosts
  }

  /** Called when a task begins to wait for its host. */
  note(task: TaskRecord, asOfMs: number): void {
    const endMs = endOfWait(task, asOfMs)
    if (endMs === Infinity) return
    this.set(task, endMs + 1)
    if (this.wheel.size <= this.sweepAt) return
    this.wheel.sweep(({ key }) => this.troubleOf(key) === undefined)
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
    for (let examined = 1; examined <= endsPerEntryMax; examined += 1) {
      const row = this.wheel.pop(asOfMs)
      if (row === undefined) break
      if (examined === endsPerEntryMax) this.o.wakeAt(this.o.clock.wallMs() + 1)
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

  /** Undefined: the task no longer waits for a host. */
  private troubleOf(key: string): string | undefined {
    const waitList = this.o.machine().heldAt(key)
    return waitList === undefined ? undefined : this.hosts.troubleAt(waitList)
  }
}

/** The last moment at which the task may still wait; Infinity: there is no limit. */
function endOfWait(task: TaskRecord, asOfMs: number): number {
  const { startDeadlineMs, retry } = task.definition
  const dueMs = dueAtMs(task.definition)
  const isUntried = startDeadlineMs > 0 && task.state === 'PENDING'
  const startMs = isUntried ? dueMs + startDeadlineMs : Infinity
  if (retry.maxAgeMs === 0) return startMs
  const ageMs = ageBeginsMs(task) + retry.maxAgeMs
  return Math.min(startMs, ageMs >= asOfMs ? ageMs : asOfMs + retry.maxAgeMs)
}
