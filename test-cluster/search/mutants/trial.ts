// Runs detectors (tests or simulations) against a mutant until one notices the bug. It narrows the
// failure down to one test or seed, and confirms it with a control run without the bug.
//   MUTANT-3. A detector that also fails without the bug proves nothing, and is reported as such.

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Detector, formatDetectorName, root } from './detectors.ts'
import type { Mutant } from './mutant.ts'
import type { Outcome } from './outcome.ts'
import { plant } from './plant.ts'
import { type Limits, limitsDefault, run } from './run.ts'

export interface Verdict extends Outcome {
  /** The name of the detector that produced this outcome. */
  readonly by: string
}

/** If no detector notices a mutant, the most informative outcome becomes the verdict. */
const mostInformativeFirst: readonly Outcome['type'][] = [
  'fails anyway',
  'out of memory',
  'timed out',
  'crashed',
  'passed',
  'skipped',
  'never loaded',
]

export class Trials {
  readonly #limits: Limits
  /** Caches the control runs by the detector's name. */
  readonly #controls = new Map<string, Promise<Outcome>>()

  constructor(limits: Limits = limitsDefault) {
    this.#limits = limits
  }

  async testMutant(mutant: Mutant, detectors: readonly Detector[]): Promise<Verdict> {
    try {
      plant(mutant, readFileSync(resolve(root, mutant.file), 'utf8'))
    } catch (error) {
      return { type: 'broken', said: String(error), by: mutant.file }
    }
    const misses: Verdict[] = []
    for (const detector of detectors) {
      const verdict = await this.#try(mutant, detector)
      if (verdict.type === 'noticed' || verdict.type === 'broken') return verdict
      // The one test that is known to notice the mutant cannot run on this machine.
      if (verdict.type === 'skipped' && detector.part !== undefined) return verdict
      misses.push(verdict)
    }
    const rank = ({ type }: Verdict): number => mostInformativeFirst.indexOf(type)
    const [miss] = misses.sort((a, b) => rank(a) - rank(b))
    return miss ?? { type: 'never loaded', said: 'there is no test to try', by: mutant.file }
  }

  async #try(mutant: Mutant, detector: Detector): Promise<Verdict> {
    const outcome = await run(detector, mutant, this.#limits)
    const narrow = { ...detector, part: detector.part ?? outcome.part }
    if (outcome.type !== 'noticed') return { ...outcome, by: formatDetectorName(narrow) }
    if (narrow.part !== detector.part) {
      // Rerun the test alone, because it may have failed only due to an earlier test that hung.
      if ((await this.#control(narrow)).type === 'passed') return this.#try(mutant, narrow)
    }
    // A test that needs the ones before it is judged with its whole file.
    const control = await this.#control(detector)
    if (control.type === 'passed') return { ...outcome, by: formatDetectorName(detector) }
    return { type: 'fails anyway', said: control.said, by: formatDetectorName(detector) }
  }

  #control(detector: Detector): Promise<Outcome> {
    const control =
      this.#controls.get(formatDetectorName(detector)) ?? run(detector, undefined, this.#limits)
    this.#controls.set(formatDetectorName(detector), control)
    return control
  }
}

export function describeVerdict({ type, by, said }: Verdict): string {
  const head = type === 'noticed' ? `noticed by ${by}` : `NOT NOTICED, ${type} (${by})`
  return said === '' ? head : `${head}: ${said}`
}
