// Whether a group that can have a leader has one: not only in the end, when all is healed.
// Owns: for how long which voters could have elected one, and since when there was none.  Does not:
// know which nodes are healthy (quorums.ts).

import type { Violated } from './raft-log.ts'

export interface RaftGroupLook {
  /** A healthy node leads it. */
  readonly isLed: boolean
  /** Names of sets of voters that are well, reach each other, and are a majority. */
  readonly quorums: readonly string[]
}

interface Watched {
  ledMs: number
  /** Since when each quorum of now has been one. */
  sinceMs: Map<string, number>
}

export class LeaderChecker {
  /** Times that a group was without a leader, and had one again in time. */
  gapCount = 0
  private readonly groups = new Map<number, Watched>()
  private readonly waitMsMax: number
  private readonly violated: Violated

  constructor(waitMsMax: number, violated: Violated) {
    this.waitMsMax = waitMsMax
    this.violated = violated
  }

  look(group: number, nowMs: number, { isLed, quorums }: RaftGroupLook): void {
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
