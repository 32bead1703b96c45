// Table columns and the detail view of a job's steps.

import type { Message } from '#proto/fields'
import { defineKind, type MessageKind } from '../output/output.ts'
import { enumName, formatElapsed, state, text } from './task-kinds.ts'

const outcomeCharsMax = 80

export const stepKind: MessageKind = defineKind('JobStep', {
  name: 'step',
  plural: 'steps',
  idField: 'name',
  columns: [
    { header: 'STEP', cell: (step) => text(step.name) },
    { header: 'KIND', cell: (step) => enumName('STEP_KIND_', step.kind) },
    { header: 'STATE', cell: (step, show) => state('STEP_STATE_', step.state, show) },
    { header: 'STARTED', cell: (step, show) => show.time(step.startTime) },
    { header: 'LENGTH', cell: formatElapsed },
    { header: 'ATTEMPTS', cell: (step) => text(step.attemptCount) },
    { header: 'OUTCOME', cell: formatOutcome },
    { header: 'TASK', wide: true, cell: (step) => text(step.taskId) },
    { header: 'SENDER', wide: true, cell: (step) => text(step.sender) },
  ],
  details: (step, show) => [
    ['step', text(step.name)],
    ['kind', enumName('STEP_KIND_', step.kind)],
    ['state', state('STEP_STATE_', step.state, show)],
    ['started', show.time(step.startTime)],
    ['end', show.time(step.endTime)],
    ['attempts', text(step.attemptCount)],
    ['task', text(step.taskId)],
    ['sender', text(step.sender)],
    ['result', text(step.result)],
    ['last error', [step.errorType, step.error].filter(Boolean).map(text).join(': ')],
    ...(step.log ?? []).map(({ level, message }, at): [string, string] => [
      at === 0 ? 'log' : '',
      `${enumName('LOG_LEVEL_', level)} ${text(message)}`,
    ]),
  ],
})

export const signalKind: MessageKind = defineKind('SignalTaskResponse', {
  name: 'signal',
  plural: 'signals',
  idField: 'outcome',
  columns: [{ header: 'OUTCOME', cell: ({ outcome }) => enumName('SIGNAL_OUTCOME_', outcome) }],
})

function formatOutcome(step: Message<'JobStep'>): string {
  const hasFailed = step.state === 'STEP_STATE_FAILED' || step.state === 'STEP_STATE_RETRYING'
  const whole = text(hasFailed ? step.error : (step.result ?? step.taskId))
  return whole.length > outcomeCharsMax ? `${whole.slice(0, outcomeCharsMax)}…` : whole
}
