// Computes the lanes of a forecast. A lane is the forecast for a single queue, which lets a chart
// show that queue's load against its own limit.

import type { Clock } from '#base/clock'
import { compareText } from '#base/order'
import type { Output } from '#engine/kernel/wire-types'
import type { ShardForecast } from '#engine/leader/forecast/shard-forecast'
import type { Capacities } from './capacity.ts'
import type { ForecastRequest } from './forecast-input.ts'
import { limitsToWire, stepsToWire } from './forecast-output.ts'
import { Prediction } from './prediction.ts'

export async function computeLanes(
  whole: { readonly parts: readonly ShardForecast[]; readonly prediction: Prediction },
  request: ForecastRequest,
  context: { readonly capacities: Capacities; readonly clock: Clock },
): Promise<{ readonly lanes: readonly Output<'ForecastLane'>[]; readonly queueCount: number }> {
  const queues = rankQueues(whole.parts, whole.prediction)
  const lanes: Output<'ForecastLane'>[] = []
  for (const name of queues.slice(0, request.lanesMax)) {
    const own = whole.parts.map((part) => ({
      ...part,
      taskSlots: part.taskSlots.filter(({ queue }) => queue === name),
      runSlots: part.runSlots.filter(({ queue }) => queue === name),
    }))
    const steps = stepsToWire(await Prediction.compute(own, request, context), request.stepMs)
    const { taskCounts, runCounts, waitingCounts, delaySeconds } = steps
    const [limit = null] = limitsToWire([context.capacities.forQueue(name)])
    lanes.push({ limit, taskCounts, runCounts, waitingCounts, delaySeconds })
  }
  return { lanes, queueCount: queues.length }
}

/** Lists the queues that will be late, longest delay first, and then the rest, busiest first. */
function rankQueues(parts: readonly ShardForecast[], { latePeriods }: Prediction): string[] {
  const due = new Map<string, number>()
  for (const { queue, counts } of parts.flatMap((part) => [...part.taskSlots, ...part.runSlots])) {
    const count = counts.reduce((sum, one) => sum + one, 0)
    if (count > 0) due.set(queue, (due.get(queue) ?? 0) + count)
  }
  const late = latePeriods.map(({ capacity }) => capacity.scope).filter((scope) => due.has(scope))
  const busiest = [...due].sort(([a, ofA], [b, ofB]) => ofB - ofA || compareText(a, b))
  return [...new Set([...late, ...busiest.map(([queue]) => queue)])]
}
