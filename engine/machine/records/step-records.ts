// The part of a task's record that holds its steps. A step is a named part of a job whose outcome
// is stored. Every attempt runs the job's handler from the top, and the handler skips the steps
// that have ended. In the lists of names, a name's position is its stored number.

import type { LogLine } from './log-lines.ts'

export const stepKinds = ['RUN', 'SLEEP', 'ENQUEUE', 'CALL', 'SIGNAL'] as const
/** Only sleeps, calls and signals can be WAITING, and only RUN steps can be RETRYING. */
export const stepStates = ['WAITING', 'RETRYING', 'COMPLETED', 'FAILED'] as const

/** The error type of a step that did its work, but whose result cannot be stored. */
export const invalidStepType = 'InvalidStep'

/** What a worker reports about a step. */
export interface StepReport {
  readonly name: string
  readonly kind: (typeof stepKinds)[number]
  readonly state: (typeof stepStates)[number]
  /** The result as JSON. It is empty if there is none. */
  readonly result: Uint8Array
  readonly error: string
  readonly errorType: string
  readonly startedAtMs: number
  /** When the step ended or last failed. While it waits, this is its sleep's end or its timeout. */
  readonly endedAtMs: number
  /** The key of the task that the step has created, or ''. */
  readonly task: string
  readonly log: readonly LogLine[]
  /**
   * The worker's number for the outcome, which rises within its attempt (STEP-14). A stored wait
   * for a signal has the lowest number of the outcomes that followed it in its attempt.
   */
  readonly sequence?: number | undefined
}

/** What the retry policy had reached when a step failed beside a sleep or a call (STEP-15). */
export interface Backoff {
  readonly untilMs: number
  readonly attemptCount: number
  readonly agesFromMs: number
}

export interface StepRecord extends StepReport {
  /** The lease token of the last attempt that reported on the step. */
  readonly token: number
  readonly attemptCount: number
  /** How many steps the task had when this one last changed. No later step can have preceded it. */
  readonly stepCountAtChange: number
  /** True if the step has ended since the last grant, and no handler knows its outcome (STEP-8). */
  readonly isUnseen?: boolean | undefined
  /** A RETRYING step has this until the grant of the attempt that may retry it. */
  readonly backoff?: Backoff | undefined
  /** A SIGNAL step that is COMPLETED without this has timed out. */
  readonly sender?: SignalSender | undefined
  /** True if a step may have followed this wait's timeout, so no signal replaces it (SIGNAL-4). */
  readonly isTimeoutFinal?: boolean | undefined
}

export interface SignalSender {
  readonly actor: string
  /** Tells a retry of the request that was delivered from another signal of the same name. */
  readonly requestHash: number
}

/** A step's result that a client has supplied (steps/signals.ts). */
export interface Signal {
  readonly name: string
  /** The value as JSON, which is never empty. */
  readonly result: Uint8Array
  readonly sender: SignalSender
  readonly arrivedAtMs: number
}

export interface Steps {
  /** The steps in the order in which a replay shows their outcomes (step-order.ts). */
  readonly list: readonly StepRecord[]
  readonly resultBytes: number
  /** The approximate size of the whole list. */
  readonly bytes: number
  /** True if a step has ended since the last grant, so that the handler has yet to see that. */
  readonly hasUnseenEnd: boolean
  /** The name of the failed step whose error ended the last attempt, or ''. */
  readonly uncaught: string
  /** The end of a restore's lost period, if the job has slept through all of it (RESTORED-4). */
  readonly sleptThroughMs?: number | undefined
  /** True if a redrive has retried a failure after which the handler had taken steps (STEP-12). */
  readonly mayHaveCompensated?: boolean | undefined
}

export const noSteps: Steps = {
  list: [],
  resultBytes: 0,
  bytes: 0,
  hasUnseenEnd: false,
  uncaught: '',
}
