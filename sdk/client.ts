// SchedulerClient, the entry point of the SDK: task methods, and a sub-client per other resource.

import type { ListTasksRequest } from '../proto/index.ts'
import type { TraceContext } from './base/tracing.ts'
import { Batcher } from './tasks/batcher.ts'
import { CalendarClient } from './resources/calendar-client.ts'
import { Calls, longPoll, pages } from './calls/calls.ts'
import type {
  BatchCreateOptions,
  BatchResult,
  CancelOptions,
  ChangedTask,
  ChangeOptions,
  DeadLetterOptions,
  DeleteScheduleOptions,
  DeleteTaskOptions,
  EventBatch,
  ListTasksOptions,
  NamespaceOptions,
  PageOptions,
  PolicyChange,
  PreviewOptions,
  ReadOptions,
  RedriveOptions,
  UpdateTaskOptions,
  RetryOptions,
  ForceOption,
  SubmittedTask,
  TaskCount,
  TaskPage,
  WaitOptions,
  WatchOptions,
} from './calls/client-types.ts'
import { Cluster } from './calls/cluster.ts'
import {
  type ClusterStatus,
  toClusterStatus,
  type ShardMap,
  toShardMap,
} from './monitoring/cluster-status.ts'
import { ConfigClient } from './config/config-client.ts'
import { ConnectionClient } from './resources/connection-client.ts'
import { answered, invalidArgument, SchedulerError } from './base/errors.ts'
import { toWirePolicy } from './tasks/policy-change.ts'
import { watchEvents } from './tasks/event-stream.ts'
import { FailureClient } from './monitoring/failure-client.ts'
import {
  attemptOf,
  deadLetterOf,
  explanationOf,
  historyOf,
  inFlightAttemptOf,
  taskOf,
  taskResultOf,
  jobStepOf,
} from './generated/from-wire.ts'
import { historyQueryToWire, taskFilterToWire } from './generated/to-wire.ts'
import type {
  Attempt,
  ReturnedDeadLetter,
  Explanation,
  History,
  HistoryQuery,
  MatchingTime,
  ScheduleInput,
  ScheduleTimes,
  Task,
  TaskChanges,
  TaskInput,
  TaskResult,
  TaskState,
  JobStep,
} from './generated/types.ts'
import { GroupClient } from './tasks/group-client.ts'
import type { MethodName, RequestOf, ResponseOf } from './calls/methods.ts'
import { NamespaceClient } from './resources/namespace-client.ts'
import { ChannelClient, RuleClient } from './resources/notification-client.ts'
import { OperationClient } from './resources/operation-client.ts'
import {
  type CallOptions,
  type SchedulerClientOptions,
  resolveClientSettings,
} from './calls/options.ts'
import { ProblemClient } from './monitoring/problem-client.ts'
import { QueueClient } from './resources/queue-client.ts'
import { ReportClient } from './tasks/report-client.ts'
import { ScheduleClient } from './resources/schedule-client.ts'
import type { Schedule, SchedulePage } from './resources/schedule-types.ts'
import { CredentialClient, SecretClient } from './resources/secret-client.ts'
import { applySchemes } from './calls/endpoints.ts'
import { createClientSecurity } from './calls/security.ts'
import { StickyShard } from './tasks/sticky-shard.ts'
import { BatchEntry, type Created, failedResult, TaskBatches } from './tasks/task-batch.ts'
import { toWireOverrides, wireChangesOf, wireTaskOf } from './tasks/task-codec.ts'
import { followTaskLog, readTaskLog, type TaskLog, type TaskLogOptions } from './tasks/task-log.ts'
import { tracedBatch, tracedCreate, withTrace } from './tasks/task-tracing.ts'
import { waitForThrottle } from './tasks/throttle.ts'
import {
  pageOf,
  shortName,
  type TimeInput,
  wireDuration,
  wireEnums,
  wireTime,
} from './base/wire-values.ts'
import { ignoreArrayIndexes } from './base/array-callbacks.ts'
import { checkOptions, onlyNames, toggle } from './base/option-names.ts'
import { elsewhere } from './base/shape.ts'
import {
  changeFields,
  listTasksFields,
  namespaceFields,
  pageFields,
  policyFields,
  readFields,
  redriveFields,
} from './calls/call-fields.ts'
import { historyQueryFields, taskFilterFields } from './generated/names.ts'

