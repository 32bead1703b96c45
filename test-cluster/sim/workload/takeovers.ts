// A simulation workload in which receivers take attempts over: they answer 202 and report the
// outcome soon, near the deadline, or never. It checks that exactly the valid reports count.

import { SchedulerError } from '#engine/kernel/errors'
import { type Arrival, reportWithinMs } from '../receivers.ts'
import {
  type ExtraTask,
  ExtraTasks,
  type ExtraWorkload,
  type WorkloadContext,
} from './extra-workload.ts'

const tasksMax = 40
/** A report that is sent this long before the deadline must be accepted. */
const marginMs = 1_000

export class Takeovers implements ExtraWorkload {
  private readonly sim: WorkloadContext
  readonly tasks: ExtraTasks
  /** For each task's body, the token under which a report was accepted. */
  private readonly taken = new Map<string, number>()

  constructor(sim: WorkloadContext) {
    this.sim = sim
    this.tasks = new ExtraTasks(sim)
  }

  async run(isOver: () => boolean): Promise<void> {
    const { api } = this.sim
    for (let number = 1; number <= tasksMax && !isOver(); number += 1) {
      const dueMs = Math.ceil(api.nowMs) + api.prng.pick([0, 0, 500])
      await this.tasks.make(`later ${number}`, dueMs, {})
      await api.sim.pause(api.prng.range(50, 500))
    }
  }

  arrived(arrival: Arrival): void {
    const { violated, isCalm } = this.sim
    const task = this.tasks.arrived(arrival)
    if (task === undefined) return
    const before = task.arrivals.at(-2)
    const sinceMs = arrival.sentMs - (before?.arrivedMs ?? -Infinity)
    if (isCalm && before?.manner === 'takesOver' && sinceMs < reportWithinMs) {
      violated(`${task.body} was sent again ${sinceMs} ms after its receiver had taken it over`)
    }
    if (arrival.manner === 'takesOver') void this.report(task, arrival)
  }

  private async report(task: ExtraTask, { token, reportToken, arrivedMs }: Arrival): Promise<void> {
    const { api, isCalm, violated } = this.sim
    const { history } = api.sim
    const afterMs = api.prng.pick([0, 5, 300, 1_500, reportWithinMs - 2 * marginMs, Infinity])
    // Without a report, the attempt ends at its deadline and is retried.
    if (afterMs === Infinity) return
    await api.sim.pause(afterMs)
    const request = {
      report: { reportToken },
      completed: { data: Buffer.from(`reported under ${token}`) },
    }
    while (api.nowMs < arrivedMs + 4 * reportWithinMs) {
      const sentMs = api.nowMs
      try {
        await api.call('WorkerService/CompleteTask', request)
        history.saw('reported later')
        const other = this.taken.get(task.body)
        if (other !== undefined && other !== token) {
          violated(`${task.body}: reports under tokens ${other} and ${token} both count`)
        }
        this.taken.set(task.body, token)
        return
      } catch (error) {
        const isRefused = error instanceof SchedulerError && error.tryAgain === 'no'
        if (isRefused && isCalm && sentMs < arrivedMs + reportWithinMs - marginMs) {
          violated(`${task.body}: a report in time was refused: ${error.message}`)
        }
        if (isRefused) return
        await api.sim.pause(api.prng.range(20, 400))
      }
    }
  }

  /** Checks that each accepted report completed its task and is stored as the result. */
  judge(): void {
    const { recordOf, violated } = this.sim
    for (const { body, key } of this.tasks.listAcknowledged()) {
      const token = this.taken.get(body)
      if (token === undefined) continue
      const record = recordOf(key)
      const success = record?.attempts.find(({ outcome }) => outcome === 'SUCCEEDED')
      const said = Buffer.from(success?.response ?? '').toString()
      if (record?.state === 'COMPLETED' && said === `reported under ${token}`) continue
      violated(`${body} was reported done under ${token}, and is ${record?.state} with "${said}"`)
    }
  }
}
