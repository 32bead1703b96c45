// Keeps the dedupe keys of different jobs apart. A job is a worker's handler that an application
// has declared. The API decides whether a task belongs to one, and says so in the command.
//   DEDUPE-2. A job's task is a duplicate only of a task with the same handler.
//
// A job has its own form of each key. Plain tasks use the shared form, and so did a job's tasks
// before it was declared. Both forms are on one shard, because the id follows from the shared one.

import type { CreateTask } from '../command.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'

/** Finds the task that holds a key. It returns null if only the reservation is left of it. */
export type HolderLookup = (key: string) => TaskRecord | null | undefined

/** Builds a job's own form of a dedupe key. The user's text still follows the first newline. */
export function buildJobDedupeKey(shared: string, handler: string): string {
  const at = shared.indexOf('\n')
  return `${shared.slice(0, at)}=${handler}${shared.slice(at)}`
}

/** Chooses the form of the shared dedupe key under which the command looks for a duplicate. */
export function chooseDedupeKey(
  { definition, isJob }: Pick<CreateTask, 'definition' | 'isJob'>,
  shared: string,
  findHolder: HolderLookup,
): string {
  const handler = definition.extra?.handler
  if (!handler) return shared
  const own = buildJobDedupeKey(shared, handler)
  // A window stays in force when its job is removed, or reaches a node that does not know it yet.
  if (findHolder(own) !== undefined) return own
  if (isJob !== true) return shared
  // A window that was opened before the job was declared stays in force too.
  return findHolder(shared)?.definition.extra?.handler === handler ? shared : own
}

/**
 * Returns the handler of an existing task if the new definition has another, or '' if the existing
 * task has none at all.
 */
export function findOtherHandler(task: TaskRecord, wanted: TaskDefinition): string | undefined {
  const handler = task.definition.extra?.handler ?? ''
  return handler === (wanted.extra?.handler ?? '') ? undefined : handler
}