/**
 * Talks to a schedd cluster. One is enough for a process; it keeps one connection per node. Every
 * call has a deadline, takes an AbortSignal, and rejects with a {@link SchedulerError}.
 */
export class SchedulerClient {
  static {
    ignoreArrayIndexes(this)
  }

  /** Manages schedules, which create tasks repeatedly. */
  readonly schedules: ScheduleClient
  /** Manages groups, in which a parent task waits for its children. */
  readonly groups: GroupClient
  /** Queues with their limits, pauses, keys and dead letters. */
  readonly queues: QueueClient
  /** Tenants and their quotas. */
  readonly namespaces: NamespaceClient
  /** Manages calendars, which are sets of days that schedules run on or skip. */
  readonly calendars: CalendarClient
  /** Declarative configuration: export, diff and apply. */
  readonly config: ConfigClient
  /** Long-running bulk operations. */
  readonly operations: OperationClient
  /** Failures by receiver and error, and the health of receivers. */
  readonly failures: FailureClient
  /** Lists and acknowledges the problems that need an operator's attention. */
  readonly problems: ProblemClient
  /** Asynchronous completion of webhooks. */
  readonly reports: ReportClient
  /** Secrets that sign webhooks. */
  readonly secrets: SecretClient
  /** Credentials that authenticate webhooks and broker connections. */
  readonly credentials: CredentialClient
  /** Connections to message brokers. */
  readonly connections: ConnectionClient
  /** Destinations of notifications. */
  readonly channels: ChannelClient
  /** Notification rules and their alerts. */
  readonly rules: RuleClient
  /** @internal Workers and jobs share the client's connections and settings through this. */
  readonly calls: Calls
  private readonly namespace: string
  private readonly autoBatch: boolean
  private readonly cluster: Cluster
  private readonly batches: TaskBatches
  private readonly batcher: Batcher
  private readonly stickyShard: StickyShard

  constructor(options: SchedulerClientOptions) {
    const settings = resolveClientSettings(options)
    this.autoBatch = options.autoBatch !== false
    this.namespace = settings.namespace
    this.cluster = new Cluster(options.endpoints, {
      security: createClientSecurity(applySchemes(options), settings.onWarning),
      batchesInFlightMax: settings.limits.inFlightMax,
    })
    this.calls = new Calls(this.cluster, settings)
    this.schedules = new ScheduleClient(this.calls, this.autoBatch)
    this.groups = new GroupClient(this.calls)
    this.queues = new QueueClient(this.calls)
    this.namespaces = new NamespaceClient(this.calls)
    this.calendars = new CalendarClient(this.calls)
    this.config = new ConfigClient(this.calls)
    this.operations = new OperationClient(this.calls)
    this.failures = new FailureClient(this.calls)
    this.problems = new ProblemClient(this.calls)
    this.reports = new ReportClient(this.calls)
    this.secrets = new SecretClient(this.calls)
    this.credentials = new CredentialClient(this.calls)
    this.connections = new ConnectionClient(this.calls)
    this.channels = new ChannelClient(this.calls)
    this.rules = new RuleClient(this.calls)
    this.stickyShard = new StickyShard(this.cluster, this.namespace)
    this.batches = new TaskBatches(this.cluster, settings)
    this.batcher = new Batcher(this.cluster, this.batches, settings)
  }

  /**
   * Fetches the shard map, so that even the first calls go directly to the shards' leaders. Calling
   * this is optional.
   */
  async connect(): Promise<void> {
    await this.cluster.connect()
  }

  /**
   * Creates a task, and resolves once a majority of replicas has it on disk. Calls in the same
   * event-loop turn share a batch, unless `autoBatch` is off or the call has a `requestId`.
   * The task that it returns has no payload, metadata or headers; `getTask` has them.
   */
  async createTask(input: TaskInput, options?: CallOptions): Promise<Task> {
    checkOptions(options, this.calls.callFields)
    const { task } = await tracedCreate(input, (trace) => this.create(input, true, options, trace))
    return taskOf(answered(task, 'CreateTask'))
  }

  /** Like `createTask`, but does not return the task: the cheapest way to create one. */
  async submitTask(input: TaskInput, options?: CallOptions): Promise<SubmittedTask> {
    checkOptions(options, this.calls.callFields)
    const { taskId, existing } = await tracedCreate(input, (trace) =>
      this.create(input, false, options, trace),
    )
    return { taskId, existing }
  }

