// `schedctl task cancel|run|delete|rerun`, by id or by filter, and `schedctl task label|policy`.

import type { TaskState } from '#sdk'
import { nameState } from '#proto/fields'
import {
  announce,
  announceTasks,
  parseBulkOptions,
  bulkOptions,
  countCancellable,
  isByFilter,
} from '../options/bulk.ts'
import { UsageError } from '../process/failure.ts'
import { command, type Options, repeatable } from '../session/command.ts'
import { parsePolicyChange, policyOptions } from '../options/policy-options.ts'
import { assertChanges } from '../options/request-options.ts'
import { enumName, taskKind } from '../views/task-kinds.ts'
import { followOperation } from '../session/operation-wait.ts'
import { parsePairs } from '../input/name-value-pairs.ts'
import type { Session } from '../session/session.ts'
import {
  endedStates,
  cancellableStates,
  liveStates,
  parseTaskFilter,
  taskFilterOptions,
  taskStates,
} from '../options/task-filter.ts'
import { refuseSkipWithIds, repairOptions } from './redrive-notes.ts'
import { noteInFlight } from './task.ts'

const selection = { noun: 'task', filters: taskFilterOptions }
const selectOptions = { ...taskFilterOptions, '--all': 'select all tasks', ...bulkOptions }
const idOrFilterOptions = {
  ...selectOptions,
  '--etag <etag>': 'proceed only if the task still has this etag (ids only)',
}

const waitingStates = ['PENDING', 'RETRYING'] as const

export const taskBulkCommands = [
  command({
    usage: 'cancel [ids...]',
    summary: 'cancel tasks, so that no further attempt starts',
    options: idOrFilterOptions,
    examples: ['task cancel order-1', 'task cancel --queue mail --dry-run'],
    notes:
      'A dead letter is cancelled if you give its id, or --state failed. Other filters skip it.',
    async run(session, options, ids) {
      const { call, write, done, out, namespace } = session
      if (isByFilter(ids, options, selection)) {
        const filter = await parseTaskFilter(options)
        const count = () => countCancellable(session, filter)
        await announce(session, { verb: 'cancels', noun: 'task' }, count)
        const request = { namespace, filter, options: parseBulkOptions(options) }
        return await followOperation(session, await call('BulkCancelTasks', request), options)
      }
      if (options.dryRun) return await preview(session, ids, 'cancelled', cancellableStates)
      const { etag = '', reason = '' } = options
      for (const taskId of ids) {
        const response = await write('CancelTask', { namespace, taskId, etag, reason })
        const state = enumName('TASK_STATE_', response.task?.state)
        const hadEnded = ['COMPLETED', 'FAILED', 'EXPIRED', 'SKIPPED'].includes(state)
        const outcome = hadEnded ? `had already ended: ${state}` : 'cancelled'
        await done(taskKind, response.task, `task/${taskId} ${outcome}`)
        noteInFlight(out, response, 'continues until it is aborted')
        const { parent, awaited, started } = response.task ?? {}
        const hasChildren = started || (awaited && !parent?.after.length)
        if (hasChildren)
          out.note(`its unfinished children are cancelled ${hadEnded ? 'now' : 'too'}`)
      }
    },
  }),
  command({
    usage: 'run [ids...]',
    summary: 'make waiting tasks due now',
    options: idOrFilterOptions,
    examples: ['task run order-1', 'task run -l team=a --rate 50 --wait'],
    notes: 'A task that waits for other tasks stops waiting if you give its id. Filters skip it.',
    async run(session, options, ids) {
      const { call, write, done, namespace } = session
      if (isByFilter(ids, options, selection)) {
        const request = await prepareBulk(session, options, 'runs', waitingStates)
        return await followOperation(session, await call('BulkRunTasks', request), options)
      }
      if (options.dryRun) return await preview(session, ids, 'made due now', waitingStates)
      for (const taskId of ids) {
        const { task } = await write('RunTask', { namespace, taskId, etag: options.etag ?? '' })
        const isOver = task?.started && task.state === 'TASK_STATE_COMPLETED'
        const outcome = isOver ? 'completed without its children' : 'is due now'
        await done(taskKind, task, `task/${taskId} ${outcome}`)
        const awaited = task?.steps?.awaitedSignal
        if (awaited)
          session.out.note(`its wait for the signal ${awaited} goes on; "task signal" ends it`)
      }
    },
  }),
  command({
    usage: 'delete [ids...]',
    summary: 'delete the records of finished tasks',
    options: {
      ...idOrFilterOptions,
      '--force': 'cancel unfinished tasks first (ids only)',
      '--allow-missing': 'succeed even if a task does not exist (ids only)',
    },
    examples: ['task delete order-1 --force', 'task delete --state completed --ended-until now'],
    async run(session, options, ids) {
      const { call, write, out, namespace } = session
      if (isByFilter(ids, options, selection)) {
        if (options.force) {
          throw new UsageError(
            '--force applies only to ids',
            'a filter deletes only finished tasks',
            'drop --force; to delete the others too, first run "task cancel --wait" with that filter',
          )
        }
        const request = await prepareBulk(session, options, 'deletes', endedStates)
        return await followOperation(session, await call('BulkDeleteTasks', request), options)
      }
      const { etag = '', force = false, allowMissing = false, dryRun } = options
      if (dryRun) return await preview(session, ids, 'deleted', force ? taskStates : endedStates)
      for (const taskId of ids) {
        const response = await write('DeleteTask', { namespace, taskId, etag, force, allowMissing })
        out.note(`task/${taskId} deleted`)
        noteInFlight(out, response, 'is being aborted')
      }
    },
  }),
  command({
    usage: 'label',
    summary: 'set or remove labels of many tasks',
    options: {
      ...selectOptions,
      '--set <key=value>': repeatable('label to set'),
      '--remove <key>': repeatable('label to remove'),
    },
    examples: ['task label --queue mail --set team=a --remove old --wait'],
    async run(session, { set = [], remove = [], ...options }) {
      isByFilter([], options, selection)
      assertChanges([...set, ...remove], '--set team=a or --remove old')
      const setLabels = parsePairs(set, '--set') ?? {}
      const bulk = await prepareBulk(session, options, 'changes labels of', liveStates)
      const request = { ...bulk, setLabels, removeLabels: remove }
      await followOperation(session, await session.call('BulkUpdateTaskLabels', request), options)
    },
  }),
  command({
    usage: 'policy',
    summary: 'give unfinished tasks a new timeout or retry policy',
    options: { ...selectOptions, ...policyOptions },
    examples: ['task policy --queue reports --attempt-timeout 2m --wait'],
    async run(session, options) {
      isByFilter([], options, selection)
      const policy = parsePolicyChange(options)
      assertChanges(Object.keys(policy), '--attempt-timeout 2m or --max-attempts 10')
      const bulk = await prepareBulk(session, options, 'sets the policy of', liveStates)
      const started = await session.call('BulkUpdateTaskPolicy', { ...bulk, ...policy })
      await followOperation(session, started, options)
    },
  }),
  command({
    usage: 'rerun [ids...]',
    summary: 'run finished tasks again, as copies with new ids',
    options: { ...selectOptions, ...policyOptions, ...repairOptions },
    examples: [
      'task rerun --payload-field customer=acme --attempt-timeout 2m --dry-run',
      'task rerun order-1',
    ],
    notes:
      'By default a filter selects completed and failed tasks, at 10 per second. Failed members ' +
      'of groups and failed runs are redriven. A filter skips tasks that already have a copy.',
    async run(session, options, ids) {
      const { call, out, namespace } = session
      if (!isByFilter(ids, options, selection)) {
        refuseSkipWithIds(options)
        return await rerunByIds(session, options, ids)
      }
      const filter = await parseTaskFilter(options)
      const { force = false, skipCompensated = false } = options
      const bulk = { namespace, filter, force, skipCompensated, options: parseBulkOptions(options) }
      const started = await call('BulkRerunTasks', { ...bulk, ...parsePolicyChange(options) })
      await followOperation(session, started, options)
      const label = `schedd/rerun=${started.operation?.operationId}`
      if (!options.dryRun) out.note(`"schedctl task list -l ${label}" lists the copies, if any`)
    },
  }),
]

