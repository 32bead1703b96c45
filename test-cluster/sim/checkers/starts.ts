// Checks that no attempt is granted while its queue or concurrency key is paused (a hold), or after
// a bulk cancellation has finished.

import type { History, TaskStory } from '../history.ts'
import type { Arrival } from '../receivers.ts'
import type { Violated } from './raft-log.ts'

export interface Span {
  readonly fromMs: number
  readonly untilMs: number
}

export interface StartsOptions {
  readonly history: History
  /** Returns the range of true times in which the attempt with this token was granted. */
  readonly granted: (key: string, token: number) => Span
  /** The longest time that a node may take to learn of a pause from the metadata group. */
  readonly holdLagMs: () => number
}

export class StartChecker {
  private readonly options: StartsOptions
  private readonly violated: Violated

  constructor(options: StartsOptions, violated: Violated) {
    this.options = options
    this.violated = violated
  }

  arrived(story: TaskStory, arrival: Arrival): void {
    const granted = this.options.granted(arrival.key, arrival.token)
    const { queue, concurrencyKey } = story
    this.checkHold('queue', queue, { arrival, granted })
    if (concurrencyKey !== '') {
      this.checkHold('key', `${queue}/${concurrencyKey}`, { arrival, granted })
    }
    for (const { type, isBulk, outcome, answeredMs } of story.writes) {
      if (type !== 'cancel' || isBulk !== true || outcome !== 'done') continue
      // A dead letter that was redriven after the operation may run again.
      const isRedriven = story.writes.some(
        (write) => write.type === 'redrive' && write.invokedMs >= answeredMs,
      )
      if (isRedriven) continue
      this.options.history.saw('bulk cancel against grants')
      if (granted.fromMs <= answeredMs) continue
      this.violated(
        `${arrival.key}: attempt ${arrival.attempt} was granted after an operation had ended ` +
          'that was to cancel it',
      )
    }
  }

  private checkHold(
    kind: 'queue' | 'key',
    name: string,
    start: { readonly arrival: Arrival; readonly granted: Span },
  ): void {
    const { queues, keys } = this.options.history
    const story = (kind === 'queue' ? queues : keys).get(name)
    const { arrival, granted } = start
    for (const { fromMs, untilMs } of story?.spans ?? []) {
      this.options.history.saw(`hold of a ${kind}`)
      if (granted.fromMs <= fromMs + this.options.holdLagMs() || granted.untilMs >= untilMs)
        continue
      const when = granted.fromMs.toFixed(1)
      this.violated(
        `${arrival.key}: attempt ${arrival.attempt} was granted at ${when}, and ${kind} ` +
          `${name} had been paused at ${fromMs.toFixed(1)}`,
      )
    }
  }
}