  /**
   * Creates any number of tasks, and returns one result for each, in order. A task that could not
   * be created has an `error` in its result. The call itself rejects only if its options are
   * invalid. If the cluster is overloaded, the call resolves up to five seconds after its tasks are
   * stored, in order to slow the caller down.
   */
  batchCreateTasks(
    inputs: readonly TaskInput[],
    options: BatchCreateOptions = {},
  ): Promise<BatchResult[]> {
    return tracedBatch(inputs, (trace) => this.createAll(inputs, options, trace))
  }

  private async createAll(
    inputs: readonly TaskInput[],
    options: BatchCreateOptions,
    trace: TraceContext | undefined,
  ): Promise<BatchResult[]> {
    checkOptions(options, {
      returnTasks: toggle,
      requestIds: elsewhere,
      waitForQuota: toggle,
      waitForThrottle: toggle,
      ...this.calls.callFields,
    })
    const budget = this.calls.budget(options)
    const { requestIds, returnTasks = false, waitForQuota = true } = options
    if (requestIds !== undefined && requestIds.length !== inputs.length) {
      const counts = `has ${requestIds.length} for ${inputs.length} tasks`
      throw invalidArgument('requestIds', `${counts}: give one for each`)
    }
    const results: BatchResult[] = Array.from({ length: inputs.length })
    const entries: BatchEntry[] = []
    for (let position = 0; position < inputs.length; position += 1) {
      const input = inputs[position] as TaskInput
      try {
        const requestId =
          requestIds?.[position] ??
          this.stickyShard.chooseItemRequestId(input, position, options.requestId)
        const of = { namespace: this.namespace, requestId }
        const wire = withTrace(wireTaskOf(input, requestId), trace)
        entries.push(new BatchEntry(wire, of, results, position))
      } catch (error) {
        if (!(error instanceof SchedulerError)) throw error
        results[position] = failedResult(input.taskId ?? '', error)
      }
    }
    const mayShare = this.autoBatch && (options.requestId ?? requestIds) === undefined
    await this.batches.write(entries, { budget, returnTasks, mayShare, waitForQuota })
    const throttleMs = entries.reduce((sum, entry) => sum + entry.throttleMs, 0)
    if (options.waitForThrottle !== false) await waitForThrottle(throttleMs, budget)
    return results
  }

