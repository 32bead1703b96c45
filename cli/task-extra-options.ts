// Options of single tasks that schedules do not share: dedupe key, jitter and callbacks.

import type { TaskChanges, TaskInput } from '#sdk'
import type { Options } from './command.ts'
import { jitterModeNames } from './schedule-options.ts'
import { needsOption } from './task-options.ts'
import { durationOf } from './times.ts'
import { nameOf, withoutUndefined } from './values.ts'

export const extraOptions = {
  '--jitter <duration>': 'delay the task by up to this duration',
  '--jitter-mode <mode>': 'stable (default; derived from the id) or random',
  '--on-success <url>': 'webhook to notify when the task is COMPLETED',
  '--on-failure <url>': 'webhook to notify when the task is FAILED, EXPIRED or SKIPPED',
}

export const conflictNames = ['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE'] as const

/** For `create` only: a dedupe key cannot be changed. */
export const dedupeOptions = {
  '--dedupe-key <key>': 'allow only one task with this key in the queue',
  '--dedupe-window <duration>': 'how long the key is reserved (default: until the task ends)',
  '--dedupe-max-wait <duration>': 'with debounce: longest delay after the first request',
  '--on-duplicate <what>': 'reject (default), return-existing, replace (if not started), debounce',
}

export function extrasOf(
  options: Options<typeof extraOptions>,
): Pick<TaskChanges, 'jitter' | 'callbacks'> {
  const { jitter, jitterMode, onSuccess, onFailure } = options
  const maxMs = durationOf(jitter, '--jitter')
  const mode = nameOf(jitterMode, '--jitter-mode', jitterModeNames)
  if (maxMs === undefined && mode !== undefined)
    throw needsOption('--jitter-mode', '--jitter', '30s')
  const callbacks = [
    ...(onSuccess === undefined ? [] : [{ events: ['SUCCESS'], webhook: onSuccess } as const]),
    ...(onFailure === undefined
      ? []
      : [{ events: ['DEAD_LETTER', 'MISSED'], webhook: onFailure } as const]),
  ]
  return {
    ...(maxMs === undefined ? {} : { jitter: { maxMs, ...withoutUndefined({ mode }) } }),
    ...(callbacks.length === 0 ? {} : { callbacks }),
  }
}

export function dedupeOf(options: Options<typeof dedupeOptions>): TaskInput['dedupe'] {
  const { dedupeKey: key } = options
  const windowMs = durationOf(options.dedupeWindow, '--dedupe-window')
  const onConflict = nameOf(options.onDuplicate, '--on-duplicate', conflictNames)
  const maxWaitMs = durationOf(options.dedupeMaxWait, '--dedupe-max-wait')
  if (key !== undefined) return { key, ...withoutUndefined({ windowMs, onConflict, maxWaitMs }) }
  if (maxWaitMs !== undefined) throw needsOption('--dedupe-max-wait', '--dedupe-key', 'order-1')
  if (windowMs !== undefined) throw needsOption('--dedupe-window', '--dedupe-key', 'order-1')
  if (onConflict !== undefined) throw needsOption('--on-duplicate', '--dedupe-key', 'order-1')
  return undefined
}
