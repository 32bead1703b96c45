// Simulates the user's application in the pairwise tests. It decides how long each attempt takes
// and how it ends, in the same way for webhooks and workers.

import type { Answer, Callback, Delivery, Ending } from './history.ts'
import { type Case, timetable } from './options.ts'

export interface Work {
  readonly answer: Answer
  readonly seconds: number
  /** Records how the attempt ended. Returns false if it had already ended. */
  readonly end: (ending: Ending) => boolean
}

const quick = 0.8

export class Application {
  readonly deliveries: Delivery[] = []
  /** Callbacks are keyed by their own task id, so that a repeated delivery counts once. */
  readonly callbacks = new Map<string, Callback>()
  /** True while the application is down for a deployment. */
  isDeploying = false
  /** A deployment calls these functions to interrupt the running attempts. */
  readonly interrupts = new Set<() => void>()
  private readonly c: Case
  private readonly now: () => number

  constructor(c: Case, now: () => number) {
    this.c = c
    this.now = now
  }

  begin(attempt: Pick<Delivery, 'taskId' | 'token' | 'payload'>): Work {
    const before = this.deliveries.filter(
      ({ taskId, ending }) => taskId === attempt.taskId && ending !== 'unreachable',
    )
    const delivery: Delivery = { ...attempt, from: this.now(), until: Infinity, ending: 'lost' }
    this.deliveries.push(delivery)
    const end = (ending: Ending): boolean => {
      if (delivery.until !== Infinity) return false
      Object.assign(delivery, { until: this.now(), ending })
      return true
    }
    return {
      answer: this.chooseAnswer(before.length),
      seconds: this.chooseDuration(before.length),
      end,
    }
  }

  recordCallback(taskId: string, callback: Omit<Callback, 'at'>): void {
    this.callbacks.set(taskId, { ...callback, at: this.now() })
  }

  beginDeployment(): void {
    this.isDeploying = true
    for (const interrupt of this.interrupts) interrupt()
    this.interrupts.clear()
  }

  private chooseAnswer(triesBefore: number): Answer {
    const { behaviour } = this.c
    const isBroken = this.now() < timetable.recovered
    if (behaviour === 'fails twice' && triesBefore < 2) return 'error'
    if (behaviour === 'keeps failing' && isBroken) return 'error'
    if (behaviour === 'refuses' && isBroken) return 'refusal'
    if (behaviour === 'asks to wait' && triesBefore === 0) return 'wait'
    return behaviour === 'snoozes' && triesBefore === 0 ? 'snooze' : 'success'
  }

  private chooseDuration(triesBefore: number): number {
    const { behaviour } = this.c
    if (this.now() >= timetable.resumed) return quick
    if (behaviour === 'hangs once' && triesBefore === 0) return 3_600
    // A slow attempt takes longer than the schedule's period.
    return behaviour === 'is slow' ? 14 : quick
  }
}
