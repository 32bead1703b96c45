// Runs a simulation for a test, and fails with a command that replays it.

import assert from 'node:assert/strict'
import type { SimulationPlan } from './plan.ts'
import { type RunResult, runSeed } from './run.ts'

/** Shifts the seeds past 1, which has a single node, and 2, which has no faults. */
export const skipDullSeeds = (seeds: number[]): number[] => seeds.map((seed) => seed + 2)

export async function runChecked(
  seed: number,
  plan: Partial<SimulationPlan> = {},
): Promise<RunResult> {
  const result = await runSeed(seed, { plan, tailLines: 30 })
  const { violations, tail } = result
  const replay = `npm run find-bugs -- simulation ${seed} --plan '${JSON.stringify(plan)}'`
  assert.equal(violations.length, 0, [...violations, replay, ...tail].join('\n'))
  return result
}
