// `schedctl task create|update|reschedule|retry|report`.

import type { MessageOutputs } from '#proto'
import { command, mayBeEmpty, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { missingOptionError } from '../options/field-options.ts'
import { assertChanges, parseDue, parseDueTimestamp, flags } from '../options/request-options.ts'
import { taskKind, describeWait } from '../views/task-kinds.ts'
import { chooseContentType, lacksContentType, mergeCallbacks } from '../options/kept-settings.ts'
import { chooseNewIds } from '../options/new-id.ts'
import { toProtoJson, Output } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import {
  assertTarget,
  newTaskOptions,
  parseTaskOptions,
  taskOptions,
} from '../options/task-options.ts'
import { parseOptionalDuration, msToSpan } from '../input/times.ts'
import { readInputText, readPayload } from '../input/values.ts'
import { checkDeadLetter, findDeadLetter, forceOption } from './redrive-notes.ts'

const definitionOptions = { ...taskOptions, ...flags.requestId, ...flags.validate }

export const fileOptions = {
  '-f, --file <file>':
    'create a task for each row of CSV or JSON Lines (- is stdin); options are defaults',
  '--payload-columns <names>': 'columns for the JSON payload: id,total:number,paid:boolean',
  '--at-columns <names>': 'two columns that together give the due time: date,time',
  '--other-columns <use>': 'what to do with unknown columns: payload or ignore',
  '--date-order <order>': 'how to read a date such as 01/02/2035: dmy, mdy or ymd',
  '--decimal <mark>': 'how to read a number such as 1.250: point or comma',
}

const moveCaveat = '; its success cancels the move, since the new time applies only to a retry'

const reportOptions = {
  '--result <text>': mayBeEmpty('report success with this result: text or @file'),
  '--fail <message>': 'report a failure',
  '--permanent': 'with --fail: do not retry',
  '--within <duration>': 'still running: extend the deadline for the report',
  '--progress <text>': 'still running: report progress',
}

export const taskCommands = [
  command({
    usage: 'create',
    summary: 'create a task; without a time it is due now',
    options: {
      '--id <id>': 'task id (default: generated)',
      ...definitionOptions,
      ...newTaskOptions,
      ...fileOptions,
    },
    async run(session, options) {
      const { call, out, namespace } = session
      if (options.file !== undefined) {
        const { createTasks } = await import('../task-file/create-tasks.ts')
        return await createTasks(session, options.file, options)
      }
      assertNoColumns(options)
      assertTarget('a task', options)
      const { task } = await parseTaskOptions(options, { isNew: true })
      const { requestId, id } = await chooseNewIds(options.requestId)
      const { dedupe, orderingKey } = task
      // With a dedupe or ordering key the server picks the id, so that the task is stored on the
      // key's shard.
      const taskId = options.id ?? (dedupe || orderingKey ? '' : id)
      const validateOnly = options.dryRun === true
      const request = { task: { ...task, namespace, taskId }, validateOnly }
      const response = await call('CreateTask', request, { requestId })
      const name = `task/${response.task?.taskId}`
      if (validateOnly) {
        out.note(`task ${taskId || '(a new id)'} would be created (dry run)`)
      } else if (response.deleted) {
        const remedy = 'to create it again, use another --request-id'
        out.note(`${name} was created by an earlier request and has since been deleted; ${remedy}`)
      } else {
        const cause = dedupe === undefined ? 'from an earlier request' : 'with this dedupe key'
        const replaces = /_(?:REPLACE|DEBOUNCE)$/.test(String(dedupe?.onConflict))
        const found = `already exists ${cause}${replaces ? ' and has the new definition' : ''}`
        const eventCount = response.task?.eventCount ?? 0
        const joined = `has ${eventCount} event${eventCount === 1 ? '' : 's'}`
        const isEvent = dedupe?.onConflict === 'DEDUPE_CONFLICT_COLLECT' && eventCount > 0
        const outcome = response.existing ? (isEvent ? joined : found) : 'created'
        await reportDue(out, response.task, `${name} ${outcome}`)
      }
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a task',
    options: { ...definitionOptions, ...flags.newKey, ...flags.etag },
    async run({ call, write, done, out, namespace }, options, taskId) {
      const { task: changes, paths } = await parseTaskOptions(options)
      const newIdempotencyKey = options.newKey === true
      const changed = newIdempotencyKey ? [...paths, 'idempotency key'] : paths
      assertChanges(changed, '--in 10m or --priority 9')
      if (paths.includes('callbacks') || lacksContentType(options)) {
        const { task: stored } = await call('GetTask', { namespace, taskId })
        changes.callbacks = mergeCallbacks(stored?.callbacks ?? [], changes.callbacks ?? [])
        if (lacksContentType(options)) {
          changes.contentType = chooseContentType(stored?.contentType ?? '', changes)
        }
      }
      const { dryRun: validateOnly = false, etag = '' } = options
      const task = { ...changes, namespace, taskId, etag }
      const request = { task, updateMask: { paths }, validateOnly, newIdempotencyKey }
      const response = await write('UpdateTask', request)
      if (validateOnly) return out.note(`task ${taskId} would be changed (dry run)`)
      await done(taskKind, response.task, `task/${taskId} changed: ${changed.join(', ')}`)
      const caveat = (options.at ?? options.in) === undefined ? '' : moveCaveat
      noteInFlight(out, response, `continues with the old definition${caveat}`)
    },
  }),
  command({
    usage: 'reschedule <id>',
    summary: 'change when a task, or its next attempt, is due',
    options: { ...flags.due, ...flags.etag, ...flags.requestId },
    examples: ['task reschedule order-1 --in 2h'],
    async run({ write, out, namespace }, { etag = '', ...options }, taskId) {
      const due = parseDue(options)
      if (due === undefined) {
        throw new UsageError(
          'no time was given',
          '--at or --in is required',
          'add for example --in 10m',
        )
      }
      const when =
        'at' in due
          ? { scheduleTime: msToSpan(due.at.getTime()) }
          : { delay: msToSpan(due.delayMs) }
      const response = await write('RescheduleTask', { namespace, taskId, etag, ...when })
      await reportDue(out, response.task, `task/${taskId} moved`)
      noteInFlight(out, response, `continues${moveCaveat}`)
    },
  }),
  command({
    usage: 'retry <id>',
    summary: 'run a FAILED task again, now or at a given time',
    options: { ...flags.due, ...flags.etag, ...flags.requestId, ...forceOption },
    examples: ['task retry order-1 --in 10m'],
    async run(session, { etag = '', ...options }, taskId) {
      const { write, done, namespace } = session
      const scheduleTime = parseDueTimestamp(options)
      const force = options.force === true
      const letter = await findDeadLetter(session, taskId)
      if (letter !== undefined) await checkDeadLetter(session, letter, options)
      const { task } = await write('RetryTask', { namespace, taskId, etag, scheduleTime, force })
      await done(taskKind, task, `task/${taskId} requeued`)
    },
  }),
  command({
    usage: 'report <token>',
    summary: 'report on an attempt that its receiver accepted with 202; success by default',
    options: reportOptions,
    notes: "The token is the webhook's task-report-token header; - reads it from stdin.",
    run: reportAttempt,
  }),
]

export function assertNoColumns(options: Options<typeof fileOptions>): void {
  if (options.payloadColumns) throw missingOptionError('--payload-columns', '--file', 'tasks.csv')
  if (options.atColumns) throw missingOptionError('--at-columns', '--file', 'tasks.csv')
  if (options.otherColumns) throw missingOptionError('--other-columns', '--file', 'tasks.csv')
  if (options.dateOrder) throw missingOptionError('--date-order', '--file', 'tasks.csv')
  if (options.decimal) throw missingOptionError('--decimal', '--file', 'tasks.csv')
}

export async function reportDue(out: Output, task: object | null, summary: string): Promise<void> {
  const json = await toProtoJson('Task', task)
  const due = describeWait(json) || `due ${out.show.time(json['scheduleTime'])}`
  await out.done(taskKind, json, `${summary}, ${due}`)
}

export function noteInFlight(
  out: Output,
  { inFlightAttempt: attempt }: Pick<MessageOutputs['UpdateTaskResponse'], 'inFlightAttempt'>,
  fate: string,
): void {
  if (attempt === null) return
  const where = attempt.executor && ` on ${attempt.executor}`
  out.note(`attempt ${attempt.attemptNumber} is in flight${where} and ${fate}`)
}

async function reportAttempt(
  { call, out }: Session,
  { result, fail, permanent = false, within, progress }: Options<typeof reportOptions>,
  token: string,
): Promise<void> {
  const isRunning = within !== undefined || progress !== undefined
  if ([result !== undefined, fail !== undefined, isRunning].filter(Boolean).length > 1) {
    throw new UsageError(
      'a report has only one outcome',
      '--result, --fail and --within exclude each other',
      'give one of them',
    )
  }
  const report = {
    reportToken: token === '-' ? (await readInputText('-', 'the token')).trim() : token,
  }
  if (fail !== undefined) {
    await call('FailTask', { report, failed: { message: fail, permanent } })
    out.line('reported: failed')
  } else if (isRunning) {
    const ms = parseOptionalDuration(within, '--within')
    const { cancelRequested } = await call('HeartbeatTask', {
      report,
      leaseTtl: ms === undefined ? null : { seconds: Math.ceil(ms / 1_000) },
      progress: progress === undefined ? null : { progress },
    })
    // Scripts read this line: the command has no JSON output.
    out.line(cancelRequested ? 'cancelled: stop the work' : 'reported: goes on')
  } else {
    await call('CompleteTask', {
      report,
      completed: { data: await readPayload(result ?? '', '--result') },
    })
    out.line('reported: done')
  }
}
