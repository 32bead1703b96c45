// `npm run fuzz:families -- --seed 1 --seconds 3600`: compares the state machine with the model of
// families and digests, in one process. It plays one seed after another until the time is up, and
// at least one. At the first difference it prints the commands and the seed, and exits with 1.

import { parseArgs } from 'node:util'
import { runComparison, stepsPerRun } from './play.ts'

const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, seconds: { type: 'string', default: '60' } },
})
const [first, seconds] = [Number(values.seed), Number(values.seconds)]
if (!Number.isSafeInteger(first) || !(seconds >= 0)) {
  throw new Error('--seed takes a whole number, and --seconds a number from 0')
}

const untilMs = performance.now() + seconds * 1_000
let count = 0
do {
  await runComparison(first + count)
  count += 1
} while (performance.now() < untilMs)
console.log(
  `No difference in ${count * stepsPerRun} steps, seeds ${first} to ${first + count - 1}.`,
)
