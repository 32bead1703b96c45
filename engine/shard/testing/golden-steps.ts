// The commands and the record of a job with steps, for the test of stored formats.

import type { BlameStep, SaveStep, SignalTask, StepReport, Steps } from '#machine'

const step: StepReport = {
  name: 'bill',
  kind: 'CALL',
  state: 'COMPLETED',
  result: Buffer.from('7'),
  error: 'declined',
  errorType: 'CardError',
  startedAtMs: 5,
  endedAtMs: 6,
  task: 'default/b',
  log: [{ number: 1, atMs: 5, level: 'INFO', message: 'hi' }],
}

export const savedStep: SaveStep = {
  type: 'SaveStep',
  key: 'default/a',
  token: 9,
  step,
  child: undefined,
}
export const blamedStep: BlameStep = { type: 'BlameStep', key: 'default/a', token: 9, name: 'bill' }

export const sentSignal: SignalTask = {
  type: 'SignalTask',
  key: 'default/a',
  name: 'approval',
  result: Buffer.from('true'),
  sender: { actor: 'ada', requestHash: 7 },
}

export const storedSteps: Steps = {
  list: [{ ...step, token: 9, attemptCount: 2, stepCountAtChange: 3 }],
  resultBytes: 4,
  bytes: 99,
  hasUnseenEnd: true,
  uncaught: 'bill',
}
