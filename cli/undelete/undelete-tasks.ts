// Puts back the tasks that `backup undelete` has found missing. Tasks that are to run from the
// start are created through the ordinary API, and the others come back as records.

import type { TaskCandidate } from '#engine'
import { apiCodec, type Task, type TaskFilter } from '#proto'
import { spanToMs } from '../input/times.ts'
import { restoreCandidates } from './restore-candidates.ts'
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
  /** If true, tasks are put back even if they were cancelled on purpose (UNDELETE-4). */
  readonly includesCancelled: boolean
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
  const present = await readPresent(session)
  const { candidates, endedCount } = await moment.findTasks(
    session.namespace,
    choices.filter,
    present,
  )
  if (endedCount > 0)
    remarks.add(`Tasks that had already ended are put back only with their groups: ${endedCount}.`)
  const { missing, open, existing } = await compareWithCluster(run, candidates)
  yield existing
  const validator = new TaskValidator(session)
  for (const group of open) yield [await undeleteGroup(run, group, validator, { isResumed: true })]
  if (missing.length === 0) return
  const { nowMs } = await readPresent(session)
  const skipped: Verdict[] = []
  const wanted: TaskCandidate[] = []
  const restored: TaskCandidate[] = []
  for (const candidate of missing) {
    const { id, cancelledBy, intent, repeat } = candidate
    const way = chooseWay(candidate, choices, nowMs)
    if (way === 'create') wanted.push(candidate)
    else if (way === 'restore') restored.push(candidate)
    else {
      skipped.push({ id, result: 'skipped', detail: way.skip })
      if (way.skip === repeat)
        remarks.add('--rerun also puts back the tasks that have run, or may have.')
      if (way.skip === intent)
        remarks.add('--include-cancelled also puts back what was cancelled on purpose.')
    }
    if (cancelledBy !== undefined)
      remarks.add(`Operation ${cancelledBy} had cancelled some of these tasks.`)
  }
  yield skipped
  yield* restoreCandidates(run, restored)
  const describe = (candidate: TaskCandidate): string => {
    const { repeat } = candidate
    const isOverdue = candidate.dueMs <= nowMs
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
      if (!task && candidate.isKept) {
        // A task that the archive still shows has only just gone, and may have run (UNDELETE-1).
        found.existing.push({
          id: candidate.id,
          result: 'skipped',
          detail: 'it has only just gone',
        })
        continue
      }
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
      if (state === 'CANCELLED') remarks.add(adviseOnCancelled(candidate))
      found.existing.push({ id: candidate.id, result: 'exists', detail: state })
    }
  }
  return found
}

function adviseOnCancelled({ cancelledBy: id }: TaskCandidate): string {
  if (id !== undefined) return `"schedctl op undo ${id}" brings back the tasks that it cancelled.`
  return 'To bring back a task that was cancelled, delete it and run this with --include-cancelled.'
}

function chooseWay(
  { intent, obstacle, repeat, hasRecord, hasCancelledMember, cancelledBy, dueMs }: TaskCandidate,
  { reruns, includesCancelled, skipsOverdue }: TaskChoices,
  nowMs: number,
): 'create' | 'restore' | { readonly skip: string } {
  if (intent !== undefined && !includesCancelled) return { skip: intent }
  const ofMember =
    hasCancelledMember && !includesCancelled ? 'one of its members was cancelled' : undefined
  const hindrance = obstacle ?? ofMember ?? (reruns ? undefined : repeat)
  if (hindrance !== undefined && !hasRecord) return { skip: hindrance }
  const staysDead = hindrance !== undefined && cancelledBy === undefined
  if (skipsOverdue && dueMs <= nowMs && !staysDead) return { skip: 'it is overdue' }
  return hindrance === undefined ? 'create' : 'restore'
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
