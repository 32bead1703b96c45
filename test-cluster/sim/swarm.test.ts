// Runs the same simulations as simulation.test.ts, with further seeds that change with each commit.
// Run: slow, 6 parts

import { testSeeds } from './seed-tests.ts'

const count = 40
const part = Number.parseInt(process.env['PART'] ?? '1', 10)

testSeeds({ from: Number(process.env['FIRST_SEED'] ?? 1_000) + part * count, count })
