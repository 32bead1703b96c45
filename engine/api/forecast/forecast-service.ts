// Implements GetForecast. It asks every shard which tasks will fall due, predicts their delays, and
// finds the schedules and queues that cause the peak load. A request may include a "what-if": a
// hypothetical change to schedules, whose effect the forecast then shows.

import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { mergeSources, type RunSource } from '#engine/leader/forecast/run-plan'
import { changedIdsMax } from '#engine/leader/forecast/schedule-groups'
import type { ForecastQuery, ShardForecast } from '#engine/leader/forecast/shard-forecast'
import type { Span } from '#engine/kernel/time-span'
import { slotMs } from '#engine/leader/forecast/slot-counts'
import { joinKey } from '#machine'
import type { CallContext, ServiceContext, ShardContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { notFound, refresh } from '../request/resource-calls.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { runValidation } from '../service/checks.ts'
import { Capacities, type CapacityContext } from './capacity.ts'
import { checkForecast, type ForecastRequest, minuteMs } from './forecast-input.ts'
import { computeLanes } from './forecast-lanes.ts'
import { isLowerBound, buildForecastNotes } from './forecast-notes.ts'
import { limitsToWire, periodsToWire, sourcesToWire, stepsToWire } from './forecast-output.ts'
import { forEachSlot, Prediction, type PredictionQuery } from './prediction.ts'

export const forecastMethods: Methods<'ScheduleService', ServiceContext & CapacityContext> = {
  async GetForecast(context, wire, call) {
    const request = runValidation((v) => checkForecast(v, wire, context.clock.wallMs()))
    await checkNames(context, request, call)
    const { parts, prediction, capacities } = await predict(context, request, call)
    const forecast = {
      startTime: toTimestamp(request.fromMs),
      step: toDuration(request.stepMs),
      ...stepsToWire(prediction, request.stepMs),
      ...(await computeLanes({ parts, prediction }, request, { capacities, clock: context.clock })),
      overdueCount: String(prediction.overdueCount),
      latePeriods: periodsToWire(prediction.latePeriods),
      limits: limitsToWire(prediction.limits),
      peak: await describePeak(context, { request, parts, prediction }, call),
      sources: sourcesToWire([...runSources(parts), ...taskSources(parts, request, request)]),
      notes: buildForecastNotes(request, parts, prediction),
      lowerBound: isLowerBound(request, parts),
      changedScheduleIds: parts
        .flatMap((part) => part.changedIds)
        .sort()
        .slice(0, changedIdsMax),
      changedScheduleCount: String(parts.reduce((sum, part) => sum + part.changedCount, 0)),
    }
    return { forecast }
  },
}

interface Predicted {
  readonly parts: readonly ShardForecast[]
  readonly prediction: Prediction
}

export async function predict(
  context: ShardContext & CapacityContext,
  query: ForecastQuery & PredictionQuery,
  call: CallContext,
): Promise<Predicted & { readonly capacities: Capacities }> {
  const parts = await askShards(context, query, call)
  const capacities = new Capacities(context, parts, query.nowMs)
  const prediction = await Prediction.compute(parts, query, { capacities, clock: context.clock })
  return { parts, prediction, capacities }
}

function askShards(context: ShardContext, query: ForecastQuery, call: CallContext) {
  return onEveryShard(context, call, (shard, deadlineMs) =>
    context.router.call(shard, 'forecast', query, deadlineMs),
  )
}

/**
 * Throws if the namespace or queue does not exist, so that a misspelt name does not produce an
 * empty forecast. Refreshing the metadata also loads the latest limits.
 */
async function checkNames(
  context: ServiceContext,
  { namespace, queue }: ForecastRequest,
  call: CallContext,
): Promise<void> {
  await refresh(context, call)
  if (namespace === '') return
  if (context.view.namespace(namespace) === undefined) throw notFound('namespace', namespace)
  if (queue !== '' && context.view.queue(namespace, queue) === undefined) {
    throw notFound('queue', joinKey(namespace, queue))
  }
}

async function describePeak(
  context: ShardContext,
  { request, parts, prediction }: Predicted & { readonly request: ForecastRequest },
  call: CallContext,
): Promise<Output<'ForecastPeak'> | null> {
  const peak = findPeakSpan(request, prediction)
  if (peak === undefined) return null
  const { isWorstDelay, ...focus } = peak
  const focused = await askShards(context, { ...request, focus }, call)
  const [from, until] = [focus.fromMs, focus.untilMs].map((ms) => (ms - request.fromMs) / slotMs)
  const due = [prediction.tasks, prediction.runs].flatMap((all) => [...all.subarray(from, until)])
  return {
    startTime: toTimestamp(focus.fromMs),
    endTime: toTimestamp(focus.untilMs),
    count: String(due.reduce((sum, count) => sum + count, 0)),
    sources: sourcesToWire([...runSources(focused), ...taskSources(parts, request, focus)]),
    worstDelay: isWorstDelay,
  }
}

function findPeakSpan(
  request: ForecastRequest,
  prediction: Prediction,
): (Span & { readonly isWorstDelay: boolean }) | undefined {
  const { peakMs, peakLengthMs, stepMs, fromMs } = request
  if (peakMs !== undefined) {
    const startMs = Math.floor(peakMs / stepMs) * stepMs
    const untilMs = Math.min(request.untilMs, startMs + Math.ceil(peakLengthMs / stepMs) * stepMs)
    return { fromMs: startMs, untilMs, isWorstDelay: false }
  }
  const { taskCounts, runCounts } = stepsToWire(prediction, minuteMs)
  const due = taskCounts.map((count, minute) => count + (runCounts[minute] ?? 0))
  // Skip a backlog that consists only of overdue tasks, because it has no future peak.
  const worst = prediction.latePeriods.find(
    (period) => !period.isPaused && (due[(period.peakMs - fromMs) / minuteMs] ?? 0) > 0,
  )
  const most = Math.max(...due)
  const startMs = worst?.peakMs ?? fromMs + due.indexOf(most) * minuteMs
  if (most === 0) return undefined
  return { fromMs: startMs, untilMs: startMs + minuteMs, isWorstDelay: worst !== undefined }
}

function runSources(parts: readonly ShardForecast[]): RunSource[] {
  return mergeSources(parts.flatMap(({ sources }) => sources))
}

/** Counts the stored tasks that fall due in the span, and returns one source per queue. */
function taskSources(
  parts: readonly ShardForecast[],
  request: ForecastRequest,
  { fromMs, untilMs }: Span,
): RunSource[] {
  const none = { times: '', timeZone: '', jitterMs: 0, scheduleCount: 0, scheduleIds: [] }
  const sinceMs = Math.max(fromMs, request.nowMs - (request.nowMs % slotMs))
  const sources = parts
    .flatMap(({ taskSlots }) => taskSlots)
    .map((slots) => {
      const source = { ...none, queue: slots.queue, count: 0, firstMs: Infinity }
      forEachSlot([slots], (slot, count) => {
        const atMs = request.fromMs + slot * slotMs
        if (atMs < sinceMs || atMs >= untilMs) return
        source.count += count
        source.firstMs = Math.min(source.firstMs, atMs)
      })
      return source
    })
  return mergeSources(sources.filter(({ count }) => count > 0))
}
