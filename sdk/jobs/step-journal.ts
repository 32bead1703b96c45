// What one attempt knows about its job's steps: those that are stored, and the names that its
// handler has used so far.

import type { MessageOutputs } from '../../proto/index.ts'
import { InvalidStep } from './step-types.ts'

export type StoredStep = MessageOutputs['JobStep'] & { readonly position: number }
export type StepKind = 'RUN' | 'SLEEP' | 'ENQUEUE' | 'CALL'

/** The server has these limits too, but would refuse a step only after its work. */
const stepsMax = 1_000
const nameBytesMax = 200

export class StepJournal {
  readonly #stored: ReadonlyMap<string, StoredStep>
  readonly #uses = new Map<string, { readonly count: number; readonly isAlone: boolean }>()
  #newCount = 0

  constructor(steps: readonly MessageOutputs['JobStep'][]) {
    this.#stored = new Map(steps.map((step, position) => [step.name, { ...step, position }]))
  }

  /** Gives a step its unique name, and finds what is stored under it. Throws InvalidStep. */
  claim(
    given: string,
    kind: StepKind,
    isAlone: boolean,
  ): { name: string; stored: StoredStep | undefined } {
    const isText = typeof given === 'string' && given !== '' && given.isWellFormed()
    if (!isText || Buffer.byteLength(given) > nameBytesMax) {
      throw new InvalidStep(JSON.stringify(given), `its name must have 1 to ${nameBytesMax} bytes`)
    }
    const name = this.#number(given, isAlone)
    const stored = this.#stored.get(name)
    if (stored === undefined) this.#newCount += 1
    if (this.#stored.size + this.#newCount > stepsMax) {
      throw new InvalidStep(name, `a job has at most ${stepsMax} steps; enqueue a job for the rest`)
    }
    if (stored !== undefined && stored.kind !== `STEP_KIND_${kind}`) {
      const was = stored.kind.replace('STEP_KIND_', '').toLowerCase()
      throw new InvalidStep(
        name,
        `it is stored with the kind ${was}; give the new step another name`,
      )
    }
    return { name, stored }
  }

  hasClaimed(name: string): boolean {
    return this.#uses.has(name)
  }

  /**
   * Numbers a repeated name, as in `page#2`. Parallel steps may be reached in another order next
   * time, and would then get each other's results, so they cannot share a name.
   */
  #number(given: string, isAlone: boolean): string {
    const before = this.#uses.get(given)
    const count = (before?.count ?? 0) + 1
    this.#uses.set(given, { count, isAlone })
    if (before === undefined) return given
    if (isAlone && before.isAlone) return this.#number(`${given}#${count}`, isAlone)
    throw new InvalidStep(given, 'parallel steps need names of their own; put an id into each')
  }
}
