// Reads all tasks, schedules and queues as users see them, and compares two such readings.

import assert from 'node:assert/strict'
import type { Message } from '#proto/fields'
import type { DrivenNode } from './driven-node.ts'

export type Task = Message<'Task'>
export type Schedule = Message<'Schedule'>

/** One record. Exactly one of `task`, `schedule` and `queue` is set. */
export interface Entry {
  /** The kind and the id, such as `task/order-1`. */
  readonly name: string
  readonly task?: Task
  readonly schedule?: Schedule
  readonly queue?: Message<'Queue'>
}

export type Snapshot = ReadonlyMap<string, Entry>

/** A record that was created has no `before`, and one that was deleted has no `after`. */
export interface Change {
  readonly name: string
  readonly before: Entry | undefined
  readonly after: Entry | undefined
  readonly paths: readonly string[]
}

export async function takeSnapshot(node: DrivenNode): Promise<Snapshot> {
  const all = { pageSize: 1_000, view: 'VIEW_FULL' }
  const tasks: Task[] = []
  let pageToken = ''
  do {
    const page = await node.call('ListTasks', { ...all, pageToken })
    tasks.push(...(page.tasks ?? []))
    pageToken = page.nextPageToken ?? ''
  } while (pageToken !== '')
  const { schedules = [], nextPageToken } = await node.call('ListSchedules', all)
  assert.equal(nextPageToken, undefined)
  const { queues = [] } = await node.call('ListQueues', {})
  const entries: Entry[] = [
    ...tasks.map((task) => ({ name: `task/${task.taskId}`, task })),
    ...schedules.map((schedule) => ({ name: `schedule/${schedule.scheduleId}`, schedule })),
    ...queues.map((queue) => ({ name: `queue/${queue.queueId}`, queue })),
  ]
  return new Map(entries.map((entry) => [entry.name, entry]))
}

export function listTasks(snapshot: Snapshot): Task[] {
  return [...snapshot.values()].flatMap(({ task }) => task ?? [])
}

export const stateOf = (task: Task | undefined): string =>
  task?.state?.replace('TASK_STATE_', '') ?? ''

export const recordOf = (entry: Entry | undefined): object =>
  entry?.task ?? entry?.schedule ?? entry?.queue ?? {}

/** Lists the task's parent, its grandparent and so on, as far as they still exist. */
export function listAncestors(snapshot: Snapshot, { parent }: Task): Task[] {
  const found = parent && snapshot.get(`task/${parent.taskId}`)?.task
  return found ? [found, ...listAncestors(snapshot, found)] : []
}

/** Maps paths such as `retryPolicy.maxAttempts` to values in JSON. A list is a single value. */
export function flatten(record: object, prefix = ''): Map<string, string> {
  return new Map(
    Object.entries(record).flatMap(([name, value]: [string, unknown]): [string, string][] =>
      typeof value === 'object' && value !== null && !Array.isArray(value)
        ? [...flatten(value, `${prefix}${name}.`)]
        : [[prefix + name, JSON.stringify(value)]],
    ),
  )
}

export function listDifferentPaths(one: object, other: object): string[] {
  if (JSON.stringify(one) === JSON.stringify(other)) return []
  const [a, b] = [flatten(one), flatten(other)]
  return [...new Set([...a.keys(), ...b.keys()])].filter((path) => a.get(path) !== b.get(path))
}

export function listChanges(earlier: Snapshot, later: Snapshot): Change[] {
  return [...new Set([...earlier.keys(), ...later.keys()])].flatMap((name) => {
    const [before, after] = [earlier.get(name), later.get(name)]
    const paths = listDifferentPaths(recordOf(before), recordOf(after))
    // READY is not stored. A task shows it once its shard's clock has passed its due time, which
    // may be a moment after the request that made it due. A real change would raise its version.
    const hasOnlyComeDue = paths.join() === 'state' && stateOf(after?.task) === 'READY'
    return paths.length === 0 || hasOnlyComeDue ? [] : { name, before, after, paths }
  })
}
