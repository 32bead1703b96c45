// What a run amounts to in numbers, and whether it proved anything.
// Owns: dispatch delay, the floor under load and faults.  Does not: look for violations (judge.ts).

import { epochMs } from '../sim/machine-clock.ts'
import type { RunResult } from './run.ts'

export interface Late {
  /** When it was due and its client knew it. */
  readonly dueMs: number
  readonly lateMs: number
}

/** Below these a run has not tried the cluster. */
const callsPerSecondMin = 10
const tasksPerSecondMin = 3
const kindsMin = 15

/** Why a run proves nothing; none: its verdict counts. */
export function inconclusiveReasons(result: RunResult): string[] {
  const { recorder, history, scenario, stateHashesCompared } = result
  const reasons = recorder.faults.flatMap(({ what, proof }) =>
    proof === undefined ? [`nothing shows that "${what}" took effect`] : [],
  )
  const answered = recorder.calls.filter(({ outcome }) => outcome === 'done').length
  const made = history.acknowledged().length
  const { seconds } = scenario
  if (answered < callsPerSecondMin * seconds) reasons.push(`only ${answered} calls were answered`)
  if (made < tasksPerSecondMin * seconds) reasons.push(`only ${made} tasks were made`)
  if (history.done.size < kindsMin)
    reasons.push(`only ${history.done.size} kinds of call were done`)
  if (stateHashesCompared === 0) reasons.push('no two replicas were compared')
  const undecided = history.looked.get('register undecided') ?? 0
  if (undecided > 0) reasons.push(`${undecided} histories were too long to decide`)
  return reasons
}

/** First attempts of tasks that nobody changed and that nothing held back. */
export function dispatchDelayOf({ history, target }: RunResult): Late[] {
  const found: Late[] = []
  for (const { key, attempt, scheduleId, scheduledMs, arrivedMs } of target.arrivals) {
    const story = scheduleId === '' && attempt === 1 ? history.tasks.get(key) : undefined
    const [created, ...changes] = story?.writes ?? []
    if (story?.queue !== 'default' || created?.outcome !== 'done' || changes.length > 0) continue
    const dueMs = Math.max(scheduledMs - epochMs, created.answeredMs)
    // The attempt may overtake the answer that names its task; whether it was early is judged.
    found.push({ dueMs, lateMs: Math.max(0, arrivedMs - dueMs) })
  }
  return found.sort((a, b) => a.dueMs - b.dueMs)
}

/**
 * How long shards had no leader, by what nodes said; one that is cut off or stands still leads in
 * its own eyes.
 */
export function gapsOf({ recorder, healedMs }: RunResult): number[] {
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

/** What half, 99 in 100 and all of them are not above, for people. */
export function spread(values: readonly number[]): string {
  if (values.length === 0) return 'none'
  const [half, most, all] = [0.5, 0.99, 1].map((share) => Math.round(quantile(values, share)))
  return `half ${half} ms, 99 % ${most} ms, all ${all} ms`
}

function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN
}