async function rerunByIds(
  { call, write, done, namespace }: Session,
  options: Options<typeof bulkOptions & typeof policyOptions & typeof repairOptions>,
  ids: readonly string[],
): Promise<void> {
  const validateOnly = options.dryRun === true
  const force = options.force === true
  const request = { namespace, validateOnly, force, ...parsePolicyChange(options) }
  // An id that is given twice must not get two copies.
  const distinct = new Set(ids)
  // After a refusal halfway, the same command with --force would copy the first tasks again.
  for (const taskId of distinct.size > 1 && !validateOnly && !force ? distinct : [])
    await call('RerunTask', { ...request, taskId, validateOnly: true })
  for (const taskId of distinct) {
    const { task } = await write('RerunTask', { ...request, taskId })
    const copied = validateOnly ? 'copied' : `copied to task/${task?.taskId}`
    const outcome = task?.taskId === taskId ? 'redriven in its place' : copied
    await done(
      taskKind,
      task,
      `task/${taskId} ${validateOnly ? `would be ${outcome} (dry run)` : outcome}`,
    )
  }
}

/** Prints the number of matches and returns the request. */
async function prepareBulk(
  session: Session,
  options: Options<typeof selectOptions>,
  verb: string,
  states: readonly TaskState[],
) {
  const filter = await parseTaskFilter(options)
  await announceTasks(session, filter, { verb, states })
  return { namespace: session.namespace, filter, options: parseBulkOptions(options) }
}

/** A dry run with ids shows each task, and whether its state allows the change. */
async function preview(
  { call, done, namespace }: Session,
  ids: readonly string[],
  verb: string,
  states: readonly string[],
): Promise<void> {
  for (const taskId of ids) {
    const { task } = await call('GetTask', { namespace, taskId })
    const state = enumName('TASK_STATE_', task?.state)
    const isForced = states === waitingStates && task?.lastError?.kind === 'FAILURE_KIND_DEPENDENCY'
    const would = states.includes(state) || isForced ? 'would' : 'would not'
    await done(
      taskKind,
      task,
      `task/${taskId}, ${nameState(task ?? {})}, ${would} be ${verb} (dry run)`,
    )
  }
}
