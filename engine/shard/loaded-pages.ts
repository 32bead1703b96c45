// Lets a query read the tasks that an index names without blocking on a cold store. The tasks are
// loaded in small portions, because a query often stops in the middle of an index page.

import type { RaftGroupId } from '#base/brand'
import type { TaskRecord } from '#machine'
import { keys, type ReadView, type Row, splitIntoReads } from '#storage'
import { decodeTask } from './codec/record-codec.ts'
import type { TaskSource } from './state-rows.ts'

const portionSize = 32

/**
 * Yields the entries of `pages` in portions whose tasks have been loaded. `findKey` returns the key
 * of an entry's task, or undefined if the caller will not read it.
 */
export async function* withTasksLoaded<T>(
  { rows }: Pick<TaskSource, 'rows'>,
  pages: AsyncIterable<readonly T[]> | Iterable<readonly T[]>,
  findKey: (entry: T) => string | undefined,
): AsyncGenerator<readonly T[]> {
  for await (const page of pages) {
    for (let at = 0; at < page.length; at += portionSize) {
      const portion = page.slice(at, at + portionSize)
      if (rows?.isCold === true) {
        const taskKeys = portion.flatMap((entry) => findKey(entry) ?? [])
        await rows.loadTasks(taskKeys, 'scan')
      }
      yield portion
    }
  }
}

/** Returns the task's key from an entry of the secondary index or of the dead letters. */
export function decodeTaskKey({ value }: Row): string {
  return keys.decodeLeaseValue(value)
}

/** Loads the tasks of a few entries, all of which the caller will read. */
export async function loadEntries(
  { rows }: Pick<TaskSource, 'rows'>,
  entries: readonly { readonly key: string }[],
): Promise<void> {
  if (rows?.isCold !== true) return
  const taskKeys = entries.map(({ key }) => key)
  await rows.loadTasks(taskKeys, 'scan')
}

/** Yields each entry with its task as a view of the store has it. */
export async function* readFromView<T extends { readonly key: string }>(
  view: Pick<ReadView, 'get' | 'getMany' | 'isCold'>,
  group: RaftGroupId,
  entries: readonly T[],
): AsyncGenerator<[T, TaskRecord | undefined]> {
  for (const some of splitIntoReads(entries)) {
    const storeKeys = some.map(({ key }) => keys.taskKey(group, key))
    const loaded = view.isCold ? await view.getMany(storeKeys, 'scan') : undefined
    for (const [at, entry] of some.entries()) {
      const bytes = loaded === undefined ? view.get(storeKeys[at] as Uint8Array) : loaded[at]
      yield [entry, bytes && decodeTask(bytes, entry.key)]
    }
  }
}
