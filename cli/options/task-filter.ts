// The options that select tasks for `task list`, `task count` and bulk operations.

import type { TaskFilter } from '#proto'
import { parseStateWords, retryingWords } from '#proto/fields'
import type { FailureKind, TargetKind, TaskState, TimeRange, TriggerSource } from '#sdk'
import { type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from './request-options.ts'
import { parseOptionalDuration, parseTime } from '../input/times.ts'
import {
  parseOptionalInteger,
  parseCommaList,
  parseOptionalNames,
  withoutUndefined,
} from '../input/values.ts'

export const taskFilterOptions = {
  '--state <states>': 'filter by states, as lists show them, such as failed,retrying,sleeping',
  '--queue <queues>': 'filter by queues, comma-separated',
  ...flags.selector,
  '--schedule <id>': 'only occurrences of this schedule',
  '--parent <id>': 'only descendants of this task',
  '--prefix <text>': 'filter by id prefix',
  '--source <sources>': 'filter by origin: api,schedule,backfill,…',
  '--target <host>': 'filter by webhook host with its port, connection or handler',
  '--target-kind <kinds>': 'filter by the kind of target: webhook, queue, worker',
  '--payload-contains <text>': 'only tasks whose payload contains this text',
  '--payload-field <path=value>': repeatable('only tasks with this value in their JSON payload'),
  '--error <text>': 'only tasks whose last error or response contains this text',
  '--cause <id>': 'only tasks with this CAUSE, as listed by "task failures"',
  '--failure <kinds>': 'filter by the kind of the last failure: timeout,connect,…',
  '--status <statuses>': 'filter by the last HTTP status, for example 429,500-599,none',
  '--attempts <count>': 'only tasks with at least this many attempts',
  '--overdue <duration>': 'only unfinished tasks that have been due for longer than this',
  '--waits-for <signal>': 'only unfinished jobs that wait for the signal of this name',
  '--due-from <time>': 'due at or after this time: RFC 3339, "in 5m", now',
  '--due-until <time>': 'due before this time',
  '--created-from <time>': 'created at or after this time',
  '--created-until <time>': 'created before this time',
  '--ended-from <time>': 'ended at or after this time',
  '--ended-until <time>': 'ended before this time',
}

const {
  '--state <states>': _,
  '--overdue <duration>': __,
  '--waits-for <signal>': ___,
  ...ofFailures
} = taskFilterOptions
/** The filters for commands that already imply a failed state. */
export const failureFilterOptions = ofFailures

export async function parseTaskFilter(
  options: Options<typeof taskFilterOptions>,
): Promise<TaskFilter> {
  const { filterOf } = await import('#sdk')
  const { payloadContains: contains, payloadField: fields } = options
  return filterOf(
    withoutUndefined({
      ...parseStatesAndFailures(options),
      queues: options.queue === undefined ? undefined : parseCommaList(options.queue, '--queue'),
      labelSelector: options.selector,
      scheduleId: options.schedule,
      parentId: options.parent,
      includeDescendants: options.parent === undefined ? undefined : true,
      taskIdPrefix: options.prefix,
      triggerSources: parseOptionalNames(options.source, '--source', triggerSources),
      target: options.target,
      targetKinds: parseTargetKinds(options.targetKind),
      errorContains: options.error,
      payload:
        (contains ?? fields) === undefined ? undefined : withoutUndefined({ contains, fields }),
      awaitedSignal: options.waitsFor,
      causeId: options.cause,
      httpStatuses: parseHttpStatuses(options.status, '--status'),
      attemptCountMin: parseOptionalInteger(options.attempts, '--attempts'),
      overdueByMs: parseOptionalDuration(options.overdue, '--overdue'),
      scheduleTime: parseTimeRange(options.dueFrom, options.dueUntil, '--due'),
      createTime: parseTimeRange(options.createdFrom, options.createdUntil, '--created'),
      endTime: parseTimeRange(options.endedFrom, options.endedUntil, '--ended'),
    }),
  )
}

function parseStatesAndFailures({ state, failure }: Options<typeof taskFilterOptions>) {
  const words = parseOptionalNames(state, '--state', stateWords)
  const { states, retryingKinds } = parseStateWords<TaskState>(words ?? [])
  const failures = parseOptionalNames(failure, '--failure', failureWords)
  const kinds = failures?.filter((word) => word !== 'EXPIRED')
  if (kinds?.length === failures?.length) {
    return {
      states: words && states,
      retryingKinds: retryingKinds.length > 0 ? retryingKinds : undefined,
      failureKinds: kinds,
    }
  }
  if (words === undefined && kinds?.length === 0) return { states: ['EXPIRED'] as const }
  throw new UsageError(
    '--failure expired cannot be combined with other kinds or with --state',
    'it stands for --state expired, since an expired task has had no attempt',
    'use a separate command for the expired tasks',
  )
}

export const liveStates = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] as const
export const endedStates = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED'] as const
/** A cancel by id also ends a dead letter. */
export const cancellableStates = [...liveStates, 'FAILED'] as const
export const taskStates: readonly TaskState[] = [...liveStates, ...endedStates]
export const stateWords = [...taskStates, ...retryingWords]

const failureKinds: readonly FailureKind[] = [
  'HTTP_STATUS',
  'TIMEOUT',
  'CONNECT',
  'DNS',
  'TLS',
  'BLOCKED',
  'BROKER',
  'WORKER',
  'LEASE_LOST',
  'CONFIGURATION',
  'TARGET_DISABLED',
  'DEPENDENCY',
]

/** `task failures` shows EXPIRED among the kinds of failure. */
export const failureWords = [...failureKinds, 'EXPIRED' as const]

export const triggerSources: readonly TriggerSource[] = [
  'API',
  'SCHEDULE',
  'MANUAL',
  'BACKFILL',
  'CATCHUP',
  'REDRIVE',
  'CALLBACK',
]

/** `--state failed,retrying` as the API's enum names. */
export function parseWireStates(text: string | undefined): `TASK_STATE_${TaskState}`[] {
  return (parseOptionalNames(text, '--state', taskStates) ?? []).map(
    (name) => `TASK_STATE_${name}` as const,
  )
}

function parseTargetKinds(text: string | undefined): TargetKind[] | undefined {
  const names = parseOptionalNames(text, '--target-kind', ['WEBHOOK', 'QUEUE', 'WORKER'] as const)
  return names?.map((name) => name.toLowerCase() as TargetKind)
}

export function parseHttpStatuses(
  text: string | undefined,
  option: string,
): (readonly [number, number])[] | undefined {
  if (text === undefined) return undefined
  return parseCommaList(text, option).map((part) => {
    if (part === 'none') return [0, 0]
    const found = /^([1-5]\d\d)(?:-([1-5]\d\d))?$|^([1-5])xx$/i.exec(part)
    if (found === null) {
      throw new UsageError(
        `${option}: "${part}" is not an HTTP status`,
        'a status is 100 to 599',
        'write for example 429, 500-599 or 5xx, separated by commas',
      )
    }
    const [, first, last = first, hundreds] = found
    if (hundreds !== undefined) return [Number(hundreds) * 100, Number(hundreds) * 100 + 99]
    return [Number(first), Number(last)]
  })
}

function parseTimeRange(
  from: string | undefined,
  until: string | undefined,
  option: string,
): TimeRange | undefined {
  if (from === undefined && until === undefined) return undefined
  return {
    ...(from !== undefined && { from: parseTime(from, `${option}-from`) }),
    ...(until !== undefined && { until: parseTime(until, `${option}-until`) }),
  }
}
