// Runs one comparison of the state machine with the model of task families and digests. A seed
// chooses the steps, and both sides are compared after each step.

import { bulkSteps } from './bulk-steps.ts'
import { Comparison } from './comparison.ts'
import { basicSteps, otherSteps } from './steps.ts'

const stepsPerRun = 200

/** The fields of commands that a failure report includes. */
const reportedFields =
  `type key keys clockMs fireAtMs definition retentionMs startDeadlineMs children after
  runsIfFailed group policy toleratedFailures timeoutMs seals token results task outcome force
  countMax isTimeChosen`.split(/\s+/)

/**
 * Runs the comparison for one seed. Rejects at the first difference, with the commands that led to
 * it.
 */
export async function runComparison(seed: number): Promise<void> {
  const run = new Comparison(seed)
  // Each run leaves out some kinds of step, and favours others. In an even mix, cancels would end
  // most families early, and few digests would fill up.
  const chosen = [...otherSteps, ...bulkSteps].flatMap((step) =>
    Array.from({ length: run.prng.pick([0, 0, 0, 1, 1, 5]) }, () => step),
  )
  const steps = [...basicSteps, ...basicSteps, ...chosen]
  try {
    for (let count = 0; count < stepsPerRun; count += 1) {
      await run.prng.pick(steps)(run)
      run.settle()
      run.compare()
    }
  } catch (cause) {
    const history = run.commands
      .map((command) => JSON.stringify(command, reportedFields))
      .join('\n')
    const replay = `SEED=${seed} SEEDS=1 npm test -- family-model`
    throw new Error(`${history}\n${String(cause)}\nReplay it with: ${replay}`, { cause })
  }
}
