// Counts how many runs of each schedule have ended since its old runs were last checked for
// removal. The counts are hints that show which schedules need another check.

import { type MachineEvent, parseOccurrenceKey, taskStates } from '#machine'

/**
 * The number of schedules that are tracked. An evicted schedule returns with its next run. A leader
 * must have room for all schedules that fire at one time, or the same ones would be evicted every
 * time. A follower needs few, because only the leader's counts are read.
 */
export const endedRunsMax = { leader: 2_000_000, follower: 10_000 } as const

export class EndedRuns {
  private readonly counts = new Map<string, number>()
  /** Counts that were too low for a check, and have not grown since. */
  private readonly belowThreshold = new Map<string, number>()

  note(events: readonly MachineEvent[], role: keyof typeof endedRunsMax): void {
    if (this.counts.size + this.belowThreshold.size > endedRunsMax[role]) {
      this.counts.clear()
      this.belowThreshold.clear()
    }
    events.forEach(({ type, key, state }) => {
      // An update may have lowered the number of runs to keep, so force a check of the schedule.
      if (type === 'SCHEDULE_UPDATED') this.add(key, Infinity)
      if (state === undefined || !taskStates[state].isTerminal) return
      const schedule = parseOccurrenceKey(key)
      if (schedule !== undefined) this.add(schedule, 1)
    })
  }

  add(scheduleKey: string, count: number): void {
    if (count <= 0) return
    const before = this.counts.get(scheduleKey) ?? this.belowThreshold.get(scheduleKey) ?? 0
    this.belowThreshold.delete(scheduleKey)
    this.counts.set(scheduleKey, before + count)
  }

  /** The schedules that have waited longest for a check. */
  oldest(limit: number): string[] {
    const found: string[] = []
    for (const key of this.counts.keys()) if (found.push(key) >= limit) break
    return found
  }

  /**
   * Returns whether `count` runs have ended. If not, `oldest` omits the schedule until another run
   * ends.
   */
  hasReached(scheduleKey: string, count: number): boolean {
    const ended = this.counts.get(scheduleKey) ?? 0
    if (ended >= count) return true
    if (this.counts.delete(scheduleKey)) this.belowThreshold.set(scheduleKey, ended)
    return false
  }

  forget(scheduleKey: string): void {
    this.counts.delete(scheduleKey)
    this.belowThreshold.delete(scheduleKey)
  }
}
