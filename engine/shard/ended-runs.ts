// Counts each schedule's runs that ended since its last retention check, as a hint to check again.

import { type MachineEvent, taskStates } from '#machine'

/** Schedules tracked at most; an evicted one returns with its next run. */
const schedulesMax = 10_000

export class EndedRuns {
  private readonly counts = new Map<string, number>()

  note(events: readonly MachineEvent[]): void {
    for (const { key, state } of events) {
      if (state === undefined || !taskStates[state].isTerminal) continue
      const schedule = scheduleKeyOf(key)
      if (schedule !== undefined) this.add(schedule, 1)
    }
  }

  add(scheduleKey: string, count: number): void {
    if (count <= 0) return
    if (this.counts.size >= schedulesMax && !this.counts.has(scheduleKey)) this.counts.clear()
    this.counts.set(scheduleKey, (this.counts.get(scheduleKey) ?? 0) + count)
  }

  entries(): readonly (readonly [scheduleKey: string, count: number])[] {
    return [...this.counts]
  }

  forget(scheduleKey: string): void {
    this.counts.delete(scheduleKey)
  }
}

/** An occurrence's key is `namespace/schedule@time`. Its callbacks and children begin alike. */
export function scheduleKeyOf(taskKey: string): string | undefined {
  const at = taskKey.indexOf('@')
  if (at === -1 || taskKey.startsWith('c-', at + 1)) return undefined
  return taskKey.includes('callback-', at) ? undefined : taskKey.slice(0, at)
}
