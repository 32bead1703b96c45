// Runs the budget check for the given seeds and named scenes, or else for all scenes, and prints
// each verdict. With --control, both runs have unlimited memory.
//   npm run find-bugs -- cache-budget group-overflow 7 8

import { scenes } from './scenes.ts'
import { checkBudget } from './verdict.ts'
import { drawWorkload } from './workload.ts'

const words = process.argv.slice(2)
const names = words.filter((word) => word !== '--control')
const unknown = names.find((name) => !scenes.has(name) && !/^\d+$/.test(name))
if (unknown !== undefined) {
  console.error(
    `There is no scene "${unknown}". Give a seed, or one of: ${[...scenes.keys()].join(', ')}.`,
  )
  process.exit(2)
}
for (const name of names.length > 0 ? names : scenes.keys()) {
  const workload = scenes.get(name) ?? drawWorkload(Number(name))
  const { nodes, shards, queues } = workload
  console.log(
    `${name} (nodes: ${nodes}, shards: ${shards}, queues: ${queues.map(({ id }) => id).join(' ')})`,
  )
  const { faults, summary } = await checkBudget(workload, words.includes('--control'))
  const lines = [...summary.split('\n'), ...faults, faults.length === 0 ? 'HOLDS' : 'FAILS']
  for (const line of lines) console.log(`  ${line}`)
  if (faults.length > 0) process.exitCode = 1
}
