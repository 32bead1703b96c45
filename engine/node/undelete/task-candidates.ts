// Judges each task that `schedctl backup undelete --at` has selected, by its last record: whether
// it can come back, whether that would repeat work, and whether somebody wanted it gone.
//   UNDELETE-4. A task that was cancelled on purpose is not put back unless the user asks for it.
//       A time does not say which call was the mistake. So a cancel by id always counts as
//       intended, a forced delete by id does if a bulk operation has removed other selected tasks,
//       and a bulk cancel does if there were several.

import {
  ancestorsOf,
  hasEnded,
  idOf,
  isKnownDone,
  mayKeyBeUsed,
  sumTally,
  type TaskRecord,
  taskStates,
  findSuperseder,
  listLineage,
  occurrenceKey,
} from '#machine'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import type { TaskCandidate } from './candidates.ts'
import { chooseDueMs, findGroupBarrier } from './past-tasks.ts'
import type { ReplayedShard } from './replayed-shard.ts'
import { rewindCancel, type TaskSelection } from './task-selection.ts'

interface Evidence {
  readonly shard: ReplayedShard
  readonly selection: TaskSelection
  readonly hasBulkRemoval: boolean
  readonly hasSeveralCancels: boolean
}

/** Lists the candidates in the order in which they must be created to keep their ordering keys. */
export async function listTaskCandidates(
  shards: readonly ReplayedShard[],
  selection: TaskSelection,
): Promise<TaskCandidate[]> {
  const hasBulkRemoval = shards.some(({ log }) => log.hasBulkRemoval)
  const hasSeveralCancels =
    new Set(shards.flatMap(({ log }) => [...log.cancellingOperations])).size > 1
  const { atMoment } = selection
  const earlier = Map.groupBy(atMoment.keys(), (key) => atMoment.get(key))
  const found: (readonly [candidate: TaskCandidate, number: number])[] = []
  for (const shard of shards) {
    const evidence = { shard, selection, hasBulkRemoval, hasSeveralCancels }
    const selected = new Set(earlier.get(shard.id))
    for (const { key, by, isWanted } of shard.log.tasks.values()) {
      if (isWanted && (by !== 'other' || shard.read(key)?.extra?.cancelMark)) selected.add(key)
    }
    for (const key of selected) {
      const task = shard.read(key)
      const root = task && ancestorsOf(shard, task).at(-1)
      if (task === undefined || (root && selected.has(root.key) && standsFor(root, task))) continue
      found.push([await describe(evidence, task, root), task.number])
    }
  }
  found.sort(([a, one], [b, other]) => a.dueMs - b.dueMs || one - other)
  return found.map(([candidate]) => candidate)
}

/** A member comes back with its root, except for a dead letter that the root has tolerated. */
function standsFor(root: TaskRecord, member: TaskRecord): boolean {
  return root.state !== 'COMPLETED' || member.state !== 'FAILED'
}

async function describe(
  evidence: Evidence,
  last: TaskRecord,
  root: TaskRecord | undefined,
): Promise<TaskCandidate> {
  const { shard, selection } = evidence
  const { key, number, createdAtMs } = last
  const task = rewindCancel(last, selection.atMs)
  const obstacle = findObstacle(task, root)
  const isGroup = obstacle === undefined && findGroupBarrier(task) !== undefined
  const group = isGroup ? await listMembers(evidence, task) : undefined
  const isRemoved = shard.isRemoved(key)
  const cancelledBy = shard.log.isRevoked(last) ? undefined : last.extra?.cancelMark?.operation
  const isHalfDone =
    group?.progress !== undefined ||
    (task.extra?.family?.started ?? task.extra?.steps ?? task.extra?.earlySignals) !== undefined
  const isDeadLetter = task.state === 'FAILED' && shard.log.tasks.get(key)?.by !== 'other'
  const resumes = isHalfDone && cancelledBy !== undefined && obstacle === undefined
  return {
    key,
    id: idOf(key),
    shard: shard.id,
    incarnation: `${shard.id}-${number}-${createdAtMs}`,
    dueMs: chooseDueMs(task),
    members: group?.members,
    isKept: !isRemoved && shard.isComplete,
    hasRecord: isRemoved && (isDeadLetter || resumes),
    cancelledBy,
    intent: describeIntent(evidence, last),
    hasCancelledMember: group?.hasCancelledMember === true,
    obstacle: group?.isWhole === false ? 'some of its children were already gone' : obstacle,
    repeat: describeProgress(task) ?? group?.progress ?? describeDoubt(shard, task),
  }
}

