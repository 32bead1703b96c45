// A simulation workload for ordering keys. It creates the tasks of each key (a line) one after
// another, each due no earlier than the previous one, and checks that they run in that order.

import type { Arrival } from '../receivers.ts'
import {
  type ExtraTask,
  ExtraTasks,
  type ExtraWorkload,
  type WorkloadContext,
} from './extra-workload.ts'

const keys = ['one', 'two'] as const
const perKeyMax = 25

export class Lines implements ExtraWorkload {
  private readonly sim: WorkloadContext
  readonly tasks: ExtraTasks
  /** The acknowledged tasks of each key. A task with an unknown outcome may run at any position. */
  private readonly lines = new Map<string, ExtraTask[]>()

  constructor(sim: WorkloadContext) {
    this.sim = sim
    this.tasks = new ExtraTasks(sim)
  }

  async run(isOver: () => boolean): Promise<void> {
    await Promise.all(keys.map((key) => this.fill(key, isOver)))
  }

  private async fill(orderingKey: string, isOver: () => boolean): Promise<void> {
    const { api } = this.sim
    const line: ExtraTask[] = []
    this.lines.set(orderingKey, line)
    let dueMs = 0
    for (let number = 1; number <= perKeyMax && !isOver(); number += 1) {
      dueMs = Math.max(dueMs, Math.ceil(api.nowMs) + api.prng.pick([0, 0, 200, 1_500]))
      const task = await this.tasks.make(`line ${orderingKey} ${number}`, dueMs, { orderingKey })
      if (task !== undefined) line.push(task)
      await api.sim.pause(api.prng.range(5, 300))
    }
  }

  arrived(arrival: Arrival): void {
    this.tasks.arrived(arrival)
  }

  /** Checks that a task's last grant precedes the next task's first. Tokens give that order. */
  judge(): void {
    const { violated, api } = this.sim
    for (const [key, line] of this.lines) {
      let before: { readonly task: ExtraTask; readonly token: number } | undefined
      for (const task of line) {
        const tokens = task.arrivals.map(({ token }) => token)
        if (tokens.length === 0) continue
        const first = Math.min(...tokens)
        if (before !== undefined) api.sim.history.saw('in order')
        if (before !== undefined && first <= before.token) {
          const late = `${before.task.body} under token ${before.token}`
          violated(`${key}: ${task.body} began under token ${first}, and ${late}`)
        }
        before = { task, token: Math.max(...tokens) }
      }
    }
  }
}
