// Summarises a chaos run for the terminal.

import {
  measureDispatchDelays,
  measureLeaderGaps,
  inconclusiveReasons,
  formatPercentiles,
} from './findings.ts'
import type { RunResult } from './run.ts'

const violationsShown = 20

export type Outcome = 'passed' | 'failed' | 'inconclusive'

export function decideOutcome(result: RunResult): Outcome {
  if (result.violations.length > 0) return 'failed'
  return inconclusiveReasons(result).length > 0 ? 'inconclusive' : 'passed'
}

export function formatReport(result: RunResult): string[] {
  const { scenario, seed, recorder, history, target, violations } = result
  const refused = recorder.calls.filter(({ outcome }) => outcome !== 'done').length
  const late = measureDispatchDelays(result).map(({ lateMs }) => lateMs)
  const gaps = measureLeaderGaps(result)
  const repeated = target.arrivals.filter(({ attempt }) => attempt > 1).length
  return [
    `${scenario.name}, seed ${seed}: ${scenario.about}`,
    `  calls     ${recorder.calls.length}, of them ${refused} refused or without an answer; ` +
      `${history.unknownCalls} writes whose outcome nobody knows`,
    `  tasks     ${history.acknowledged().length} acknowledged; ` +
      `${target.arrivals.length} arrivals, ${repeated} of them repeated`,
    `  dispatch delay  ${formatPercentiles(late)}`,
    `  leaders   missing ${gaps.length} times: ${formatPercentiles(gaps)}`,
    `  replicas  ${result.stateHashesCompared} states compared`,
    `  settled   ${(result.settledMs / 1_000).toFixed(1)} s after the heal`,
    ...recorder.faults.map(({ what, proof }) => `  fault     ${what}: ${proof ?? 'NO EFFECT'}`),
    ...violations.slice(0, violationsShown).map((violation) => `  violated  ${violation}`),
    ...inconclusiveReasons(result).map((reason) => `  inconclusive  ${reason}`),
    `  verdict   ${decideOutcome(result)}`,
  ]
}