/** Lists the descendants that were added to a group, but not those that a handler started. */
async function listMembers({ shard, selection }: Evidence, root: TaskRecord) {
  const countChildren = (task: TaskRecord): number => {
    const barrier = findGroupBarrier(task)
    return barrier === undefined ? 0 : sumTally(barrier)
  }
  const found: Pick<TaskRecord, 'key' | 'number'>[] = []
  let [hasProgress, hasCancelledMember, expectedCount] = [false, false, countChildren(root)]
  for await (const last of shard.scanFamily(root.key)) {
    const line = [last, ...ancestorsOf(shard, last)]
    if (line.pop()?.number !== root.number) continue
    if (line.some(({ extra }) => extra?.family?.link?.stage !== 'before')) continue
    const member = rewindCancel(last, selection.atMs)
    const isCancelledApart =
      member.state === 'CANCELLED' ||
      shard.log.cancelledById.has(last.number) ||
      (last.endReason === 'CANCELLED_BY_CLIENT' &&
        last.extra?.cancelMark?.operation !== root.extra?.cancelMark?.operation)
    hasCancelledMember ||= isCancelledApart
    hasProgress ||= isCancelledApart || hasEnded(member) || describeProgress(member) !== undefined
    expectedCount += countChildren(member)
    found.push({ key: member.key, number: member.number })
  }
  return {
    // Parents and predecessors are older than the tasks that name them.
    members: found.sort((a, b) => a.number - b.number).map(({ key }) => key),
    isWhole: found.length === expectedCount,
    progress: hasProgress ? 'part of the group has run or ended' : undefined,
    hasCancelledMember,
  }
}

/** Says why the task counts as cancelled on purpose, if it does (UNDELETE-4). */
function describeIntent(evidence: Evidence, last: TaskRecord): string | undefined {
  if (hasEnded(last) && last.state !== 'CANCELLED') return undefined
  const { log } = evidence.shard
  const { endNote, cancelMark } = last.extra ?? {}
  if (log.cancelledById.has(last.number)) {
    return `it was cancelled by its id${endNote ? ` (${endNote})` : ''}`
  }
  if (cancelMark !== undefined && evidence.hasSeveralCancels) {
    return `one of several operations cancelled it; use "schedctl op undo ${cancelMark.operation}"`
  }
  const isForced = !hasEnded(last) && log.tasks.get(last.key)?.by === 'client'
  return isForced && evidence.hasBulkRemoval ? 'it was deleted by its id, not in bulk' : undefined
}

function findObstacle(task: TaskRecord, root: TaskRecord | undefined): string | undefined {
  const { origin, extra, state } = task
  if (origin !== undefined && origin.run === undefined && extra?.lineage !== undefined) {
    const runId = idOf(occurrenceKey(origin.scheduleKey, origin.nominalMs))
    return `it is the copy of a schedule's run; use "schedctl task rerun ${runId}"`
  }
  if (origin !== undefined) {
    return `it is a run of schedule ${idOf(origin.scheduleKey)}; use "schedctl schedule trigger --nominal-time"`
  }
  if (extra?.cause !== undefined) return 'it is a callback, which only its task can create'
  if (state === 'EXPIRED') return 'it has expired since'
  if (state === 'CANCELLED' || extra?.isReplaced === true) return 'a newer task has replaced it'
  const parentKey = root?.key ?? extra?.family?.link?.parentKey
  return parentKey && `it comes back only with its whole group, ${idOf(parentKey)}`
}

function describeProgress(task: TaskRecord): string | undefined {
  const { state, extra } = task
  if (state === 'COMPLETED' || isKnownDone(task)) return 'it has run since'
  if (taskStates[state].isLeased) return 'it was running'
  // A new task's key is its id, which the receiver may know from this task's earlier content.
  if (extra?.revision?.keyIndex) {
    return 'it loses its renewed idempotency key, so its receiver may drop it as a repeat'
  }
  if (state === 'FAILED') return 'it was a dead letter'
  if (extra?.steps !== undefined) return 'it had stored steps'
  if (extra?.earlySignals !== undefined) return 'it had got signals'
  if (extra?.family?.started !== undefined) return 'its handler had started children'
  // The new task gets another stamp, so its receiver would not take it for a repeat (RECEIVER-15).
  if (mayKeyBeUsed(task) && splitSpec(task.definition.spec).webhook !== undefined) {
    return 'its receiver may have processed an earlier attempt'
  }
  return extra?.family?.before?.state === 'FORCED' ? 'it had been told to run now' : undefined
}

function describeDoubt(shard: ReplayedShard, task: TaskRecord): string | undefined {
  const { log, isComplete } = shard
  if (findSuperseder(task, listLineage(shard, task))) return 'its work has been run again since'
  if (log.isSuperseded(task)) return 'another task with its dedupe key has run since'
  return isComplete ? undefined : 'the archive is incomplete, so it may have run since'
}
