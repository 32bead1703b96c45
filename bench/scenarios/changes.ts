// Measures changes to pending tasks. Half of them are cancelled and a quarter are rescheduled, in
// random order. Afterwards every task is checked, including the untouched ones.

import { createPrng, type Prng } from '#base/prng'
import { latencyFigures } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import type { Lab } from '../lab.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'

const tasksDefault = 50_000
const callers = 256
const hourMs = 3_600_000
const errorsKept = 5

export const changes: Scenario = {
  name: 'changes',
  summary: `half of all pending tasks cancelled, a quarter moved, one a call, ${callers} callers`,
  run,
}

async function run(lab: Lab, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const prefix = `change-${options.run}-`
  const dueMs = Date.now() + 2 * hourMs
  const movedMs = dueMs + hourMs
  const registered = await register({
    addMany: (tasks) => lab.addMany(tasks),
    prefix,
    count,
    dueMs: () => dueMs,
  })
  await lab.quiet()
  const order = shuffled(count, createPrng(count))
  const cancelMs: number[] = []
  const moveMs: number[] = []
  const errors: string[] = [...registered.errors]
  const touched = count * 0.75
  let next = 0
  const caller = async (): Promise<void> => {
    while (next < touched) {
      const position = next++
      const taskId = `${prefix}${order[position]}`
      const isCancelled = position < count / 2
      const sentMs = performance.now()
      try {
        if (isCancelled) await lab.client.cancelTask(taskId)
        else await lab.client.rescheduleTask(taskId, { at: movedMs })
        ;(isCancelled ? cancelMs : moveMs).push(performance.now() - sentMs)
      } catch (error) {
        if (errors.length < errorsKept) errors.push(String(error))
      }
    }
  }
  const meter = await lab.startMeter()
  const startedMs = performance.now()
  await Promise.all(Array.from({ length: callers }, caller))
  const elapsedMs = performance.now() - startedMs
  const costs = await meter.lap()
  await lab.quiet()
  const costsAtRest = await meter.lap()
  meter.stop()
  const wanted = Array.from(order, (n, i): [string, Wanted] => [
    `${prefix}${n}`,
    i < count / 2 ? 'CANCELLED' : i < touched ? movedMs : dueMs,
  ])
  const { exactness, wrong } = await inspect(lab, prefix, new Map(wanted))
  return {
    figures: [
      { name: 'changed', value: (touched * 1_000) / elapsedMs, unit: 'tasks/s' },
      ...latencyFigures('cancel', cancelMs),
      ...latencyFigures('reschedule', moveMs),
    ],
    tasks: touched,
    costs,
    costsAtRest,
    exactness,
    faults: [
      ...describeFaults(exactness),
      ...errors,
      ...(wrong > 0 ? [`${wrong} tasks are not as they were told to be`] : []),
    ],
  }
}

/** A task's expected final state: cancelled, or its due time in milliseconds since 1970. */
type Wanted = number | 'CANCELLED'

async function inspect(lab: Lab, prefix: string, wanted: ReadonlyMap<string, Wanted>) {
  const seen = new IdBitmap(prefix, wanted.size)
  let wrong = 0
  for await (const task of lab.client.tasks({ pageSize: 1_000, deadlineMs: 60_000 })) {
    const at = wanted.get(task.taskId)
    if (at === undefined) continue
    seen.mark(task.taskId)
    const { state, scheduleTime } = task
    if (at !== (state === 'CANCELLED' ? state : scheduleTime?.getTime())) wrong += 1
  }
  return { exactness: seen.exactness(), wrong }
}

function shuffled(count: number, prng: Prng): Uint32Array {
  const order = Uint32Array.from({ length: count }, (_, i) => i)
  for (let i = count - 1; i > 0; i -= 1) {
    const other = prng.range(0, i + 1)
    const value = order[i] ?? 0
    order[i] = order[other] ?? 0
    order[other] = value
  }
  return order
}
