// Reads the tasks that a handler has started, with all their descendants. A copy of the handler's
// task starts tasks of its own, which need not be the same.

import { hash } from 'node:crypto'
import type { RaftGroupId } from '#base/brand'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { groupBarrierOf, type Stage, sumTally, type TaskRecord } from '#machine'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import { readAwaited } from './awaited-tasks.ts'

export interface FamilySource {
  readonly context: ShardContext
  readonly shard: RaftGroupId
  readonly call: CallContext
}

/** The tasks that a handler has started, by the work that they do. */
export interface StartedWork {
  readonly byContent: ReadonlyMap<string, Pick<TaskRecord, 'key' | 'state'>>
  /** This is false if some records are gone, or if there were too many to read. */
  readonly isComplete: boolean
}

/** A list of dead letters may have to read this many tasks for each parent's copy. */
const comparedTasksMax = 2_000

export async function* walkDescendants(
  source: FamilySource,
  task: TaskRecord,
  stage: Stage,
): AsyncGenerator<TaskRecord> {
  if (countChildren(task, stage) === 0) return
  const query = { task, shard: source.shard, stage, states: [], limit: operationLimits.pageMax }
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await readAwaited(source.context, { ...query, after }, source.call)
    for (const child of page.tasks) {
      yield child
      yield* walkDescendants(source, child, 'before')
      yield* walkDescendants(source, child, 'started')
    }
    after = page.next
  }
}

export async function readStartedWork(
  source: FamilySource,
  task: TaskRecord,
): Promise<StartedWork> {
  const byContent = new Map<string, Pick<TaskRecord, 'key' | 'state'>>()
  let [readCount, expectedCount] = [0, countChildren(task, 'started')]
  for await (const descendant of walkDescendants(source, task, 'started')) {
    const { key, state } = descendant
    const content = hashContent(descendant)
    // If several tasks have the same content, the work is done only once all have completed.
    if (state !== 'COMPLETED' || !byContent.has(content)) byContent.set(content, { key, state })
    expectedCount += countChildren(descendant, 'before') + countChildren(descendant, 'started')
    readCount += 1
    if (readCount === comparedTasksMax) break
  }
  return { byContent, isComplete: readCount === expectedCount }
}

/** Identifies a task's work by its target and payload. A child's name is often only a position. */
export function hashContent({ definition }: TaskRecord): string {
  const { target, payload } = decodeSpec(definition.spec)
  return hash('sha256', JSON.stringify(target) + hash('sha256', payload))
}

export function countChildren({ extra }: TaskRecord, stage: Stage): number {
  const family = extra?.family
  const barrier = stage !== 'before' ? family?.[stage] : family && groupBarrierOf(family)
  return barrier === undefined ? 0 : sumTally(barrier)
}
