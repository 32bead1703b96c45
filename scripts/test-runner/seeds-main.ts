// `npm run find-bugs -- new-seeds --minutes N [pattern...]` runs the randomized test files again
// and again, each time with a new seed. It starts no file after N minutes, and exits with 1 if a
// test failed.

import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { formatStepLine, root } from '../steps.ts'
import { findTestFiles, selectMatchingFiles } from './catalog.ts'
import { bundleProgram } from './program-bundle.ts'
import { describeFailures, runWithSeed } from './seeded-run.ts'
import { count, stopTestsOnSignal } from './test-process.ts'

const { values, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '10' },
    jobs: { type: 'string', default: String(availableParallelism()) },
  },
})
const [minutes, lanes] = [Number(values.minutes), Number(values.jobs)]
if (!(minutes > 0 && lanes >= 1)) refuse('--minutes must be above 0, and --jobs at least 1')

const randomized = findTestFiles(root).filter(({ path }) =>
  /from '(#|.*\/testing\/)(seeds|fast-check)(\.ts)?'$/m.test(
    readFileSync(join(root, path), 'utf8'),
  ),
)
const unmatched = patterns.find((each) => selectMatchingFiles(randomized, [each]).length === 0)
if (unmatched !== undefined) refuse(`no randomized test file matches "${unmatched}"`)
const files = patterns.length === 0 ? randomized : selectMatchingFiles(randomized, patterns)

stopTestsOnSignal()
process.env['SCHEDD_TEST_BUNDLE'] ??= await bundleProgram()
const untilMs = performance.now() + minutes * 60_000
const seedCount = process.env['SEEDS'] ? { seeds: Number(process.env['SEEDS']) } : {}
const waiting: string[] = []
const totals = { runs: 0, failed: 0 }

await Promise.all(Array.from({ length: lanes }, runLane))
console.log(`${totals.failed} of ${totals.runs} runs failed`)
process.exitCode = totals.failed === 0 ? 0 : 1

async function runLane(): Promise<void> {
  do {
    // Every file gets a turn before any gets a second one. The order is random, so that short
    // searches do not always try the same files.
    if (waiting.length === 0) waiting.push(...files.map(({ path }) => path))
    const [file = ''] = waiting.splice(randomInt(waiting.length), 1)
    const run = { file, seed: randomInt(1, 1_000_000_000), ...seedCount }
    const result = await runWithSeed(run)
    const failures = describeFailures(run, result)
    const hasPasses = result.files.some(({ facts }) => count(facts, 'pass') > 0)
    const mark = failures.length > 0 ? 'FAIL' : hasPasses ? 'pass' : 'skip'
    console.log([formatStepLine(mark, file, result.ms, `seed ${run.seed}`), ...failures].join('\n'))
    totals.runs += 1
    if (failures.length > 0) totals.failed += 1
  } while (performance.now() < untilMs)
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
