// Runs one pairwise test case, and prints its timeline and the promises of the manual that it
// breaks. A second argument sets the number of shards.
//   npm run find-bugs -- option-pairs '{"subject":"schedule","event":"outage","catchup":"ALL"}'

import type { Case } from './options.ts'
import { play } from './story.ts'
import { findBrokenPromises, completeCase, formatTimeline } from './verdicts.ts'

const [json = '{}', shards = '1'] = process.argv.slice(2)
const history = await play(completeCase(JSON.parse(json) as Partial<Case>), Number(shards))
const broken = findBrokenPromises(history)
console.log([...formatTimeline(history), ...broken].join('\n'))
process.exitCode = broken.length === 0 ? 0 : 1
