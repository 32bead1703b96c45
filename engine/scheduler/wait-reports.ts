// What other nodes tell of attempts after which something waits, on its way into the shard's log.
// Owns: these reports until they are in an entry of duties.  Does not: propose (leader-scheduler.ts
// does).
//   LEADER-10. How long a task waits after an attempt counts from when that was told. The shard's
//       clock
//        stands still while nothing is due; in an entry of duties it moves first (LEADER-4,
//        LEADER-5).
// A node has one report of a shard on its way, so no more wait here than there are nodes.

import type { Clock, Timer } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { CommandFields } from '#engine/shard/codec/command-codec'
import type { Proposer } from '#engine/shard/proposer'
import type { GroupHandle } from '#raft/host'
import { resultBytesPerEntryMax } from './executor-session.ts'
import { notLeading } from './not-leading.ts'
import { joined, type WorkPlan } from './work-plan.ts'

interface Waiting {
  readonly plan: WorkPlan
  readonly timer: Timer
}

export class WaitReports {
  private readonly o: {
    readonly handle: GroupHandle
    readonly clock: Clock
    readonly pump: () => void
  }
  private readonly waiting: Waiting[] = []

  constructor(options: WaitReports['o']) {
    this.o = options
  }

  /** As Proposer.propose. */
  readonly propose: Proposer['propose'] = (
    commands: readonly CommandFields[],
    { bytes, deadlineMs },
    settle,
  ) => {
    const { handle, clock, pump } = this.o
    if (!handle.isLeader) {
      settle(notLeading(handle), [])
      return
    }
    const waiting: Waiting = {
      plan: { commands, bytes, settle },
      timer: clock.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => {
        this.waiting.splice(this.waiting.indexOf(waiting), 1)
        const late = `shard ${handle.id} did not come to it in time; nothing happened`
        settle(new SchedulerError('PROPOSAL_DROPPED', late), [])
      }),
    }
    this.waiting.push(waiting)
    pump()
  }

  /** For the next entry of duties. */
  plan(): WorkPlan | undefined {
    const plans: WorkPlan[] = []
    let bytes = 0
    while (bytes < resultBytesPerEntryMax) {
      const next = this.waiting.shift()
      if (next === undefined) break
      next.timer.cancel()
      bytes += next.plan.bytes
      plans.push(next.plan)
    }
    if (this.waiting.length > 0) this.o.pump()
    return joined(plans)
  }

  /** Another one leads: it is told instead. */
  follow(): void {
    for (const { plan, timer } of this.waiting.splice(0)) {
      timer.cancel()
      plan.settle(notLeading(this.o.handle), [])
    }
  }
}
