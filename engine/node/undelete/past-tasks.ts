// Selects tasks from the shards of a past moment, and converts them to the requests that create
// them again. They go through the ordinary API, so the running cluster checks their queues,
// secrets, quotas and dedupe keys as it does for any new task.
//   UNDELETE-2. A task is put back under its old id, and is not due before its old due time.
//   UNDELETE-3. A group is put back whole or not at all. Leaving out the children that have run
//       would change what their parent and their followers receive.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { parseTaskFilter } from '#engine/api/tasks/filter-input'
import { Violations } from '#engine/kernel/violations'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { decodeTask } from '#engine/shard/codec/record-codec'
import { createTaskMatcher } from '#engine/shard/query/task-filter'
import { taskToWire } from '#engine/shard/task-output'
import {
  ancestorsOf,
  type Barrier,
  exclusiveKeyOf,
  groupBarrierOf,
  hasEnded,
  idOf,
  keyPrefix,
  mayStillRun,
  stateAt,
  sumTally,
  type TaskRecord,
} from '#machine'
import { apiCodec, type GroupPolicy, type Task, type TaskFilter } from '#proto'
import { keys, type StateStore } from '#storage'
import type { GroupMember, TaskCandidate, TaskSelection } from './candidates.ts'

/** The maximum number of tasks that one undelete selects, including the members of groups. */
export const undeleteTasksMax = 1_000_000

type Place = Pick<TaskCandidate, 'shard' | 'key'>

export class PastTasks {
  private readonly store: StateStore
  private readonly shards: readonly RaftGroupId[]
  private readonly atMs: number

  constructor(store: StateStore, shards: readonly RaftGroupId[], atMs: number) {
    this.store = store
    this.shards = shards
    this.atMs = atMs
  }

  /** Selects the unfinished tasks and dead letters that matched the filter at the moment. */
  async select(namespace: string, given: TaskFilter): Promise<TaskSelection> {
    const v = new Violations()
    const codec = apiCodec('TaskFilter')
    const filter = parseTaskFilter({ v, field: 'filter' }, codec.decode(codec.encode(given)))
    v.check()
    const matcher = createTaskMatcher(filter)
    const matches = (task: TaskRecord): boolean =>
      matcher(task, { state: stateAt(task, this.atMs), nowMs: this.atMs })
    const found: (readonly [candidate: TaskCandidate, number: number])[] = []
    let [endedCount, selectedCount] = [0, 0]
    for await (const [shard, task] of this.scan(namespace)) {
      if (!matches(task)) continue
      if (!mayStillRun(task)) {
        endedCount += 1
        continue
      }
      const root = ancestorsOf({ read: (key) => this.read({ shard, key }) }, task).at(-1)
      if (root !== undefined && mayStillRun(root) && matches(root)) continue
      const candidate = this.describe(shard, task, root)
      found.push([candidate, task.number])
      selectedCount += 1 + (candidate.members?.length ?? 0)
      if (selectedCount <= undeleteTasksMax) continue
      throw new Error(`more than ${undeleteTasksMax} tasks match; use several narrower filters`)
    }
    found.sort(([a, one], [b, other]) => a.dueMs - b.dueMs || one - other)
    return { candidates: found.map(([candidate]) => candidate), endedCount }
  }

  /** Builds the task to create. For a group, that is its parent. */
  buildTask(place: Place): Task {
    return this.toRequest(this.require(place), place.shard)
  }

  /** Returns a group's policy, and whether it was sealed at the moment. */
  describeGroup(place: Place): { policy: GroupPolicy; isSealed: boolean } {
    const barrier = defined(findGroupBarrier(this.require(place)), 'a group has a barrier')
    return { policy: toPolicy(barrier), isSealed: barrier.state !== 'OPEN' }
  }

  buildMember(place: Place): GroupMember {
    const task = this.require(place)
    const { link, before } = defined(task.extra?.family, 'a member has a family')
    const { name, after, parentKey } = defined(link, 'a member has a parent')
    const barrier = findGroupBarrier(task)
    const child = {
      name,
      task: { ...this.toRequest(task, place.shard), taskId: '' },
      after: [...after],
      runIfFailed: after.length > 0 && before?.toleratedFailures === -1,
      group: barrier === undefined ? null : toPolicy(barrier),
    }
    const isSealed = barrier !== undefined && barrier.state !== 'OPEN'
    return { id: idOf(task.key), parentId: idOf(parentKey), child, isSealed }
  }

  private async *scan(namespace: string): AsyncGenerator<readonly [RaftGroupId, TaskRecord]> {
    for (const shard of this.shards) {
      const range = keys.taskRange(shard, { prefix: keyPrefix(namespace) })
      for await (const page of this.store.scan(range)) {
        for (const { value } of page) yield [shard, decodeTask(value)]
      }
    }
  }

