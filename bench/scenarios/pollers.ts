// Measures what idle workers cost the nodes, and how soon one of them starts a new task. The
// workers make the same REST calls as the Python client.

import { randomUUID } from 'node:crypto'
import { Agent } from 'undici'
import { latencyFigures } from '../distribution.ts'
import { IdBitmap } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { totalMs } from '../process-usage.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'
import { warmUp } from '../warm-up.ts'

const fullTimes = { pollMs: 1_500, idleMs: 9_000, gapMs: 200 }
const smokeTimes = { pollMs: 200, idleMs: 100, gapMs: 0 }
const startTimeoutMs = 60_000

interface Reply {
  readonly assignments?: { task: { taskId: string }; attempt: { leaseToken: string } }[]
}

export const pollers: readonly Scenario[] = [200, 1_000].map((workerCount) => ({
  name: `pollers-${workerCount}`,
  summary: `${workerCount} idle workers that poll, and then five tasks a second`,
  isLong: true,
  run: (lab, options) => run(lab, options, options.smoke ? workerCount / 100 : workerCount),
}))

async function run(
  lab: Lab,
  options: ScenarioOptions,
  workerCount: number,
): Promise<ScenarioResult> {
  const { pollMs, idleMs, gapMs } = options.smoke ? smokeTimes : fullTimes
  const [count, queue] = [options.tasks ?? 50, `poll-${workerCount}-${options.run}`]
  await lab.client.call('CreateQueue', { queue: { queueId: queue } })
  const seen = new IdBitmap(`${queue}-`, count)
  const enqueuedMs = new Map<string, number>()
  const delaysMs: number[] = []
  // `fetch` would take as much of the shared cores as the three nodes do.
  const agent = new Agent()
  const state = { isOver: false, failedCount: 0 }

  /** An overloaded node fails calls, which are then repeated with the same request id. */
  const post = async (worker: number, path: string, fields: object): Promise<Reply> => {
    const { nodes } = lab.cluster
    const request = {
      origin: `http://${nodes[worker % nodes.length]?.admin}`,
      path: `/v1/namespaces/default/${path}`,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...fields, requestId: randomUUID() }),
    }
    do {
      const response = await agent.request({ method: 'POST', ...request }).catch(() => undefined)
      if (response?.statusCode === 200) return (await response.body.json()) as Reply
      await response?.body.dump()
      state.failedCount += 1
      await pause(500)
    } while (!state.isOver)
    return {}
  }
  const polling = Array.from({ length: workerCount }, async (_, at) => {
    const poll = { workerId: `w${at}`, queues: [queue], maxTasks: 4, wait: `${pollMs / 1_000}s` }
    await pause((pollMs * at) / workerCount)
    while (!state.isOver) {
      const { assignments = [] } = await post(at, 'tasks:lease', { ...poll, reportsTimeouts: true })
      const reports = assignments.map(({ task: { taskId }, attempt: { leaseToken } }) => {
        const sinceMs = enqueuedMs.get(taskId)
        if (sinceMs !== undefined) {
          seen.mark(taskId)
          delaysMs.push(performance.now() - sinceMs)
        }
        return post(at, `tasks/${taskId}:complete`, { report: { leaseToken } })
      })
      await Promise.all(reports)
    }
  })
  try {
    await warmUp(options, async () => {
      await lab.client.createTask({ queue, worker: {} })
      await pause(gapMs / 10)
    })
    await lab.quiet()
    await options.barrier.wait()
    const meter = await lab.startMeter()
    await pause(idleMs)
    const costs = await meter.lap()
    meter.stop()
    const creations = Array.from({ length: count }, async (_, at) => {
      await pause(at * gapMs)
      const taskId = `${queue}-${at}`
      enqueuedMs.set(taskId, performance.now())
      await lab.client.createTask({ taskId, queue, worker: {} })
    })
    await Promise.all(creations)
    const untilMs = performance.now() + startTimeoutMs
    while (seen.exactness().lost > 0 && performance.now() < untilMs) await pause(100)
    const cores = (totalMs(costs.nodes) * 1_000) / (costs.untilUs - costs.fromUs)
    const figures = [
      { name: 'CPU of the idle nodes', value: cores, unit: 'cores' },
      ...latencyFigures('enqueue to start', delaysMs),
      { name: 'failed calls', value: state.failedCount, unit: '' },
    ]
    const exactness = seen.exactness()
    return {
      figures,
      tasks: 0,
      costs,
      costsAtRest: costs,
      exactness,
      faults: describeFaults(exactness),
    }
  } finally {
    state.isOver = true
    await Promise.all(polling)
    await agent.close()
  }
}
