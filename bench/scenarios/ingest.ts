// Measures how fast tasks can be created in batches, which corresponds to BullMQ's addBulk.

import { latencyFigures } from '../distribution.ts'
import { register } from '../registration.ts'
import {
  type ComparedScenario,
  describeFaults,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import type { DueTask, Subject } from '../subject.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 200_000
const warmUpTasks = 20_000
const hourMs = 3_600_000

export const ingest: ComparedScenario = {
  name: 'ingest',
  summary: 'tasks due in 1 to 2 h, 100 B, batches of 100 through the SDK, 16 in flight',
  columns: ['acknowledged', 'ack of a batch p99'],
  run,
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const fromMs = Date.now() + hourMs
  // A step that shares no factor with the hour spreads the tasks over all of it.
  const dueMs = (position: number): number => fromMs + ((position * 7_919) % hourMs)
  const addMany = (tasks: readonly DueTask[]) => subject.addMany(tasks)
  const common = { addMany, dueMs }
  await warmUp(options, async (turn) => {
    await register({ ...common, prefix: `warm-${options.run}-${turn}-`, count: warmUpTasks })
  })
  await subject.quiet()

  const prefix = `ingest-${options.run}-`
  await options.barrier.wait()
  const meter = await subject.startMeter()
  const done = await register({ ...common, prefix, count })
  const costs = await meter.lap()
  await subject.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const exactness = await subject.storedExactness(prefix, count)
  const rate = (done.acknowledged * 1_000) / done.elapsedMs
  return {
    figures: [
      { name: 'acknowledged', value: rate, unit: 'tasks/s', bar: { atLeast: 30_000 } },
      ...latencyFigures('ack of a batch', done.ackMs),
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...describeFaults(exactness), ...done.errors],
  }
}
