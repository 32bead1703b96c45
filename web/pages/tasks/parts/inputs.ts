// Loads the inputs of the job tasks in a list. Lists are polled without payloads, since a hundred
// of them can have many megabytes. So each input is read once, and again only if its task changes.

import { useEffect, useRef } from 'preact/hooks'
import { path, readWithBody } from '#web/api/api'
import { useLive } from '#web/api/live'
import type { Task } from '#web/messages'
import type { PageProps } from '#web/api/session'
import { idOf } from './cells.ts'
import { formatInputStart } from './input-text.ts'

interface Input {
  /** The etag that the list showed when the input was read. */
  readonly etag: string | undefined
  readonly text: string
}

const batchSize = 100
/** A round of requests ends after this many bytes. The next poll continues with the other rows. */
const roundBytesMax = 4 * 1_024 * 1_024
const everyMs = 5_000

/**
 * Returns a function that gives the beginning of a task's input. It gives '' while that is unknown,
 * and always to a user who may not read payloads.
 */
export function useInputs(
  { route: { namespace }, session }: PageProps,
  tasks: readonly Task[],
): (task: Task) => string {
  const mayRead = session.may('EDITOR', namespace)
  const wanted = mayRead ? tasks.filter(({ target }) => target?.worker?.handler) : []
  const at = path`/v1/namespaces/${namespace}/tasks:batchGet`
  const known = useRef<ReadonlyMap<string, Input>>(new Map())
  const keyOf = (task: Task): string => `${namespace} ${idOf(task)} ${task.createTime}`
  // An error is not shown. The list reports the same trouble, and is useful without its inputs.
  const { value, reload } = useLive(`inputs ${at}`, everyMs, async (signal) => {
    const listed = new Set(wanted.map(keyOf))
    const inputs = new Map([...known.current].filter(([key]) => listed.has(key)))
    const stale = wanted.filter((task) => inputs.get(keyOf(task))?.etag !== task.etag)
    for (let from = 0, bytes = 0; from < stale.length && bytes < roundBytesMax; from += batchSize) {
      const batch = stale.slice(from, from + batchSize)
      const request = { taskIds: batch.map(idOf), view: 'VIEW_FULL' }
      const { results = [] } = await readWithBody<'BatchGetTasksResponse'>(at, request, signal)
      for (const [i, row] of batch.entries()) {
        // A task is missing if it has been deleted, or if the response had no room for it.
        const task = results[i]?.task
        if (task) inputs.set(keyOf(row), { etag: row.etag, text: formatInputStart(task) })
        bytes += (task?.payload?.length ?? 0) + (task?.result?.data?.length ?? 0)
      }
    }
    known.current = inputs
    return inputs
  })
  useEffect(() => void reload(), [wanted.map(keyOf).join()])
  return (task) => value?.get(keyOf(task))?.text ?? ''
}
