// `schedctl task create|get|list|update|attempts`.
// Owns: these commands.  Does not: what changes one or many (task-ends.ts), the rest
// (task-life.ts).

import type { Command } from 'commander'
import type { TaskFilter } from '#proto'
import type { TaskChanges } from '#sdk'
import { UsageError } from '../failure.ts'
import { attemptKind, taskKind } from '../kinds.ts'
import { jsonOf } from '../message-json.ts'
import type { Json } from '../output.ts'
import { limitedPages, pagesOf } from '../pages.ts'
import { runCommand, type Session } from '../session.ts'
import {
  addDedupeOptions,
  addExtraOptions,
  dedupeOf,
  type DedupeOptions,
  type ExtraOptions,
  extrasOf,
} from '../task-extra-options.ts'
import { addFilterOptions, type FilterOptions, taskFilterOf } from '../task-filter.ts'
import {
  addTaskOptions,
  assertNew,
  countOf,
  durationOf,
  onlyNamed,
  taskFieldsOf,
  type TaskOptions,
  withoutUndefined,
} from '../task-options.ts'
import { parseMoment } from '../times.ts'
import { noteInFlight, registerTaskEnds } from './task-ends.ts'
import { registerTaskLife } from './task-life.ts'
import { registerTaskReport } from './task-report.ts'

interface WhenOptions {
  readonly at?: string
  readonly in?: string
}

interface WriteOptions {
  readonly requestId?: string
  readonly dryRun?: boolean
}

interface CreateOptions
  extends TaskOptions,
    ExtraOptions,
    DedupeOptions,
    WhenOptions,
    WriteOptions {
  readonly id?: string
  readonly orderingKey?: string
  readonly retention?: string
}

interface UpdateOptions extends TaskOptions, ExtraOptions, WhenOptions, WriteOptions {
  readonly etag?: string
  readonly retention?: string
}

interface ListOptions extends FilterOptions {
  readonly limit: string
  readonly full?: boolean
}

export function registerTask(program: Command): void {
  const task = program.command('task').description('tasks: create, look at, change, cancel')
  registerCreate(task)
  registerUpdate(task)
  registerTaskLife(task)
  registerTaskEnds(task)
  registerTaskReport(task)
  task
    .command('get <id>')
    .description('show a task')
    .action((id: string, _: object, command: Command) => runCommand(command, (s) => get(s, id)))
  addFilterOptions(task.command('list').description('list tasks; without a filter all of them'))
    .option('--limit <count>', 'at most so many; 0: all', '500')
    .option('--full', 'with payloads, headers, metadata and results')
    .addHelpText(
      'after',
      `
Examples:
  schedctl task list --state failed --status 5xx --ended-from "2027-01-31T00:00:00Z"
  schedctl task list -l team=a --due-until "in 1h" -o wide`,
    )
    .action((options: ListOptions, command: Command) =>
      runCommand(command, (s) => list(s, options)),
    )
  task
    .command('attempts <id>')
    .description('list the attempts of a task')
    .action((id: string, _: object, command: Command) =>
      runCommand(command, (s) => attempts(s, id)),
    )
}

function registerCreate(task: Command): void {
  const create = task.command('create').description('create a task; without a time it is due now')
  addDedupeOptions(addExtraOptions(addTaskOptions(create)))
    .option('--id <id>', 'its id; without one it gets a new one')
    .option('--ordering-key <key>', 'those with one key run one after the other, in their order')
    .option('--at <time>', 'when: RFC 3339, or relative as in --in')
    .option('--in <duration>', 'how long from now, for example 10s or 1m30s')
    .option('--retention <duration>', 'how long it is kept after its end')
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
    .option('--dry-run', 'only check')
    .action((options: CreateOptions, command: Command) =>
      runCommand(command, (s) => createIt(s, options)),
    )
}

function registerUpdate(task: Command): void {
  const update = task.command('update <id>').description('change what is named, nothing else')
  addExtraOptions(addTaskOptions(update))
    .option('--at <time>', 'when: RFC 3339, or relative as in --in')
    .option('--in <duration>', 'how long from now, for example 10s or 1m30s')
    .option('--retention <duration>', 'how long it is kept after its end')
    .option('--etag <etag>', 'only if the task is as it was then')
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
    .option('--dry-run', 'only check')
    .action((id: string, options: UpdateOptions, command: Command) =>
      runCommand(command, (s) => updateIt(s, id, options)),
    )
}

