// Estimates the sizes of records, which bound the cache and decide when a flush is due.

import { measureEarlySignals } from '../records/early-signals.ts'
import { logBytes } from '../attempts/attempt-output.ts'
import type { OutcomeList } from '../records/outcome-records.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import type { BufferedRun, ScheduleRecord } from '../records/schedule-records.ts'
import { collectedBytes } from '../tasks/task-rules.ts'

const recordBytes = 200
export const reservationBytes = 100
const bufferedRunBytes = 30
const numberBytes = 9
/** The heap of a decoded outcome. Its stored size is a fifth, but flushes have to bound memory. */
const outcomeBytes = 120

export function estimateScheduleBytes({ spec, template, life }: ScheduleRecord): number {
  const bytes = recordBytes + spec.length + estimateDefinitionBytes(template)
  if (life === undefined) return bytes
  const waiting = life.buffer.length * bufferedRunBytes + bufferedBytes(life.buffer)
  const timeCount = life.runs.length + (life.startedTimes?.length ?? 0)
  return bytes + life.skippedSpec.length + timeCount * numberBytes + waiting
}

export function estimateOutcomeBytes({ outcomes }: OutcomeList): number {
  return recordBytes + outcomes.length * outcomeBytes
}

/** Sums what buffered runs hold of their own: specs that override the template, and signals. */
export function bufferedBytes(buffer: readonly BufferedRun[]): number {
  let bytes = 0
  for (const { definition, withdrawn } of buffer)
    bytes += (definition?.spec.length ?? 0) + measureEarlySignals({ extra: withdrawn })
  return bytes
}

function estimateDefinitionBytes({ spec, extra }: TaskDefinition): number {
  let bytes = spec.length
  if (extra !== undefined) for (const one of extra.callbacks) bytes += one.definition.spec.length
  return bytes
}

export function estimateTaskBytes(task: TaskRecord): number {
  const event = task.extra?.cause?.task.definition.spec.length ?? 0
  let bytes = recordBytes + estimateDefinitionBytes(task.definition) + event + collectedBytes(task)
  bytes += (task.extra?.steps?.bytes ?? 0) + measureEarlySignals(task)
  for (const { response, output, earlierTarget } of task.attempts) {
    bytes += response.length + logBytes(output) + (earlierTarget?.length ?? 0)
  }
  return bytes + logBytes(task.lease?.output) + logBytes(task.extra?.snoozed?.output)
}