  private read({ shard, key }: Place): TaskRecord | undefined {
    const stored = this.store.get(keys.taskKey(shard as RaftGroupId, key))
    return stored && decodeTask(stored)
  }

  private require(place: Place): TaskRecord {
    return defined(this.read(place), 'a selected task is in the store')
  }

  private describe(shard: number, task: TaskRecord, root: TaskRecord | undefined): TaskCandidate {
    const { key, number, createdAtMs } = task
    const obstacle = findObstacle(task, root)
    const isGroup = obstacle === undefined && findGroupBarrier(task) !== undefined
    const group = isGroup ? this.listMembers(shard, task) : undefined
    const ofMembers = group?.hasProgress ? 'some of its children had started or ended' : undefined
    return {
      key,
      id: idOf(key),
      shard,
      incarnation: `${shard}-${number}-${createdAtMs}`,
      dueMs: chooseDueMs(task),
      members: group?.members,
      dedupeKey: exclusiveKeyOf(task)?.key,
      obstacle: group?.isWhole === false ? 'some of its children were already gone' : obstacle,
      progress: describeProgress(task) ?? ofMembers,
    }
  }

  /** Lists the descendants that were added to a group, but not those that a handler started. */
  private listMembers(shard: number, root: TaskRecord) {
    const members: string[] = []
    let [hasProgress, isWhole] = [false, true]
    const parents = [root]
    // The loop also visits the inner groups that it appends.
    for (const parent of parents) {
      const children: string[] = []
      for (let key = parent.extra?.family?.lastChild ?? ''; key !== ''; ) {
        const child = this.read({ shard, key })
        const link = child?.extra?.family?.link
        if (child === undefined || link?.parentNumber !== parent.number) break
        key = link.previous
        if (link.stage !== 'before') continue
        children.push(child.key)
        hasProgress ||= hasEnded(child) || describeProgress(child) !== undefined
        if (findGroupBarrier(child) !== undefined) parents.push(child)
      }
      isWhole &&= children.length === sumTally(defined(findGroupBarrier(parent), 'it is a group'))
      for (const key of children.toReversed()) members.push(key)
    }
    return { members, hasProgress, isWhole }
  }

  private toRequest(task: TaskRecord, shard: number): Task {
    const wire = taskToWire(task, { shard, clockMs: this.atMs, full: true })
    const dueMs = chooseDueMs(task)
    // A digest comes back as a plain task with its events as the payload. Any other task must not
    // replace or edit a task that holds its dedupe key now.
    const dedupe =
      wire.dedupe === null || wire.eventCount > 0
        ? null
        : ({ ...wire.dedupe, onConflict: 'DEDUPE_CONFLICT_REJECT', maxWait: null } as const)
    return {
      // The types of responses and requests differ only in whether their lists are read-only.
      ...(wire as Task),
      etag: '',
      // Like a redrive, a dead letter starts now. Its old time may be past its start deadline.
      scheduleTime: task.state === 'FAILED' && dueMs <= this.atMs ? null : toTimestamp(dueMs),
      jitter: wire.orderingKey === '' ? wire.jitter : null,
      dedupe,
    }
  }
}

function findGroupBarrier({ extra }: TaskRecord): Barrier | undefined {
  return extra?.family && groupBarrierOf(extra.family)
}

function toPolicy({ toleratedFailures, timeoutMs }: Barrier): GroupPolicy {
  return { toleratedFailures, timeout: toDuration(timeoutMs) }
}

/**
 * A task that waited for a retry or was snoozed comes back at the end of that wait. With an
 * ordering key it keeps its first due time instead, because that is its place in the order.
 */
function chooseDueMs({ state, definition, nextAttemptAtMs, extra }: TaskRecord): number {
  const hasWaited = state === 'RETRYING' || (extra?.snoozeCount ?? 0) > 0
  const keepsTime = !hasWaited || definition.extra?.orderingKey !== undefined
  return keepsTime ? definition.fireAtMs : Math.max(definition.fireAtMs, nextAttemptAtMs)
}

function findObstacle({ origin, extra }: TaskRecord, root?: TaskRecord): string | undefined {
  if (origin !== undefined) {
    return `it is a run of schedule ${idOf(origin.scheduleKey)}; use "schedctl schedule backfill"`
  }
  if (extra?.cause !== undefined) return 'it is a callback, which only its task can create'
  const parentKey = root?.key ?? extra?.family?.link?.parentKey
  return parentKey && `it comes back only with its whole group, ${idOf(parentKey)}`
}

function describeProgress({ state, lease, extra }: TaskRecord): string | undefined {
  if (state === 'FAILED') return 'it was a dead letter'
  if (lease !== undefined) return 'it was running'
  if (extra?.family?.started !== undefined) return 'its handler had started children'
  return extra?.family?.before?.state === 'FORCED' ? 'it had been told to run now' : undefined
}
