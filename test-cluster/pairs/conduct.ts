// What the application does with an attempt, alike behind a webhook and in a worker.

import type { Answer, Callback, Delivery, Ending } from './history.ts'
import { type Case, timetable } from './options.ts'

export interface Work {
  readonly answer: Answer
  readonly seconds: number
  /** Records how it ended. False: it had ended before. */
  readonly end: (ending: Ending) => boolean
}

const quick = 0.8

export class Application {
  readonly deliveries: Delivery[] = []
  /** By their own ids: one that is delivered again counts once. */
  readonly callbacks = new Map<string, Callback>()
  /** Being deployed. */
  isAway = false
  /** What a deploy does to each attempt under way. */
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
    return { answer: this.answerTo(before.length), seconds: this.secondsOf(before.length), end }
  }

  calledBack(taskId: string, callback: Omit<Callback, 'at'>): void {
    this.callbacks.set(taskId, { ...callback, at: this.now() })
  }

  leave(): void {
    this.isAway = true
    for (const interrupt of this.interrupts) interrupt()
    this.interrupts.clear()
  }

  private answerTo(triesBefore: number): Answer {
    const { conduct } = this.c
    const isBroken = this.now() < timetable.recovered
    if (conduct === 'fails twice' && triesBefore < 2) return 'error'
    if (conduct === 'keeps failing' && isBroken) return 'error'
    if (conduct === 'refuses' && isBroken) return 'refusal'
    if (conduct === 'asks to wait' && triesBefore === 0) return 'wait'
    return conduct === 'snoozes' && triesBefore === 0 ? 'snooze' : 'success'
  }

  private secondsOf(triesBefore: number): number {
    const { conduct } = this.c
    if (this.now() >= timetable.resumed) return quick
    if (conduct === 'hangs once' && triesBefore === 0) return 3_600
    // Longer than a schedule's period.
    return conduct === 'is slow' ? 14 : quick
  }
}
