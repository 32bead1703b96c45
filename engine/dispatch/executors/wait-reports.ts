// Queues other nodes' attempt results that start a wait, such as a retry's backoff, for the leader
// scheduler's next log entry instead of proposing them directly. A node has one report in flight
// per shard, so the number of nodes bounds the queue.
//   LEADER-10. The wait after an attempt counts from the time of its report. The shard's replicated
//       clock stops while nothing is due, so a direct proposal would count from a stale time. A
//       scheduler entry advances the clock first (LEADER-4, LEADER-5).

import type { Clock } from '#base/clock'
import type { SchedulerError } from '#engine/kernel/errors'
import { CallQueue } from '../pass/call-queue.ts'
import { resultBytesPerEntryMax } from './executor-session.ts'
import { mergePlans, type LeaderContext, type WorkPlan } from '../pass/work-plan.ts'

export class WaitReports {
  private readonly clock: Clock
  private readonly calls: CallQueue<WorkPlan & { reject: (error: SchedulerError) => void }>

  constructor(options: Pick<LeaderContext, 'handle' | 'clock' | 'requestPass'>) {
    this.clock = options.clock
    this.calls = new CallQueue(options)
  }

  propose(
    commands: WorkPlan['commands'],
    { bytes, deadlineMs }: Record<'bytes' | 'deadlineMs', number>,
    settle: WorkPlan['settle'],
  ): void {
    const timeoutMs = Math.max(0, deadlineMs - this.clock.monotonicMs())
    this.calls.add({ commands, bytes, settle, reject: (error) => settle(error, []) }, timeoutMs)
  }

  plan(): WorkPlan | undefined {
    if (this.calls.size === 0) return undefined
    return mergePlans(this.calls.plan(resultBytesPerEntryMax, (report) => report))
  }

  follow(): void {
    this.calls.follow()
  }
}
