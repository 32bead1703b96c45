// A queue of calls that wait at a shard's leader until it plans its next log entry. A call leaves
// the queue exactly once: it is included in an entry, it times out, or the leadership ends.

import { nodeOf } from '#base/brand'
import type { Timer } from '#base/clock'
import { notLeaderError, SchedulerError } from '#engine/kernel/errors'
import type { RaftGroupHandle } from '#raft/host'
import type { LeaderContext, WorkPlan } from './work-plan.ts'

export interface PendingCall<Request, Answer> {
  readonly request: Request
  readonly resolve: (answer: Answer) => void
  readonly reject: (error: SchedulerError) => void
}

export class CallQueue<Call extends { readonly reject: (error: SchedulerError) => void }> {
  private readonly options: Pick<LeaderContext, 'handle' | 'clock' | 'requestPass'>
  private readonly waiting: { readonly call: Call; readonly timer: Timer }[] = []

  constructor(options: CallQueue<Call>['options']) {
    this.options = options
  }

  get size(): number {
    return this.waiting.length
  }

  add(call: Call, timeoutMs: number): void {
    const { handle, clock, requestPass } = this.options
    if (!handle.isLeader) return call.reject(buildRedirectError(handle))
    const expire = (): void => {
      this.drop((other) => other === call, `shard ${handle.id} did not process the call in time`)
    }
    this.waiting.push({ call, timer: clock.after(Math.max(0, timeoutMs), expire) })
    // A call may have used up its time while its records were read.
    if (timeoutMs < 0) expire()
    else requestPass()
  }

  /** Removes a call, by default the oldest. The caller must answer it. */
  take(position = 0): Call | undefined {
    if (position < 0 || position >= this.size) return undefined
    const [taken] = this.waiting.splice(position, 1)
    taken?.timer.cancel()
    return taken?.call
  }

  list(): Call[] {
    return this.waiting.map(({ call }) => call)
  }

  takeAll(): Call[] {
    for (const { timer } of this.waiting) timer.cancel()
    return this.waiting.splice(0).map(({ call }) => call)
  }

  /** Plans the oldest calls until `bytesMax` is reached; the rest wait for the next entry. */
  plan(bytesMax: number, planCall: (call: Call, bytesLeft: number) => WorkPlan): WorkPlan[] {
    const plans: WorkPlan[] = []
    for (let bytesLeft = bytesMax; bytesLeft > 0;) {
      const call = this.take()
      if (call === undefined) break
      const plan = planCall(call, bytesLeft)
      bytesLeft -= plan.bytes
      plans.push(plan)
    }
    if (this.size > 0) this.options.requestPass()
    return plans
  }

  /** Rejects the first matching call, if there is one. */
  drop(matches: (call: Call) => boolean, why: string): void {
    const dropped = this.take(this.waiting.findIndex(({ call }) => matches(call)))
    dropped?.reject(new SchedulerError('PROPOSAL_DROPPED', `${why}; nothing happened`))
  }

  /** Rejects all waiting calls with a redirect to the new leader. Called when leadership ends. */
  follow(): void {
    for (const { reject } of this.takeAll()) reject(buildRedirectError(this.options.handle))
  }
}

export function buildRedirectError(handle: RaftGroupHandle): SchedulerError {
  return notLeaderError(handle.id, handle.isLeader ? 0 : nodeOf(handle.leader))
}
