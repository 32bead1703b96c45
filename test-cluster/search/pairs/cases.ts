// Generates the cases of the pairwise tests from a seed. Every pair of option values occurs in at
// least one case.

import { createPrng } from '#base/prng'
import { coveringArray } from './covering-array.ts'
import { type Case, scheduleOptions, taskOptions } from './options.ts'

export function generateCases(seed: number): Case[] {
  const prng = createPrng(seed)
  return [taskOptions, scheduleOptions].flatMap((options) => coveringArray<Case>(options, prng))
}
