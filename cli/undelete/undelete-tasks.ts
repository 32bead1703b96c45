// Puts the missing tasks of a past moment back into the running cluster. The order of the steps
// matters (UNDELETE-1): first find which tasks are missing, and only then read the archive up to
// the present. A task that was missing by then cannot have run later than the archive shows.

import type { LaterHistory, TaskCandidate } from '#engine'
import { apiCodec, type Task, type TaskFilter } from '#proto'
import { spanToMs } from '../input/times.ts'
import { TaskValidator } from './task-validator.ts'
import { undeleteGroup } from './undelete-group.ts'
import {
  catchRefusal,
  readPresent,
  Refusal,
  splitIntoBatches,
  toRefusal,
  type UndeleteRun,
  type Verdict,
} from './undelete-run.ts'

const batchCountMax = 500

export interface TaskChoices {
  readonly filter: TaskFilter
  /** If true, tasks are put back even if that repeats work. */
  readonly reruns: boolean
  readonly skipsOverdue: boolean
}

interface Comparison {
  readonly missing: TaskCandidate[]
  /** The groups that an interrupted undelete may have left open. */
  readonly open: TaskCandidate[]
  readonly existing: Verdict[]
}

/** Yields the results in batches, as they become known. */
export async function* undeleteTasks(
  run: UndeleteRun,
  choices: TaskChoices,
): AsyncGenerator<readonly Verdict[]> {
  const { session, moment, remarks } = run
  const { candidates, endedCount } = await moment.tasks.select(session.namespace, choices.filter)
  if (endedCount > 0) remarks.add(`Tasks that had already ended are not put back: ${endedCount}.`)
  const { missing, open, existing } = await compareWithCluster(run, candidates)
  yield existing
  const validator = new TaskValidator(session)
  for (const group of open) yield [await undeleteGroup(run, group, validator, { isResumed: true })]
  if (missing.length === 0) return
  const present = await readPresent(session)
  const history = await moment.readLaterHistory({ tasks: missing, schedules: [] }, present)
  const skipped: Verdict[] = []
  const wanted: TaskCandidate[] = []
  for (const candidate of missing) {
    const repeat = choices.reruns ? undefined : describeRepeat(candidate, history)
    const isLate = choices.skipsOverdue && candidate.dueMs <= present.nowMs
    const detail = candidate.obstacle ?? repeat ?? (isLate ? 'it is overdue' : undefined)
    if (detail === undefined) wanted.push(candidate)
    else skipped.push({ id: candidate.id, result: 'skipped', detail })
    if (repeat !== undefined && detail === repeat) {
      remarks.add('--rerun also puts back the tasks that have run, or may have.')
    }
  }
  yield skipped
  const describe = (candidate: TaskCandidate): string => {
    const repeat = describeRepeat(candidate, history)
    const isOverdue = candidate.dueMs <= present.nowMs
    if (isOverdue) remarks.add('Overdue tasks run at once, unless you give --skip-overdue.')
    const time = new Date(candidate.dueMs).toISOString()
    const due = `${isOverdue ? 'overdue since' : 'due at'} ${time}`
    return repeat === undefined ? due : `${due}; it runs again, although ${repeat}`
  }
  const plain = wanted.filter(({ members }) => members === undefined)
  yield* createPlainTasks(run, plain, validator, describe)
  for (const group of wanted.filter(({ members }) => members !== undefined)) {
    yield [await undeleteGroup(run, group, validator, { note: describe(group) })]
  }
}

async function compareWithCluster(
  { session, atMs, remarks }: UndeleteRun,
  candidates: readonly TaskCandidate[],
): Promise<Comparison> {
  const found: Comparison = { missing: [], open: [], existing: [] }
  for (const batch of splitIntoBatches(candidates, batchCountMax)) {
    const taskIds = batch.map(({ id }) => id)
    const request = { namespace: session.namespace, taskIds, view: 'VIEW_BASIC' } as const
    const { results } = await session.call('BatchGetTasks', request)
    for (const [at, candidate] of batch.entries()) {
      const { task, error } = results[at] ?? {}
      if (!task && toRefusal(error).code !== 'TASK_NOT_FOUND') throw new Error(error?.message)
      if (!task) {
        found.missing.push(candidate)
        continue
      }
      const isOpen = task.state === 'TASK_STATE_PENDING' && task.awaited?.sealed === false
      if (isOpen && candidate.members !== undefined && spanToMs(task.createTime) > atMs) {
        found.open.push(candidate)
        continue
      }
      const state = task.state.replace('TASK_STATE_', '')
      if (state === 'CANCELLED') {
        remarks.add('To bring back a task that was cancelled, delete it and run this again.')
      }
      found.existing.push({ id: candidate.id, result: 'exists', detail: state })
    }
  }
  return found
}

/** Says why putting a task back could repeat work, or returns undefined if it cannot. */
function describeRepeat({ key, shard, progress, members }: TaskCandidate, history: LaterHistory) {
  if (progress !== undefined) return progress
  if (history.started.has(key)) return `${members ? 'part of the group' : 'it'} has run since`
  if (history.superseded.has(key)) return 'another task with its dedupe key has run since'
  if (!history.unknownShards.has(shard)) return undefined
  return 'the archive is incomplete, so it may have run since'
}

/** Returns the refusal of each task, or undefined where it was created. */
async function createBatch(
  { call, namespace }: UndeleteRun['session'],
  tasks: Task[],
): Promise<(Refusal | undefined)[]> {
  const answer = await catchRefusal(call('BatchCreateTasks', { namespace, tasks }))
  if (answer instanceof Refusal) return tasks.map(() => answer)
  return answer.results.map(({ error }) => (error === null ? undefined : toRefusal(error)))
}

async function* createPlainTasks(
  { session, moment, isDryRun }: UndeleteRun,
  candidates: readonly TaskCandidate[],
  validator: TaskValidator,
  describe: (candidate: TaskCandidate) => string,
): AsyncGenerator<readonly Verdict[]> {
  const codec = apiCodec('Task')
  // Payloads may be large, so they are read only for one batch at a time.
  function* buildItems() {
    for (const candidate of candidates) yield { candidate, task: moment.tasks.buildTask(candidate) }
  }
  const measure = ({ task }: { task: Task }): number => codec.encode(task).length
  for (const batch of splitIntoBatches(buildItems(), batchCountMax, measure)) {
    const tasks = batch.map(({ task }) => task)
    const refusals = isDryRun ? [] : await createBatch(session, tasks)
    if (isDryRun) for (const task of tasks) refusals.push(await validator.check(task))
    yield batch.map(({ candidate }, at): Verdict => {
      const { id } = candidate
      const refusal = refusals[at]
      if (refusal === undefined) return { id, result: 'undeleted', detail: describe(candidate) }
      if (refusal.code === 'TASK_EXISTS') return { id, result: 'exists', detail: '' }
      const result = refusal.code === 'DEDUPE_KEY_HELD' ? 'skipped' : 'failed'
      return { id, result, detail: refusal.message }
    })
  }
}
