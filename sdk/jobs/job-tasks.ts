// Counts, lists and changes the stored tasks of one queue or of one job, for an application's own
// admin pages and scripts. Each change is a bulk operation of the server, which the call waits for.

import { namePatterns } from '../../proto/index.ts'
import { checkDeadLetterFilter } from '../resources/bulk-checks.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import type { SchedulerClient } from '../client.ts'
import { answered, invalidArgument, SchedulerError } from '../base/errors.ts'
import { taskFilterToWire } from '../generated/to-wire.ts'
import type { Task, TaskFilterOptions, TaskState } from '../generated/types.ts'
import type { RepairOptions } from '../calls/client-types.ts'
import { repairFields } from '../resources/bulk-checks.ts'
import { toWireBulkOptions } from '../resources/operation-client.ts'
import type { BulkOptions } from '../resources/queue-client.ts'
import { type Check, elsewhere, listOf, oneOf, shape, text } from '../base/shape.ts'
import { withoutUnset } from '../base/wire-values.ts'
import { refuseBullmqState } from './bullmq-names.ts'
import type { JobHandle } from './job-handle.ts'
import { toUpperCaseChoice } from './job-style.ts'
import { parseAndValidate } from './json-values.ts'
import type { StandardSchema } from './standard-schema.ts'

export type JobState = Lowercase<TaskState>

type FilterField =
  | 'labelSelector'
  | 'taskIdPrefix'
  | 'scheduleId'
  | 'concurrencyKey'
  | 'errorContains'
  | 'payload'
  | 'createTime'
  | 'endTime'

/** Selects the tasks that match all the given fields. Without a filter, a call covers all tasks. */
export interface JobFilter extends Pick<TaskFilterOptions, FilterField> {
  /** Matches any of these states. The upper-case `state` of a task is accepted too. */
  readonly states?: readonly (JobState | TaskState)[]
}

export interface JobCounts extends Readonly<Record<JobState, number>> {
  readonly total: number
  /** Whether counting stopped at a limit, so that the real counts may be higher. */
  readonly lowerBound: boolean
}

export interface StoredJob<Result = unknown, Input = unknown> extends Task {
  /** The name of the task's job. */
  readonly job: string
  /** The job's input, or undefined if the stored payload does not fit. */
  readonly input: Input | undefined
  /** What the job has returned, or undefined if it has not completed with a result that fits. */
  readonly output: Result | undefined
  readonly handle: JobHandle<Result>
}

/** Aborting the `signal` ends the wait. The change itself continues on the server. */
export type JobBulkOptions = Omit<BulkOptions, 'namespace' | 'deadlineMs'>

/** Resolves when all matching tasks have been changed, with their number. */
type BulkChange = (filter?: JobFilter, options?: JobBulkOptions) => Promise<number>

/** The stored tasks of a queue or of a job. */
export interface JobTasks<Result = unknown, Input = unknown> {
  /** Counts the tasks in each state. */
  readonly count: (filter?: JobFilter) => Promise<JobCounts>
  /** Iterates over the tasks, newest first, and fetches pages on demand. */
  readonly list: (
    filter?: JobFilter,
    options?: { readonly limit?: number },
  ) => AsyncGenerator<StoredJob<Result, Input>, void>
  /** Returns the task with this id, or undefined if it is not one of these tasks. */
  readonly get: (id: string) => Promise<StoredJob<Result, Input> | undefined>
  /** Makes the tasks due now that are delayed or are waiting for a retry. */
  readonly runNow: BulkChange
  /** Restarts the failed tasks with a fresh set of retries, by default ten per second. */
  readonly retry: (filter?: JobFilter, options?: JobBulkOptions & RepairOptions) => Promise<number>
  /** Cancels the unfinished tasks, even running ones, and failed ones if `states` names them. */
  readonly cancel: BulkChange
  /** Deletes the finished tasks, which frees their ids. */
  readonly delete: BulkChange
}

export interface JobQueue extends JobTasks {
  readonly name: string
  /** Starts no more attempts on any worker, until `resume` is called. Running ones continue. */
  readonly pause: () => Promise<void>
  readonly resume: () => Promise<void>
  readonly isPaused: () => Promise<boolean>
}