  async getTask(taskId: string, options: ReadOptions = {}): Promise<Task> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), taskId }
    return taskOf(await this.calls.fetch('GetTask', 'task', request, options))
  }

  /** Returns one page of matching tasks. Use {@link tasks} to iterate over all pages. */
  async listTasks(options: ListTasksOptions = {}): Promise<TaskPage> {
    checkOptions(options, listTasksFields)
    const request: ListTasksRequest = {
      ...this.calls.readScope(options),
      ...pageOf(options),
      view: options.full === true ? 'VIEW_FULL' : 'VIEW_BASIC',
      filter: taskFilterToWire(options),
      orderBy: options.orderBy ?? '',
    }
    const answer = await this.calls.call('ListTasks', request, options)
    return { tasks: answer.tasks.map(taskOf), nextPageToken: answer.nextPageToken }
  }

  /** Iterates over all matching tasks, fetching pages on demand. */
  async *tasks(options: ListTasksOptions = {}): AsyncGenerator<Task, void, undefined> {
    for await (const page of pages((next) => this.listTasks({ ...options, ...next }))) {
      yield* page.tasks
    }
  }

  /** Changes only the given fields. */
  async updateTask(
    taskId: string,
    changes: TaskChanges,
    options: UpdateTaskOptions = {},
  ): Promise<ChangedTask> {
    checkOptions(options, { newIdempotencyKey: toggle, ...changeFields })
    const { newIdempotencyKey = false } = options
    const isKeyOnly = newIdempotencyKey && Object.keys(changes).length === 0
    const { task, paths } = isKeyOnly ? { task: {}, paths: [] } : wireChangesOf(changes)
    const request = {
      task: { ...task, ...this.identifyTask(taskId, options) },
      updateMask: { paths },
      newIdempotencyKey,
    }
    return toChangedTask(await this.calls.call('UpdateTask', request, options), 'UpdateTask')
  }

  /** Changes when a task or its retry is due. If an attempt in flight succeeds, there is none. */
  async rescheduleTask(
    taskId: string,
    when: { readonly at: TimeInput } | { readonly delayMs: number },
    options: ChangeOptions = {},
  ): Promise<ChangedTask> {
    checkOptions(when, onlyNames('at', 'delayMs'))
    checkOptions(options, changeFields)
    const scheduleTime = 'at' in when ? wireTime(when.at, 'at') : null
    const delay = 'delayMs' in when ? wireDuration(when.delayMs, 'delayMs') : null
    const request = { ...this.identifyTask(taskId, options), scheduleTime, delay }
    return toChangedTask(
      await this.calls.call('RescheduleTask', request, options),
      'RescheduleTask',
    )
  }

  /** Makes a pending or retrying task due now. */
  async runTask(taskId: string, options: ChangeOptions = {}): Promise<Task> {
    checkOptions(options, changeFields)
    return taskOf(
      await this.calls.fetch('RunTask', 'task', this.identifyTask(taskId, options), options),
    )
  }

  /** Gives a job's step `name` its result, which is JSON text. A job's handle takes a value. */
  async signalTask(
    taskId: string,
    name: string,
    json: string,
    options: NamespaceOptions = {},
  ): Promise<SignalOutcome> {
    checkOptions(options, namespaceFields)
    const request = { ...this.calls.scope(options), taskId, name, value: json }
    const { outcome } = await this.calls.call('SignalTask', request, options)
    return outcome.replace('SIGNAL_OUTCOME_', '') as SignalOutcome
  }

  /** Restarts a FAILED task, now or at a given time, with the same id and a fresh retry budget. */
  async retryTask(taskId: string, options: RetryOptions = {}): Promise<Task> {
    checkOptions(options, { at: elsewhere, force: toggle, ...changeFields })
    const request = {
      ...this.identifyTask(taskId, options),
      scheduleTime: wireTime(options.at, 'at'),
      force: options.force === true,
    }
    return taskOf(await this.calls.fetch('RetryTask', 'task', request, options))
  }

  /**
   * Runs a finished task again, and returns its copy, which has a new id and idempotency key. A
   * failed run, or a failed member of a group or chain, is restarted instead, and is returned.
   */
  async rerunTask(
    taskId: string,
    options: NamespaceOptions & PolicyChange & ForceOption = {},
  ): Promise<Task> {
    checkOptions(options, { force: toggle, ...policyFields, ...namespaceFields })
    const force = options.force === true
    const request = { ...this.calls.scope(options), ...toWirePolicy(options), taskId, force }
    return taskOf(await this.calls.fetch('RerunTask', 'task', request, options))
  }

  /** Deletes a finished task. With `force`, an unfinished task is cancelled and deleted. */
  async deleteTask(taskId: string, options: DeleteTaskOptions = {}): Promise<void> {
    checkOptions(options, { force: toggle, allowMissing: toggle, ...changeFields })
    const { force = false, allowMissing = false } = options
    const request = { ...this.identifyTask(taskId, options), force, allowMissing }
    await this.calls.call('DeleteTask', request, options)
  }

  /** Waits until the task ends or reaches one of `states`. Times out with DEADLINE_EXCEEDED. */
  async waitTask(taskId: string, options: WaitOptions = {}): Promise<Task> {
    checkOptions(options, { ...onlyNames('states', 'timeoutMs'), ...namespaceFields })
    const states = wireEnums('TASK_STATE_', options.states)
    const request = { ...this.calls.scope(options), taskId, states }
    const limits = { timeoutMs: options.timeoutMs ?? waitMsDefault, signal: options.signal }
    return await longPoll(`task ${taskId}`, limits, async (timeout) => {
      const { task, timedOut } = await this.calls.call('WaitTask', { ...request, timeout }, options)
      return [taskOf(answered(task, 'WaitTask')), !timedOut]
    })
  }

  /** Returns the result of a COMPLETED task. */
  async getTaskResult(taskId: string, options: ReadOptions = {}): Promise<TaskResult> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), taskId }
    return taskResultOf(await this.calls.fetch('GetTaskResult', 'result', request, options))
  }

  /**
   * Returns the lines that the task's handler has logged in the retained attempts and the current
   * attempt.
   */
  taskLog(taskId: string, options: TaskLogOptions = {}): Promise<TaskLog> {
    return readTaskLog(this.calls, taskId, options)
  }

  /**
   * Yields the log so far, and then each change until the task ends. It keeps retrying during
   * outages.
   */
  followTaskLog(taskId: string, options: TaskLogOptions = {}): AsyncGenerator<TaskLog, void> {
    return followTaskLog(this.calls, taskId, options)
  }

  /** Explains why the task has or has not run, and what has to happen for it to run. */
  async explainTask(taskId: string, options: NamespaceOptions = {}): Promise<Explanation[]> {
    checkOptions(options, namespaceFields)
    const namespace = options.namespace ?? this.namespace
    const answer = await this.calls.call('ExplainTask', { namespace, taskId }, options)
    return answer.explanations.map(explanationOf)
  }

  /** Counts tasks by state. Very cheap if the filter has only states and queues. */
  async countTasks(options: ListTasksOptions = {}): Promise<TaskCount> {
    checkOptions(options, listTasksFields)
    const request = { ...this.calls.readScope(options), filter: taskFilterToWire(options) }
    return toTaskCount(await this.calls.call('CountTasks', request, options))
  }

  /**
   * Iterates over the FAILED tasks of one queue or of all queues, newest first, fetching pages on
   * demand.
   */
  async *deadLetters(
    options: DeadLetterOptions = {},
  ): AsyncGenerator<ReturnedDeadLetter, void, undefined> {
    checkOptions(options, { queue: elsewhere, ...taskFilterFields, ...pageFields })
    const [queueId, filter] = [options.queue ?? '', taskFilterToWire(options)]
    const request = { ...this.calls.readScope(options), ...pageOf(options), queueId, filter }
    yield* this.calls.list('ListDeadLetters', request, options, (page) =>
      page.deadLetters.map(deadLetterOf),
    )
  }

  /** Returns a FAILED task together with its last attempts. */
  async getDeadLetter(taskId: string, options: ReadOptions = {}): Promise<ReturnedDeadLetter> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), taskId }
    return deadLetterOf(await this.calls.fetch('GetDeadLetter', 'deadLetter', request, options))
  }

  /** Runs a dead letter again, optionally with changes. */
  async redriveDeadLetter(taskId: string, options: RedriveOptions = {}): Promise<Task> {
    checkOptions(options, redriveFields)
    const request = {
      ...this.identifyTask(taskId, options),
      scheduleTime: wireTime(options.at, 'at'),
      overrides: toWireOverrides(options),
      force: options.force === true,
    }
    return taskOf(await this.calls.fetch('RedriveDeadLetter', 'task', request, options))
  }

  /**
   * Prevents further attempts, including the redrive of a dead letter. An attempt in flight is
   * aborted, and named in the result.
   */
  async cancelTask(taskId: string, options: CancelOptions = {}): Promise<ChangedTask> {
    checkOptions(options, { reason: elsewhere, ...changeFields })
    const request = { ...this.identifyTask(taskId, options), reason: options.reason ?? '' }
    return toChangedTask(await this.calls.call('CancelTask', request, options), 'CancelTask')
  }

  /** Returns the task's retained attempts, oldest first. */
  async listAttempts(taskId: string, options: ReadOptions = {}): Promise<Attempt[]> {
    checkOptions(options, readFields)
    const attempts: Attempt[] = []
    const request = { ...this.calls.readScope(options), taskId, view: 'VIEW_FULL' as const }
    const all = this.calls.list('ListAttempts', request, options, (page) => page.attempts)
    for await (const attempt of all) attempts.push(attemptOf(attempt))
    return attempts.toReversed()
  }

  /** Returns the steps that a job has stored, in the order in which they began. */
  async getTaskSteps(taskId: string, options: ReadOptions = {}): Promise<JobStep[]> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), taskId, view: 'VIEW_FULL' as const }
    return (await this.calls.call('GetTaskSteps', request, options)).steps.map(jobStepOf)
  }

  /** A shorthand for `schedules.create`. */
  createSchedule(input: ScheduleInput, options: CallOptions = {}): Promise<Schedule> {
    return this.schedules.create(input, options)
  }

  /** A shorthand for `schedules.get`. */
  getSchedule(scheduleId: string, options: ReadOptions = {}): Promise<Schedule> {
    return this.schedules.get(scheduleId, options)
  }

  /** A shorthand for `schedules.list`. */
  listSchedules(options: PageOptions = {}): Promise<SchedulePage> {
    return this.schedules.list(options)
  }

  /** A shorthand for `schedules.delete`. */
  deleteSchedule(scheduleId: string, options: DeleteScheduleOptions = {}): Promise<void> {
    return this.schedules.delete(scheduleId, options)
  }

  /** A shorthand for `schedules.preview`. */
  previewSchedule(
    schedule: string | ScheduleTimes,
    options: PreviewOptions = {},
  ): Promise<MatchingTime[]> {
    return this.schedules.preview(schedule, options)
  }

  /**
   * Streams committed events across failovers and restarts: at least once, in order per task. Ends
   * when the signal aborts, or with EVENTS_GONE if the token is older than the retained events.
   */
  async *watchEvents(options: WatchOptions = {}): AsyncGenerator<EventBatch, void, undefined> {
    checkOptions(options, {
      ...onlyNames('namespace', 'types', 'labelSelector', 'queues', 'resumeToken', 'signal'),
      includeTask: toggle,
    })
    yield* watchEvents(this.cluster, this.calls.defaults, options)
  }

  /**
   * Returns a namespace's task counts over time, with totals by queue and by receiver. The cluster
   * keeps them for eight days.
   */
  async history(options: HistoryQuery & NamespaceOptions = {}): Promise<History> {
    checkOptions(options, { ...historyQueryFields, ...namespaceFields })
    const request = { ...this.calls.scope(options), ...historyQueryToWire(options) }
    return historyOf(await this.calls.call('GetHistory', request, options))
  }

  async clusterStatus(options: CallOptions = {}): Promise<ClusterStatus> {
    checkOptions(options, this.calls.callFields)
    return toClusterStatus(await this.calls.call('GetClusterStatus', {}, options))
  }

  async shardMap(options: CallOptions = {}): Promise<ShardMap> {
    checkOptions(options, this.calls.callFields)
    return toShardMap(await this.calls.call('GetShardMap', {}, options))
  }

  /** Calls any API method with raw messages, with the usual routing and retries. */
  async call<M extends MethodName>(
    method: M,
    request: RequestOf<M>,
    options?: CallOptions,
  ): Promise<ResponseOf<M>> {
    checkOptions(options, this.calls.callFields)
    return (await this.calls.call(method, request, options)) as ResponseOf<M>
  }

  /** Closes the connections, and ends watches. Calls in flight still complete or time out. */
  close(): void {
    this.cluster.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  private create(
    input: TaskInput,
    returnTask: boolean,
    options: CallOptions | undefined,
    trace: TraceContext | undefined,
  ): Promise<Created> {
    const requestId = options?.requestId ?? this.stickyShard.newRequestId(input)
    const wire = withTrace(wireTaskOf(input, requestId), trace)
    if (this.autoBatch && options?.requestId === undefined) {
      return this.batcher.add(wire, { requestId, returnTask }, options)
    }
    const namespace = wire.namespace || this.namespace
    const request = { task: { ...wire, namespace } }
    return this.calls
      .call('CreateTask', request, { ...options, requestId })
      .then(({ task, existing }) => ({ taskId: wire.taskId || task?.taskId || '', existing, task }))
  }

  private identifyTask(taskId: string, options: ChangeOptions) {
    return { ...this.calls.scope(options), taskId, etag: options.etag ?? '' }
  }
}

/**
 * What has become of a signal. It is `REPEATED` if the job already has one of its name, and
 * `TOO_LATE` if the wait has timed out or the job has ended. Neither changes the job. A job that
 * has died of the timeout may still accept it. The warning `REDRIVE_NEEDED` then comes with
 * `DELIVERED`.
 */
export type SignalOutcome = 'DELIVERED' | 'REPEATED' | 'TOO_LATE'

const waitMsDefault = 30_000

function toChangedTask(answer: ResponseOf<'CancelTask'>, method: MethodName): ChangedTask {
  const task = taskOf(answered(answer.task, method))
  const { inFlightAttempt: attempt } = answer
  return { task, inFlightAttempt: attempt ? inFlightAttemptOf(attempt) : undefined }
}

function toTaskCount(answer: ResponseOf<'CountTasks'>): TaskCount {
  const byState: Partial<Record<TaskState, number>> = {}
  for (const { state, count } of answer.byState) {
    byState[shortName('TASK_STATE_', state)] = Number(count)
  }
  return { count: Number(answer.count), byState, lowerBound: answer.lowerBound }
}
