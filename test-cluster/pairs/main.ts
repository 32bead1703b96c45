// Runs one pairwise test case, and prints its timeline and the promises of the manual that it
// breaks:
//   npm run pairs -- '{"subject":"schedule","event":"outage","catchup":"ALL"}'

import type { Case } from './options.ts'
import { play } from './story.ts'
import { findBrokenPromises, completeCase, formatTimeline } from './verdicts.ts'

const history = await play(completeCase(JSON.parse(process.argv[2] ?? '{}') as Partial<Case>))
const broken = findBrokenPromises(history)
console.log([...formatTimeline(history), ...broken].join('\n'))
process.exitCode = broken.length === 0 ? 0 : 1
