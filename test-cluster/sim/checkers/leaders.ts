// Checks liveness throughout a simulation: a Raft group with a healthy, connected majority must
// elect a leader within a time limit. quorums.ts finds those majorities.

import type { Violated } from './raft-log.ts'

export interface RaftGroupObservation {
  /** True if a healthy node is the leader. */
  readonly isLed: boolean
  /** The names of the majorities whose voters are healthy and can reach each other. */
  readonly quorums: readonly string[]
}

interface Watched {
  ledMs: number
  /** The time since which each current quorum has existed. */
  sinceMs: Map<string, number>
}

export class LeaderChecker {
  /** How often a Raft group lost its leader and elected a new one in time. */
  gapCount = 0
  private readonly groups = new Map<number, Watched>()
  private readonly waitMsMax: number
  private readonly violated: Violated

  constructor(waitMsMax: number, violated: Violated) {
    this.waitMsMax = waitMsMax
    this.violated = violated
  }

  look(group: number, nowMs: number, { isLed, quorums }: RaftGroupObservation): void {
    const watched = this.groups.get(group) ?? { ledMs: nowMs, sinceMs: new Map() }
    this.groups.set(group, watched)
    watched.sinceMs = new Map(quorums.map((name) => [name, watched.sinceMs.get(name) ?? nowMs]))
    if (isLed) {
      if (nowMs - watched.ledMs > this.waitMsMax / 10) this.gapCount += 1
      watched.ledMs = nowMs
      return
    }
    for (const [name, sinceMs] of watched.sinceMs) {
      const missingMs = nowMs - Math.max(sinceMs, watched.ledMs)
      if (missingMs <= this.waitMsMax) continue
      this.violated(`group ${group} has no leader for ${missingMs} ms, though ${name} are well`)
      watched.ledMs = nowMs
      return
    }
  }
}
