// What one attempt knows about its job's steps: those that are stored, and the names that its
// handler has used so far.

import type { MessageOutputs } from '../../proto/index.ts'
import { InvalidStep } from './step-types.ts'

export type StoredStep = MessageOutputs['JobStep'] & { readonly position: number }
export type StepKind = 'RUN' | 'SLEEP' | 'ENQUEUE' | 'CALL' | 'SIGNAL'

/** The server has these limits too, but would refuse a step only after its work. */
const stepsMax = 1_000
const nameBytesMax = 200

/** When the handler asks for a step, and how far it has come. step-order.ts counts the turns. */
interface Moment {
  readonly turn: number
  readonly passedTurn: number
}

export class StepJournal {
  readonly #list: readonly MessageOutputs['JobStep'][]
  readonly #stored: ReadonlyMap<string, StoredStep>
  readonly #uses = new Map<string, { readonly count: number; readonly turn: number }>()
  #newCount = 0

  constructor(steps: readonly MessageOutputs['JobStep'][]) {
    this.#list = steps
    this.#stored = new Map(steps.map((step, position) => [step.name, { ...step, position }]))
  }

  get storedCount(): number {
    return this.#list.length
  }

  /** Gives a step its unique name, and finds what is stored under it. Throws InvalidStep. */
  claim(
    given: string,
    kind: StepKind,
    moment: Moment,
  ): { name: string; stored: StoredStep | undefined } {
    const isText = typeof given === 'string' && given !== '' && given.isWellFormed()
    if (!isText || Buffer.byteLength(given) > nameBytesMax) {
      throw new InvalidStep(JSON.stringify(given), `its name must have 1 to ${nameBytesMax} bytes`)
    }
    if (kind === 'SIGNAL' && this.#uses.has(given)) {
      throw new InvalidStep(
        given,
        'a signal needs a name of its own, which its sender knows; put the round into it',
      )
    }
    const name = this.#number(given, moment)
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

  /** Returns whether a step in this range of positions has ended, but has not been asked for. */
  hasUnclaimedOutcome(from: number, until: number): boolean {
    for (let at = from; at < Math.min(until, this.#list.length); at += 1) {
      const step = this.#list[at]
      if (hasEnded(step) && !this.#uses.has(step.name)) return true
    }
    return false
  }

  /**
   * Numbers a repeated name, as in `page#2`. Branches that run side by side cannot share one,
   * because they may reach it in another order after a deploy, and get each other's results.
   */
  #number(given: string, moment: Moment): string {
    const before = this.#uses.get(given)
    const count = (before?.count ?? 0) + 1
    this.#uses.set(given, { count, turn: moment.turn })
    if (before === undefined) return given
    if (before.turn <= moment.passedTurn) return this.#number(`${given}#${count}`, moment)
    throw new InvalidStep(given, 'parallel steps need names of their own; put an id into each')
  }
}

export function hasEnded<Step extends MessageOutputs['JobStep']>(
  step: Step | undefined,
): step is Step & { readonly state: 'STEP_STATE_COMPLETED' | 'STEP_STATE_FAILED' } {
  return step?.state === 'STEP_STATE_COMPLETED' || step?.state === 'STEP_STATE_FAILED'
}