async function createIt(session: Session, options: CreateOptions): Promise<void> {
  assertNew('a task', options)
  const fields = await changesOf(options)
  const { wireTaskOf } = await import('#sdk')
  const { id: taskId, orderingKey } = options
  const dedupe = dedupeOf(options)
  const wire = wireTaskOf({ ...fields, ...withoutUndefined({ taskId, orderingKey, dedupe }) })
  const { namespace } = session.settings
  const validateOnly = options.dryRun === true
  const request = { task: { ...wire, namespace }, validateOnly }
  const answer = await session.call('CreateTask', request, { requestId: options.requestId })
  if (validateOnly) {
    session.out.note(`task ${wire.taskId || '(a new id)'} would be created (dry run: nothing was)`)
    return
  }
  const task = await jsonOf('Task', answer.task)
  const before = dedupe === undefined ? 'from an earlier try' : 'with this dedupe key'
  if (answer.deleted) {
    const gone = `task/${String(task['taskId'])} was made by an earlier try, and deleted since`
    session.out.note(`${gone}; to make it anew, use another --request-id`)
    return
  }
  const verb = answer.existing ? `was there already, ${before}` : 'created'
  const due = session.out.show.time(task['scheduleTime'])
  await session.out.done(taskKind, task, `task/${String(task['taskId'])} ${verb}, due ${due}`)
}

async function changesOf(
  options: TaskOptions & ExtraOptions & WhenOptions & { readonly retention?: string },
): Promise<TaskChanges> {
  const retentionMs = durationOf(options.retention, '--retention')
  return {
    ...(await taskFieldsOf(options)),
    ...extrasOf(options),
    ...whenOf(options),
    ...withoutUndefined({ retentionMs }),
  }
}

function whenOf({ at, in: delay }: WhenOptions): Pick<TaskChanges, 'at' | 'delayMs'> {
  if (at !== undefined && delay !== undefined) {
    throw new UsageError('give --at or --in, not both', 'each says when it is due', 'drop one')
  }
  if (at !== undefined) return parseMoment(at, '--at')
  const delayMs = durationOf(delay?.replace(/^(in +|\+)/, ''), '--in')
  return withoutUndefined({ delayMs })
}

async function get(session: Session, taskId: string): Promise<void> {
  const { namespace } = session.settings
  const answer = await session.call('GetTask', { namespace, taskId })
  await session.out.one(taskKind, await jsonOf('Task', answer.task))
}

async function list(session: Session, options: ListOptions): Promise<void> {
  const limit = countOf(options.limit, '--limit') ?? 0
  const filter = await taskFilterOf(options)
  const { full = false } = options
  await session.out.list(taskKind, await taskPages(session, { filter, limit, full }))
}

async function taskPages(
  session: Session,
  options: { readonly filter: TaskFilter; readonly limit: number; readonly full: boolean },
): Promise<AsyncGenerator<Json[]>> {
  const { namespace } = session.settings
  const { filter, limit, full } = options
  const { toJson } = await import('#proto')
  const view = full ? 'VIEW_FULL' : 'VIEW_BASIC'
  return limitedPages(session, limit, async (page) => {
    const request = { namespace, ...page, filter, view } as const
    const { tasks, nextPageToken } = await session.call('ListTasks', request)
    return { items: tasks.map((task) => toJson('Task', task) as Json), nextPageToken }
  })
}

async function updateIt(session: Session, taskId: string, options: UpdateOptions): Promise<void> {
  const changes = await changesOf(options)
  if (Object.keys(changes).length === 0) {
    throw new UsageError(
      'nothing to change',
      'no option says what',
      'name it, for example --in 10m or --priority 9',
    )
  }
  const { wireChangesOf } = await import('#sdk')
  const { task, paths: fields } = wireChangesOf(changes)
  const paths = onlyNamed(fields, options)
  const { namespace } = session.settings
  const validateOnly = options.dryRun === true
  const answer = await session.call(
    'UpdateTask',
    {
      task: { ...task, namespace, taskId, etag: options.etag ?? '' },
      updateMask: { paths },
      validateOnly,
    },
    { requestId: options.requestId },
  )
  if (validateOnly) {
    session.out.note(`task ${taskId} would be changed (dry run: it was not)`)
    return
  }
  const json = await jsonOf('Task', answer.task)
  await session.out.done(taskKind, json, `task/${taskId} changed: ${paths.join(', ')}`)
  noteInFlight(session, answer.inFlightAttempt, 'with the old definition')
}

async function attempts(session: Session, taskId: string): Promise<void> {
  const { namespace } = session.settings
  const { toJson } = await import('#proto')
  const pages = pagesOf(async (page) => {
    const request = { namespace, taskId, ...page, view: 'VIEW_FULL' as const }
    const { attempts: found, nextPageToken } = await session.call('ListAttempts', request)
    return { items: found.map((attempt) => toJson('Attempt', attempt) as Json), nextPageToken }
  })
  await session.out.list(attemptKind, pages)
}
