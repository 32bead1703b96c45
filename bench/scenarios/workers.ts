// Measures the engine's throughput without HTTP. All tasks are due at once, and go to gRPC workers
// whose handlers do nothing.

import { Worker } from '#sdk'
import { IdBitmap } from '../id-bitmap.ts'
import type { Lab } from '../lab.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 50_000
const warmUpTasks = 5_000
const concurrency = 1_000
const drainTimeoutMs = 180_000

export const workers: Scenario = {
  name: 'workers',
  summary: `tasks that are due, to one worker a node, ${concurrency} at a time, that does nothing`,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  await warmUp(
    options,
    async (turn) => void (await drain(lab, `warm-${options.run}-${turn}-`, warmUpTasks)),
  )

  const prefix = `work-${options.run}-`
  const { seen, elapsedMs, costs, costsAtRest, errors } = await drain(lab, prefix, count)
  const exactness = seen.exactness()
  return {
    figures: [{ name: 'run', value: (count * 1_000) / elapsedMs, unit: 'tasks/s' }],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...describeFaults(exactness), ...errors],
  }
}

/**
 * Creates the tasks, and then measures the time from starting the workers until the last task has
 * run.
 */
async function drain(lab: Lab, prefix: string, count: number) {
  const dueMs = Date.now()
  const { errors } = await register({
    prefix,
    count,
    dueMs: () => dueMs,
    // The tasks wait, because no worker is connected yet.
    addMany: (tasks) => lab.addMany(tasks, () => ({ worker: {} })),
  })
  const seen = new IdBitmap(prefix, count)
  let left = count
  let finish: () => void = () => {}
  const finished = new Promise<void>((resolve) => {
    finish = resolve
  })
  const meter = await lab.startMeter()
  const startedMs = performance.now()
  const running = lab.cluster.endpoints.map(
    (endpoint) =>
      new Worker({
        endpoints: [endpoint],
        concurrency,
        handlers: {
          '*': ({ taskId }) => {
            seen.mark(taskId)
            left -= 1
            if (left === 0) finish()
          },
        },
      }),
  )
  await Promise.all(running.map((worker) => worker.start()))
  const tooLate = setTimeout(finish, drainTimeoutMs)
  await finished
  clearTimeout(tooLate)
  const elapsedMs = performance.now() - startedMs
  const costs = await meter.lap()
  await Promise.all(running.map((worker) => worker.stop()))
  await lab.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  return { seen, elapsedMs, costs, costsAtRest, errors }
}
