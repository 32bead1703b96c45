// Computes the statistics of a chaos run, and decides whether it had enough load and effective
// faults to be conclusive. judge.ts looks for violations.

import { epochMs } from '#test-cluster/sim/machine-clock'
import type { RunResult } from './run.ts'

export interface DelaySample {
  /** The later of the task's due time and the acknowledgement of its creation. */
  readonly dueMs: number
  readonly lateMs: number
}

/** A run with less activity than this has not exercised the cluster enough. */
const callsMin = 200
const tasksMin = 60
const kindsMin = 15

type Activity = Pick<RunResult, 'recorder' | 'history' | 'stateHashesCompared'>

/** Lists what the run has done too little of. The clients keep working until nothing is listed. */
export function listMissingActivity({
  recorder,
  history,
  stateHashesCompared,
}: Activity): string[] {
  const reasons: string[] = []
  const { answeredCount } = recorder
  const made = history.acknowledged().length
  if (answeredCount < callsMin) reasons.push(`only ${answeredCount} calls were answered`)
  if (made < tasksMin) reasons.push(`only ${made} tasks were made`)
  if (history.done.size < kindsMin)
    reasons.push(`only ${history.done.size} kinds of call were done`)
  if (stateHashesCompared === 0) reasons.push('no two replicas were compared')
  return reasons
}

/** Returns the reasons why a run is inconclusive. Its verdict counts only if there are none. */
export function inconclusiveReasons(result: RunResult): string[] {
  const reasons = listMissingActivity(result)
  for (const { what, proof } of result.recorder.faults) {
    if (proof === undefined) reasons.push(`nothing shows that "${what}" took effect`)
  }
  const undecided = result.history.looked.get('register undecided') ?? 0
  if (undecided > 0) reasons.push(`${undecided} histories were too long to decide`)
  return reasons
}

/** Returns the delays of first attempts, for tasks that were never changed or paused. */
export function measureDispatchDelays({ history, target }: RunResult): DelaySample[] {
  const found: DelaySample[] = []
  for (const { key, attempt, scheduleId, scheduledMs, arrivedMs } of target.arrivals) {
    const story = scheduleId === '' && attempt === 1 ? history.tasks.get(key) : undefined
    const [created, ...changes] = story?.writes ?? []
    if (story?.queue !== 'default' || created?.outcome !== 'done' || changes.length > 0) continue
    const dueMs = Math.max(scheduledMs - epochMs, created.answeredMs)
    // An attempt may arrive before the creation's response. The checkers detect truly early ones.
    found.push({ dueMs, lateMs: Math.max(0, arrivedMs - dueMs) })
  }
  return found.sort((a, b) => a.dueMs - b.dueMs)
}

/**
 * Returns the durations for which shards had no leader, according to the nodes' logs. A leader that
 * is cut off or paused counts until it logs that it has stepped down.
 */
export function measureLeaderGaps({ recorder, healedMs }: RunResult): number[] {
  const gaps: number[] = []
  const leading = new Map<number, Set<number>>()
  const goneMs = new Map<number, number>()
  for (const { ms, shard, node, leads } of recorder.leaders) {
    if (ms > healedMs) break
    const nodes = leading.get(shard) ?? new Set()
    leading.set(shard, nodes)
    const sinceMs = goneMs.get(shard)
    if (leads) {
      nodes.add(node)
      if (sinceMs !== undefined) gaps.push(ms - sinceMs)
      goneMs.delete(shard)
    } else if (nodes.delete(node) && nodes.size === 0) goneMs.set(shard, ms)
  }
  return gaps
}

/** Formats the median, the 99th percentile and the maximum. */
export function formatPercentiles(values: readonly number[]): string {
  if (values.length === 0) return 'none'
  const [half, most, all] = [0.5, 0.99, 1].map((share) => Math.round(quantile(values, share)))
  return `half ${half} ms, 99 % ${most} ms, all ${all} ms`
}

function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN
}
