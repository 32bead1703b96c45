// Measures task creation by many concurrent callers with one call per task, as in most
// applications.

import { latencyFigures } from '../distribution.ts'
import {
  type ComparedScenario,
  describeFaults,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import type { Subject } from '../subject.ts'
import { warmUp } from '../warm-up.ts'

const tasksDefault = 60_000
const tasksUnbatchedDefault = 20_000
const warmUpTasks = 5_000
const callers = 64
const hourMs = 3_600_000
const errorsKept = 5

export const single: ComparedScenario = {
  name: 'single',
  summary: `createTask, one task per call, ${callers} callers`,
  columns: ['acknowledged', 'ack p50', 'ack p99'],
  run,
}

async function run(subject: Subject, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? (options.batch ? tasksDefault : tasksUnbatchedDefault)
  const ackMs: number[] = []
  const errors: string[] = []
  const fromMs = Date.now() + hourMs
  const create = async (prefix: string, total: number): Promise<void> => {
    let next = 0
    const caller = async (): Promise<void> => {
      while (next < total) {
        const position = next++
        const at = fromMs + ((position * 7_919) % hourMs)
        const sentMs = performance.now()
        try {
          await subject.add({ taskId: `${prefix}${position}`, at })
          ackMs.push(performance.now() - sentMs)
        } catch (error) {
          if (errors.length < errorsKept) errors.push(String(error))
        }
      }
    }
    await Promise.all(Array.from({ length: callers }, caller))
  }
  await warmUp(options, (turn) => create(`warm-${options.run}-${turn}-`, warmUpTasks))
  await subject.quiet()
  ackMs.length = 0

  const prefix = `single-${options.run}-`
  await options.barrier.wait()
  const meter = await subject.startMeter()
  const startedMs = performance.now()
  await create(prefix, count)
  const elapsedMs = performance.now() - startedMs
  const costs = await meter.lap()
  await subject.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  await options.barrier.wait()
  const exactness = await subject.storedExactness(prefix, count)
  return {
    figures: [
      { name: 'acknowledged', value: (ackMs.length * 1_000) / elapsedMs, unit: 'tasks/s' },
      ...latencyFigures('ack', ackMs),
    ],
    tasks: count,
    costs,
    costsAtRest,
    exactness,
    faults: [...describeFaults(exactness), ...errors],
  }
}