export interface TaskScope<Result> {
  readonly client: () => SchedulerClient
  readonly listQueues: () => Promise<readonly string[]>
  /** Restricts the scope to the tasks of this job. */
  readonly job?: string
  /** Without schemas, inputs and results are read as plain JSON. */
  readonly schemas?: { readonly [Part in 'input' | 'output']?: StandardSchema | undefined }
  readonly handle: (job: string, id: string) => JobHandle<Result>
}

const waiting = ['pending', 'retrying'] as const
const unfinished = [...waiting, 'ready', 'claimed', 'running'] as const
const finished = ['completed', 'failed', 'cancelled', 'expired', 'skipped'] as const
const allStates: readonly JobState[] = [...unfinished, ...finished]

/** The server's method for each change, and the states of the tasks that it affects. */
const changes = {
  runNow: { method: 'BulkRunTasks', states: waiting },
  retry: { method: 'RedriveDeadLetters', states: ['failed'] },
  cancel: { method: 'BulkCancelTasks', states: unfinished },
  delete: { method: 'BulkDeleteTasks', states: finished },
} as const

const pageSizeMax = 100

export function createJobTasks<Result, Input>(scope: TaskScope<Result>): JobTasks<Result, Input> {
  return {
    count: (filter) => countTasks(scope, filter),
    list: (filter, options) => listTasks(scope, filter, options),
    get: (id) => findTask(scope, id),
    runNow: (filter, options) => changeTasks(scope, 'runNow', filter, options),
    retry: (filter, options) => changeTasks(scope, 'retry', filter, options),
    cancel: (filter, options) => changeTasks(scope, 'cancel', filter, options),
    delete: (filter, options) => changeTasks(scope, 'delete', filter, options),
  }
}

export function createJobQueue(
  name: string,
  scope: Omit<TaskScope<unknown>, 'listQueues'>,
): JobQueue {
  const { client } = scope
  return {
    ...createJobTasks({ ...scope, listQueues: () => Promise.resolve([name]) }),
    name,
    pause: async () => void (await client().queues.pause(name)),
    resume: async () => void (await client().queues.resume(name)),
    isPaused: async () => (await client().queues.get(name)).pause !== undefined,
  }
}

async function countTasks(scope: TaskScope<unknown>, filter: JobFilter = {}): Promise<JobCounts> {
  const plain = { ...convert(scope, filter), queues: await scope.listQueues() }
  const { count, byState, lowerBound } = await scope.client().countTasks(plain)
  const counts = allStates.map((state) => [state, byState[toTaskState(state)] ?? 0])
  return { ...(Object.fromEntries(counts) as Record<JobState, number>), total: count, lowerBound }
}

async function* listTasks<Result, Input>(
  scope: TaskScope<Result>,
  filter: JobFilter = {},
  options: { readonly limit?: number } = {},
): AsyncGenerator<StoredJob<Result, Input>, void> {
  checkListOptions(options, 'options')
  let { limit: left = Infinity } = options
  const page = { full: true, orderBy: 'create_time desc' } as const
  const pageSize = Math.min(left, pageSizeMax)
  const plain = { ...convert(scope, filter), queues: await scope.listQueues() }
  for await (const task of scope.client().tasks({ ...plain, ...page, pageSize })) {
    yield await toStoredJob<Result, Input>(scope, task)
    left -= 1
    if (left === 0) return
  }
}

async function findTask<Result, Input>(
  scope: TaskScope<Result>,
  id: string,
): Promise<StoredJob<Result, Input> | undefined> {
  if (!namePatterns.existingTaskId.test(id)) return undefined
  try {
    const found = await toStoredJob<Result, Input>(scope, await scope.client().getTask(id))
    if ((scope.job ?? found.job) !== found.job) return undefined
    return (await scope.listQueues()).includes(found.queue) ? found : undefined
  } catch (error) {
    if ((error as SchedulerError).code === 'TASK_NOT_FOUND') return undefined
    throw error
  }
}

