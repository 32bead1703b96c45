// A chain runs jobs one after another, and gives each the result of the one before. It is stored as
// one flat group: the last step is the parent, and every other step is a child that runs after its
// predecessor. chain-input.ts describes how the results are passed on.

import { shareAcrossCopies } from '../base/class-brands.ts'
import { invalidArgument } from '../base/errors.ts'
import { positionMark } from '../tasks/group-client.ts'
import { buildChainedContent } from './chain-input.ts'
import { all, Group, Member, type Planned } from './group.ts'

const stepsMax = 100

/** A job with options, whose input will be the result of the step before it in a chain. */
export class Step<Given = never, Result = unknown> {
  static {
    shareAcrossCopies(Step, 'Step')
  }

  /** This exists only at compile time, to carry the types that link the steps. */
  declare readonly '~step': (input: Given) => Result
  private readonly planned: Planned<Result>

  constructor(planned: Planned<Result>) {
    this.planned = planned
  }

  static planOf<Result>(step: Step<never, Result>): Planned<Result> {
    return step.planned
  }
}

/** A later step of a chain is a job, or `job.step(options)`. */
interface Link<Given = never, Result = unknown> {
  readonly '~step': (input: Given) => Result
}

/** Replaces the first step that does not take its predecessor's result, so that it is an error. */
type Linked<Previous, Steps> = Steps extends readonly [
  Link<infer Given, infer Result>,
  ...infer Rest,
]
  ? readonly [
      Takes<Given, Previous> extends true ? unknown : Link<Previous>,
      ...Linked<Result, Rest>,
    ]
  : readonly unknown[]

/** A job without input can follow any job, and any job can follow one of unknown result. */
type Takes<Given, Previous> = unknown extends Previous
  ? true
  : [Previous] extends [Given]
    ? true
    : [Given] extends [void]
      ? true
      : false

type LastResult<Steps> = Steps extends readonly [...unknown[], Link<never, infer Result>]
  ? Result
  : unknown

/**
 * Makes a chain, as in `chain(download.with(url), parse, store)`. Each job after the first gets the
 * result of the one before as its input. If one fails, the later ones fail without running. The
 * chain is a group, whose handle gives the last job's result.
 */
export function chain<First, const Steps extends readonly [Link, ...Link[]]>(
  first: Member<First> | Group<First>,
  ...steps: Steps & NoInfer<Linked<First, Steps>>
): Group<LastResult<Steps>>
export function chain(first: Member | Group, ...steps: readonly Link[]): Group {
  if (!(first instanceof Member || first instanceof Group)) {
    throw invalidArgument('steps[0]', 'needs its input: give job.with(input)')
  }
  if (steps.length < 1 || steps.length >= stepsMax) {
    throw invalidArgument('steps', `a chain has 2 to ${stepsMax} steps`)
  }
  refusePlace(first instanceof Group ? Group.partsOf(first).planned : Member.planOf(first), 0)
  const later = steps.map((step, previous) => {
    const planned = Step.planOf(toStep(step, previous + 1))
    const isLast = previous === steps.length - 1
    if (!isLast) refusePlace(planned, previous + 1)
    const member = `${positionMark}${previous}`
    const task = planned.task.then((one) => ({ ...one, ...buildChainedContent(member) }))
    // The last step waits for all others as their parent. Its own place is that of the whole chain.
    return new Member({ ...planned, task, place: isLast ? planned.place : { after: [member] } })
  })
  const last = later.pop() as Member
  return new Group(all([first, ...later]), Member.planOf(last), true)
}

function toStep(link: Link, position: number): Step {
  if (link instanceof Step) return link as Step
  const job = link as { readonly step?: () => Step } | undefined
  if (typeof job?.step === 'function') return job.step()
  const advice = 'give the job itself, or job.step(options)'
  throw invalidArgument(`steps[${position}]`, `gets its input from the step before: ${advice}`)
}

function refusePlace({ place }: Planned<unknown>, position: number): void {
  const [option] = Object.entries(place).find(([, value]) => value !== undefined) ?? []
  if (option === undefined) return
  const why = 'cannot be set, since the chain orders its steps. Only the last can have a name'
  throw invalidArgument(`steps[${position}].${option}`, why)
}
