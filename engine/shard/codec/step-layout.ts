// Declares the stored layouts of a job's steps, in its record and in commands.

import {
  type Signal,
  type SignalSender,
  stepKinds,
  type StepRecord,
  type StepReport,
  type Steps,
  stepStates,
} from '#machine'
import { logLine } from './definition-codec.ts'
import {
  bytes,
  flag,
  layout,
  listOf,
  number,
  oneOf,
  optional,
  recordLayout,
  text,
} from './layout.ts'

const reportFields = {
  name: text,
  kind: oneOf(stepKinds, 'step kind'),
  state: oneOf(stepStates, 'step state'),
  result: bytes,
  error: text,
  errorType: text,
  startedAtMs: number,
  endedAtMs: number,
  task: text,
  log: listOf(logLine),
}

const sequence = optional(number, { since: 15 })

export const stepReport = layout<StepReport>({ ...reportFields, sequence })

const backoff = layout<NonNullable<StepRecord['backoff']>>({
  untilMs: number,
  attemptCount: number,
  agesFromMs: number,
})

export const signalSender = layout<SignalSender>({ actor: text, requestHash: number })

export const signal = recordLayout<Signal>(4, {
  name: text,
  result: bytes,
  sender: signalSender,
  arrivedAtMs: number,
})

const stepRecord = recordLayout<StepRecord>(18, {
  ...reportFields,
  token: number,
  attemptCount: number,
  stepCountAtChange: number,
  isUnseen: optional(flag, { since: 15, none: 0 }),
  sequence,
  backoff: optional(backoff, { since: 15 }),
  sender: optional(signalSender, { since: 15 }),
  isTimeoutFinal: optional(flag, { since: 16, none: 0 }),
})

export const steps = recordLayout<Steps>(7, {
  list: listOf(stepRecord),
  resultBytes: number,
  bytes: number,
  hasUnseenEnd: flag,
  uncaught: text,
  sleptThroughMs: optional(number, { since: 14 }),
  mayHaveCompensated: optional(flag, { since: 15, none: 0 }),
})
