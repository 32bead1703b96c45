// Simulates whole clusters under random calls and faults. A failure means that a task is lost,
// fires early, or has a wrong record. `npm run sim -- SEED` replays the failing seed.
// Run: own process

import { testSeeds } from './seed-tests.ts'

testSeeds({
  from: Number(process.env['FIRST_SEED'] ?? 1),
  count: Number(process.env['SEEDS'] ?? 4),
})
