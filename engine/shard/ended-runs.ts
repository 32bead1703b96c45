// Counts each schedule's runs that ended since its last retention check, as a hint to check again.

import { type MachineEvent, taskStates } from '#machine'

/**
 * Schedules tracked at most; an evicted one returns with its next run. A leader must hold all that
 * run at one time, or the same ones would be evicted every time. Nobody asks a follower.
 */
export const endedRunsMax = { leader: 2_000_000, follower: 10_000 } as const

export class EndedRuns {
  private readonly counts = new Map<string, number>()
  /** Counts that were too low for a check, and have not grown since. */
  private readonly resting = new Map<string, number>()

  note(events: readonly MachineEvent[], role: keyof typeof endedRunsMax): void {
    if (this.counts.size + this.resting.size > endedRunsMax[role]) {
      this.counts.clear()
      this.resting.clear()
    }
    for (const { type, key, state } of events) {
      // The update may have lowered its limit, so the schedule is checked however few have ended.
      if (type === 'SCHEDULE_UPDATED') this.add(key, Infinity)
      if (state === undefined || !taskStates[state].isTerminal) continue
      const schedule = scheduleKeyOf(key)
      if (schedule !== undefined) this.add(schedule, 1)
    }
  }

  add(scheduleKey: string, count: number): void {
    if (count <= 0) return
    const before = this.counts.get(scheduleKey) ?? this.resting.get(scheduleKey) ?? 0
    this.resting.delete(scheduleKey)
    this.counts.set(scheduleKey, before + count)
  }

  /** The schedules that have waited longest for a check. */
  oldest(limit: number): string[] {
    const found: string[] = []
    for (const key of this.counts.keys()) if (found.push(key) >= limit) break
    return found
  }

  /** Whether `count` runs have ended. If not, the schedule is not listed until another one has. */
  hasReached(scheduleKey: string, count: number): boolean {
    const ended = this.counts.get(scheduleKey) ?? 0
    if (ended >= count) return true
    if (this.counts.delete(scheduleKey)) this.resting.set(scheduleKey, ended)
    return false
  }

  forget(scheduleKey: string): void {
    this.counts.delete(scheduleKey)
    this.resting.delete(scheduleKey)
  }
}

/** An occurrence's key is `namespace/schedule@time`. Its callbacks and children begin alike. */
export function scheduleKeyOf(taskKey: string): string | undefined {
  const at = taskKey.indexOf('@')
  if (at === -1 || taskKey.startsWith('c-', at + 1)) return undefined
  return taskKey.includes('callback-', at) ? undefined : taskKey.slice(0, at)
}
