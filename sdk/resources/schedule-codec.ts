// Converts schedules to and from API messages. It adds ids, update masks and convenience fields to
// the generated conversions in sdk/generated.

import {
  type MessageOutputs,
  type Schedule as WireSchedule,
  type ScheduleSpec as WireSpec,
  separateDates,
} from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import {
  checkScheduleInput,
  checkScheduleSettings,
  checkScheduleTimes,
} from '../generated/checks.ts'
import { attemptErrorOf, scheduleFieldsOf } from '../generated/from-wire.ts'
import {
  catchupPolicyPaths,
  scheduleFieldsPaths,
  scheduleFieldsToWire,
  scheduleSpecToWire,
  taskTemplatePaths,
  taskTemplateToWire,
} from '../generated/to-wire.ts'
import type { ScheduleInput, ScheduleSettings, ScheduleTimes } from '../generated/types.ts'
import type { Occurrence, Schedule, TaskTemplate } from './schedule-types.ts'
import { wireChangesOf, withAnyTarget } from '../tasks/task-codec.ts'
import { idFromRequestId, newRequestId } from '../base/task-id.ts'
import { dateOf, maskOf, optionalName, shortName } from '../base/wire-values.ts'

/**
 * Validates a new schedule and converts it to its API message. A missing id is derived from
 * `requestId`.
 */
export function wireScheduleOf(
  input: ScheduleInput,
  requestId: string = newRequestId(),
): WireSchedule & { readonly scheduleId: string } {
  checkScheduleInput(input, '')
  checkTemplate(input.task)
  const wire = scheduleFieldsToWire(separateDates(input))
  // Leave the jitter unset, so that the queue's jitter applies.
  if (!input.jitterMs) wire.jitter = null
  return { ...wire, scheduleId: input.scheduleId || idFromRequestId(requestId) }
}

function checkTemplate(template: TaskTemplate | undefined): void {
  if (template === undefined) {
    throw invalidArgument('task', 'is required: describe the task that each run creates')
  }
  for (const [name, value] of Object.entries(template)) {
    if (name in taskTemplatePaths || value === undefined) continue
    const why = 'applies only to a single task; runs take it from the schedule'
    throw invalidArgument(`task.${name}`, why)
  }
}

/** The update mask of a whole definition. */
export const definitionPaths: readonly string[] = [
  ...new Set(Object.values(scheduleFieldsPaths).map((path) => path.replace(/\..*/, ''))),
]

/** Converts changes to a schedule into the API's message and update mask. */
export function wireScheduleChangesOf(changes: ScheduleSettings): {
  readonly schedule: WireSchedule
  readonly paths: string[]
} {
  checkScheduleSettings(changes, '')
  const { catchup = {}, task, ...plain } = separateDates(changes)
  const paths = [
    ...maskOf(plain, scheduleFieldsPaths),
    ...maskOf(catchup, catchupPolicyPaths).map((path) => `catchup.${path}`),
    ...(task ? wireChangesOf(task).paths.map((path) => `task_template.${path}`) : []),
  ]
  if (paths.length === 0) throw invalidArgument('changes', 'are empty: say what to change')
  const schedule = scheduleFieldsToWire({ ...plain, catchup })
  if (task) schedule.taskTemplate = withAnyTarget(task, taskTemplateToWire)
  return { schedule, paths }
}

/** Converts only a schedule's times, which is enough to preview an unsaved schedule. */
export function wireTimesOf(times: ScheduleTimes): WireSpec {
  checkScheduleTimes(times, '')
  return scheduleSpecToWire(separateDates(times))
}

export function scheduleOf(wire: MessageOutputs['Schedule']): Schedule {
  const fields = scheduleFieldsOf(wire)
  const { webhook, message } = fields.task
  return { ...fields, webhook, message, runCount: fields.stats.runCount }
}

export function toOccurrence(wire: MessageOutputs['Task']): Occurrence | undefined {
  const nominalTime = dateOf(wire.nominalTime)
  if (nominalTime === undefined) return undefined
  return {
    taskId: wire.taskId,
    nominalTime,
    state: shortName('TASK_STATE_', wire.state),
    skipReason: optionalName('SKIP_REASON_', wire.skipReason),
    triggerSource: shortName('TRIGGER_SOURCE_', wire.triggerSource),
    missedCount: wire.missedCount,
    firstMissedTime: dateOf(wire.firstMissedTime),
    endTime: dateOf(wire.endTime),
    attemptCount: wire.attemptCount,
    lastError: wire.lastError ? attemptErrorOf(wire.lastError) : undefined,
    pauseReason: wire.pauseReason || undefined,
    remembered: wire.remembered,
  }
}
