// The cells of task tables. Most have a second, dimmed line of details, which keeps the number of
// columns low.

import { type ComponentChildren, h } from 'preact'
import { breakable, pill, relativeTime } from '#web/controls/controls'
import type { CsvColumns } from '#web/text/csv'
import { skipText, targetText, formatEnum } from '#web/text/format'
import type { Task } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { pairLines } from '#web/controls/form-input'
import { findActiveWait, waitText } from './family.ts'
import { causeText, nameTaskState } from './words.ts'
import { plural } from '#web/text/wording'

export const idOf = ({ taskId = '' }: Task): string => taskId

export function noteLine(...text: ComponentChildren[]): ComponentChildren {
  return h('div', { class: 'note cell-note' }, text)
}

export function targetLine(task: Task, before = ''): ComponentChildren {
  return clippedLine(before + targetText(task.target))
}

/** Renders the beginning of a task's input, which `useInputs` provides. */
export function inputLine(text: string): ComponentChildren {
  return text && noteLine(h('span', { class: 'one-line input', title: text }, text))
}

function clippedLine(text: string): ComponentChildren {
  return noteLine(h('span', { class: 'one-line', title: text }, text))
}

/**
 * Renders a task's title, which begins with its job if it has one. A child is called by its name,
 * because its id is only a hash.
 */
export function taskTitle(task: Task): ComponentChildren {
  const job = task.target?.worker?.handler
  if (!job) return breakable(idOf(task))
  const own = h('span', { class: 'own-name' }, breakable(task.parent?.name ?? idOf(task)))
  return [breakable(job), ' ', own]
}

/** Returns the same title as plain text. */
export function formatTaskTitle(task: Task): string {
  const job = task.target?.worker?.handler
  return job ? `${job} ${task.parent?.name ?? idOf(task)}` : idOf(task)
}

/** Renders a link to a task, and below it what the title leaves out. */
export function nameCell(route: Route, task: Task): ComponentChildren {
  const { parent, target } = task
  const link = h('a', { href: linkTo(route, { page: 'tasks', id: idOf(task) }) }, taskTitle(task))
  if (!target?.worker?.handler) return [link, targetLine(task, parent && `${parent.name}: `)]
  return [link, parent && clippedLine(`in ${parent.taskId}`)]
}

export function stateCell(task: Task): ComponentChildren {
  const { steps, skipReason, lastError, attemptCount = 0, eventCount } = task
  const events = eventCount && plural(eventCount, 'event')
  const attempts = attemptCount > 1 ? plural(attemptCount, 'attempt') : ''
  const cause = !task.snoozed && lastError && causeText(lastError.kind, lastError.httpStatus)
  const step = steps && task.state !== 'TASK_STATE_COMPLETED' && `step ${steps.lastName}`
  const note = [skipText(skipReason), waitText(task), step, events, cause, attempts]
    .filter(Boolean)
    .join(', ')
  return [
    pill(nameTaskState(task)),
    note && noteLine(h('span', { title: lastError?.message }, note)),
  ]
}

export function timeCell(time: string | undefined): ComponentChildren {
  return h('span', { class: 'unbroken' }, relativeTime(time))
}

/** Renders the time at which a task ended, or otherwise the time at which it is due. */
export function dueCell(task: Task): ComponentChildren {
  const { state, endTime, nextAttemptTime, scheduleTime } = task
  // A skip may be recorded long after its scheduled time.
  if (state === 'TASK_STATE_SKIPPED') return timeCell(scheduleTime)
  const awaitsOthers = findActiveWait(task) !== undefined || nameTaskState(task) === 'waiting'
  return timeCell(awaitsOthers ? undefined : (endTime ?? nextAttemptTime ?? scheduleTime))
}

/** The columns of the CSV download. */
export const taskColumns: CsvColumns<Task> = {
  id: idOf,
  state: ({ state }) => formatEnum(state, 'TASK_STATE'),
  queue: ({ queue }) => queue,
  target: ({ target }) => target?.webhook?.url ?? targetText(target),
  schedule: ({ scheduleId }) => scheduleId,
  created: ({ createTime }) => createTime,
  due: (task) => (findActiveWait(task) ? undefined : task.scheduleTime),
  ended: ({ endTime }) => endTime,
  attempts: ({ attemptCount = 0 }) => attemptCount,
  'last status': ({ lastError, result }) => lastError?.httpStatus ?? result?.httpStatus,
  'last error': ({ lastError }) => lastError?.message,
  labels: ({ labels }) => pairLines(labels).join(', '),
}