async function toStoredJob<Result, Input>(
  { schemas, handle }: TaskScope<Result>,
  task: Task,
): Promise<StoredJob<Result, Input>> {
  const job = task.worker?.handler ?? ''
  const hasResult = task.state === 'COMPLETED' && task.result?.truncated === false
  const input = (await readValue(task.payload, schemas?.input)) as Input | undefined
  const output = hasResult ? await readValue(task.result.data, schemas?.output) : undefined
  return { ...task, job, input, output: output as Result, handle: handle(job, task.taskId) }
}

/** Never throws, because one task that does not fit must not end a list. */
async function readValue(json: Uint8Array, schema: StandardSchema | undefined): Promise<unknown> {
  const checked = await parseAndValidate(Buffer.from(json).toString(), schema).catch(
    () => undefined,
  )
  return checked?.ok ? checked.value : undefined
}

async function changeTasks(
  scope: TaskScope<unknown>,
  name: keyof typeof changes,
  filter: JobFilter = {},
  options: JobBulkOptions & RepairOptions = {},
): Promise<number> {
  const { method, states: usual } = changes[name]
  const affected: readonly JobState[] = name === 'cancel' ? [...usual, 'failed'] : usual
  const possible = affected.map(toTaskState)
  const { states = usual.map(toTaskState), ...rest } = convert(scope, filter)
  // The server would skip such tasks, and the caller would believe that there were none.
  const other = states.find((state) => !possible.includes(state))
  if (other !== undefined) {
    const why = `${name}() does not affect ${other.toLowerCase()} tasks`
    throw invalidArgument('filter.states', `${why}, but only these: ${affected.join(', ')}`)
  }
  const client = scope.client()
  const plain = { ...rest, queues: await scope.listQueues() }
  const request = {
    namespace: client.calls.namespace,
    // A redrive refuses a filter with states.
    filter: taskFilterToWire(name === 'retry' ? plain : { ...plain, states }),
    options: toWireBulkOptions(options, name === 'retry' ? repairFields : {}),
    ...(options.force && { force: true }),
    ...(options.skipCompensated && { skipCompensated: true }),
  }
  const call = withoutUnset<{ signal?: AbortSignal }>({ signal: options.signal })
  const { operationId } = answered((await client.call(method, request, call)).operation, method)
  const wait = () => client.operations.wait(operationId, { ...call, timeoutMs: Infinity })
  const { state, succeededCount, failedCount, error, failures } = await retryThroughOutages(
    wait,
    call,
  )
  if (state === 'SUCCEEDED' && failedCount === 0) return succeededCount
  const why = error ?? failures[0]?.error ?? `its operation is ${state}`
  const message = `${name}() has changed ${succeededCount} tasks, but not all: ${why}`
  const metadata = { operation: operationId }
  throw new SchedulerError('FAILED_PRECONDITION', message, { tryAgain: 'no', metadata })
}

/** Checks a filter, and converts it to the plain client's filter, which still lacks the queues. */
function convert({ job }: TaskScope<unknown>, filter: JobFilter): TaskFilterOptions {
  checkFilter(filter, 'filter')
  const { states, ...others } = filter
  const plain =
    states === undefined
      ? (filter as typeof others)
      : { ...others, states: states.map(toTaskState) }
  // An empty value probably comes from an unset variable, and must not select every task.
  checkDeadLetterFilter(plain)
  if (job === undefined) return plain
  return { ...plain, target: job, targetKinds: ['worker'] }
}

const toTaskState = (state: string): TaskState => toUpperCaseChoice(state) as TaskState

const checkStateName = oneOf(...allStates)

const checkState: Check = (value, field) => {
  text(value, field)
  refuseBullmqState(value as string, field)
  checkStateName((value as string).toLowerCase(), field)
}

const checkFilter = shape<JobFilter>({
  states: listOf(checkState),
  labelSelector: elsewhere,
  taskIdPrefix: elsewhere,
  scheduleId: elsewhere,
  concurrencyKey: elsewhere,
  errorContains: elsewhere,
  payload: elsewhere,
  createTime: elsewhere,
  endTime: elsewhere,
})

const checkListOptions = shape<{ limit?: number }>({
  limit(value, field) {
    if (Number.isInteger(value) && (value as number) >= 1) return
    throw invalidArgument(field, 'must be a whole number, and at least 1')
  },
})
