// `npm run find-bugs -- mutants [<id, rule or part of a path> ...]` injects one deliberate bug at a
// time and prints which detector (a test or a simulation seed) noticed it. It tries the recorded
// detector first, and then the others, cheapest first.
//   --reach <word>   How widely to search: record, folder, quick (no real processes) or far.
//   --by <detector>  A test file, or `simulation`, to try instead of the recorded detector.
//   --seconds <n>    The time limit for one detector. A cluster test gets three times as long.
//   --jobs <n>       The number of mutants to test concurrently. The default is 1.
//   --slice <i/n>    Tests only the i-th of n equal parts, so that a long run can be divided.
//   --write          Records each mutant's detector in noticed-by.json.
// The exit code is 1 if a bug is not noticed.

import { parseArgs } from 'node:util'
import { mutants } from './bank.ts'
import { detectorsFor, isKnown, reaches } from './detectors.ts'
import type { Mutant } from './mutant.ts'
import { readRecord, record } from './record.ts'
import { limitsDefault } from './run.ts'
import { describeVerdict, Trials } from './trial.ts'

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      reach: { type: 'string', default: 'far' },
      by: { type: 'string' },
      seconds: { type: 'string', default: String(limitsDefault.runMsMax / 1000) },
      jobs: { type: 'string', default: '1' },
      slice: { type: 'string', default: '1/1' },
      write: { type: 'boolean', default: false },
    },
  })
  const reach = reaches.find((word) => word === values.reach)
  const [seconds, jobs] = [Number(values.seconds), Number(values.jobs)]
  const unknown = positionals.find((word) => !mutants.some((mutant) => matchesFilter(mutant, word)))
  const [, slice = 0, sliceCount = 0] = /^(\d+)\/(\d+)$/.exec(values.slice)?.map(Number) ?? []
  if (!(slice >= 1 && slice <= sliceCount)) return refuse('--slice names a part, such as 2/4')
  if (reach === undefined) return refuse(`--reach is one of ${reaches.join(', ')}`)
  if (!(seconds >= 1 && jobs >= 1)) return refuse('--seconds and --jobs are numbers from 1')
  if (values.by !== undefined && !isKnown(values.by)) return refuse(`--by: no file ${values.by}`)
  if (unknown !== undefined) return refuse(`no mutant has the id, rule or path ${unknown}`)

  const matching = mutants.filter((mutant) => {
    return positionals.length === 0 || positionals.some((word) => matchesFilter(mutant, word))
  })
  // Neighbours in the bank often share a detector, whose control run is then needed only once.
  const chosen = matching.filter(
    (_, at) => Math.floor((at * sliceCount) / matching.length) === slice - 1,
  )
  const trials = new Trials({ ...limitsDefault, runMsMax: seconds * 1000 })
  const known = readRecord()
  const queue = [...chosen]
  const missed: string[] = []
  const work = async (): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const startedAt = performance.now()
      const detectors = detectorsFor(mutant.file, reach, values.by ?? known.get(mutant.id))
      const verdict = await trials.testMutant(mutant, detectors)
      console.log(
        `${mutant.id.padEnd(36)} ${formatElapsed(startedAt)}  ${describeVerdict(verdict)}`,
      )
      if (verdict.type !== 'noticed') missed.push(`${mutant.id}: ${verdict.type}`)
      // Record each result immediately, so that an interrupted run keeps its progress.
      else if (values.write) record(mutant.id, verdict.by)
    }
  }
  await Promise.all(Array.from({ length: jobs }, work))
  for (const miss of missed) console.log(`not noticed: ${miss}`)
  console.log(
    `${chosen.length - missed.length} of ${chosen.length} mutants noticed in ${formatElapsed(0)}`,
  )
  return missed.length === 0
}

function matchesFilter({ id, rule, file }: Mutant, word: string): boolean {
  return id === word || rule === word || file.includes(word)
}

function formatElapsed(startedAt: number): string {
  return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`
}

function refuse(message: string): false {
  console.error(message)
  return false
}
