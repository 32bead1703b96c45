// Runs a randomized test file with a given seed, and says how to repeat and pin its failures.

import { type ProcessResult, runTestProcess } from './test-process.ts'
import { limitByCpuTime } from './time-limits.ts'

export interface SeededRun {
  readonly file: string
  /** The values of the variables SEED and SEEDS. */
  readonly seed: number
  readonly seeds?: number
  /** The title of the only test to run. */
  readonly test?: string
}

const msMax = 30 * 60_000

export function runWithSeed({ file, seed, seeds, test }: SeededRun): Promise<ProcessResult> {
  return runTestProcess({
    paths: [file],
    env: { SEED: String(seed), SEEDS: String(seeds ?? '') },
    ...limitByCpuTime({ testMsMax: msMax, msMax }),
    namePattern: test && `^${RegExp.escape(test)}$`,
  })
}

export function describeFailures(run: SeededRun, { files, output }: ProcessResult): string[] {
  const variables = `SEED=${run.seed}${run.seeds === undefined ? '' : ` SEEDS=${run.seeds}`}`
  const describe = (error: string, pin: SeededRun): string =>
    [
      `  ✗ ${pin.test ?? pin.file}`,
      error.replaceAll(/^/gm, '      '),
      `    Repeat it with: ${variables} npm test -- ${run.file}`,
      `    Pin it in scripts/test-runner/pinned-seeds.test.ts: ${JSON.stringify(pin)}`,
    ].join('\n')
  return files.flatMap(({ facts, problem }) => [
    ...(problem === undefined ? [] : [describe(`It ${problem}.\n${output}`, run)]),
    ...facts.flatMap((fact) =>
      fact.kind === 'fail' ? [describe(fact.error, { ...run, test: fact.name })] : [],
    ),
  ])
}
