// An application: its jobs, their connection to a cluster, and the worker that runs them.

import { SchedulerClient } from '../client.ts'
import { invalidArgument } from '../errors.ts'
import type { LogLevel, QueueSettings } from '../generated/types.ts'
import type { SchedulerClientOptions } from '../options.ts'
import { persistently } from '../call-retry-state.ts'
import { elsewhere, flag, listOf, shape, text } from '../shape.ts'
import { pick } from '../wire-values.ts'
import type { StopOptions, WorkerHandler, WorkerSettings } from '../worker-types.ts'
import { Worker } from '../worker.ts'
import { type ApplicationLog, type Declarable, Declarer, type DeclareResult } from './declarer.ts'
import { type Duration, optionalMs } from './durations.ts'
import { handlersOf } from './job-handlers.ts'
import { callable, duration, handlerFields } from './job-options.ts'
import type { Handlers } from './job-types.ts'
import type { Implementation, Job } from './job.ts'

export interface ApplicationOptions<Jobs extends readonly Job[]> {
  /** Owns the queues and schedules that it declares: 1 to 63 of `[A-Za-z0-9_.-]`. */
  readonly name: string
  readonly jobs: Jobs
  /** Settings by queue. A queue that only a job names is created with the defaults. */
  readonly queues?: Readonly<Record<string, QueueSettings>>
  /**
   * A client, or options for one. What they lack is taken from SCHEDD_ENDPOINTS (default
   * `127.0.0.1:7400`), SCHEDD_API_KEY and SCHEDD_NAMESPACE.
   */
  readonly client?: SchedulerClient | Partial<SchedulerClientOptions>
}

/** Options of the plain worker. */
const passedOn = [
  'concurrency',
  'workerId',
  'leaseTtlMs',
  'labels',
  'onError',
  'onHandlerError',
] as const

export interface WorkSettings extends Pick<WorkerSettings<object>, (typeof passedOn)[number]> {
  /** Runs only the jobs of these queues. Default: all. */
  readonly queues?: readonly string[]
  /** False for a worker whose key may not declare. Default true. */
  readonly declare?: boolean
  /** How long a stop waits for running jobs, before it aborts them. Default 30 s. */
  readonly stopTimeout?: Duration
  /** Shortens the `wait` of all batches, as in tests. */
  readonly batchWaitMax?: Duration
  /** Is told what the application changes or cannot do. Default: standard error. */
  readonly log?: ApplicationLog
}

/** By name, for each job that was declared without them. `elsewhere`: another program runs it. */
export type MissingHandlers<Jobs extends readonly Job[]> = {
  readonly [J in Jobs[number] as unknown extends Implementation<J> ? never : J['name']]:
    | Implementation<J>
    | 'elsewhere'
}

/** The options are required if a job lacks a handler. */
export type WorkArguments<Jobs extends readonly Job[]> = [keyof MissingHandlers<Jobs>] extends [
  never,
]
  ? [options?: WorkSettings]
  : [options: WorkSettings & { readonly handlers: MissingHandlers<Jobs> }]

type WorkOptions = WorkSettings & {
  readonly handlers?: Readonly<Record<string, Handlers | 'elsewhere'>>
}

export interface RunningApplication extends AsyncDisposable {
  /** Takes no new jobs, and waits for the running ones. */
  stop(options?: StopOptions): Promise<void>
}

const signals = ['SIGTERM', 'SIGINT'] as const

/** Groups jobs, and connects them to a cluster. It connects when it is first used. */
export function application<const Jobs extends readonly Job[]>(
  options: ApplicationOptions<Jobs>,
): Application<Jobs> {
  return new Application(options)
}

export class Application<Jobs extends readonly Job[] = readonly Job[]> {
  readonly name: string
  /** By name. */
  readonly jobs: { readonly [J in Jobs[number] as J['name']]: J }
  private readonly declarable: Declarable
  private connection: NonNullable<ApplicationOptions<Jobs>['client']>
  private ownClient: SchedulerClient | undefined

  constructor(options: ApplicationOptions<Jobs>) {
    checkApplication(options)
    const { name, jobs, queues = {}, client = {} } = options
    this.name = name
    this.jobs = Object.fromEntries(jobs.map((job) => [job.name, job])) as typeof this.jobs
    this.declarable = { name, jobs, queues }
    this.connection = client
    for (const job of jobs) job['owner'] = this
  }

  /** For all that jobs have no call for. */
  get client(): SchedulerClient {
    if ('createTask' in this.connection) return this.connection
    this.ownClient ??= new SchedulerClient({ ...fromEnvironment(), ...this.connection })
    return this.ownClient
  }

  /** From now on its jobs use this client, which stays the caller's to close. */
  use(client: SchedulerClient): void {
    this.connection = client
  }

  /** Creates, changes and removes queues and schedules, as far as a deploy allows it yet. */
  async declare(): Promise<DeclareResult> {
    return await (await Declarer.of(this.declarable)).declare(this.client, this.logToConsole)
  }

  /** Declares, and runs jobs until SIGTERM or SIGINT. A second signal ends the process at once. */
  async work(...[options]: WorkArguments<Jobs>): Promise<void> {
    const controller = new AbortController()
    const { signal } = controller
    const told = new Promise((resolve) => signal.addEventListener('abort', resolve))
    const end = (): void => {
      for (const name of signals) process.off(name, end)
      controller.abort()
    }
    for (const name of signals) process.on(name, end)
    try {
      const running = await this.launch(options ?? {}, signal)
      await told
      await running.stop()
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      end()
    }
  }

  /** As `work`, for a process that handles signals itself. Resolves once jobs are being taken. */
  start(...[options]: WorkArguments<Jobs>): Promise<RunningApplication> {
    return this.launch(options ?? {}, new AbortController().signal)
  }

  /** Closes the client that it made itself. A process may exit without this. */
  close(): void {
    this.ownClient?.close()
  }

  /** `signal` ends a start that is waiting for the cluster. */
  private async launch(options: WorkOptions, signal: AbortSignal): Promise<RunningApplication> {
    checkWork(options, '')
    const { declare = true, stopTimeout, log = this.logToConsole } = options
    const { client } = this
    const declarer = await Declarer.of(this.declarable)
    const own = { 'schedd/application': this.name, 'schedd/revision': declarer.revision }
    const worker = new Worker({
      ...pick(options, ...passedOn),
      ...this.served(options, log),
      client,
      namespace: client['namespace'],
      labels: { ...options.labels, ...own },
    })
    const onFailure = (error: Error): void => log('ERROR', `could not declare: ${error.message}`)
    const stopped = new AbortController()
    const call = { signal: AbortSignal.any([signal, stopped.signal]) }
    const declareOnce = (): Promise<unknown> => declarer.declare(client, log, call)
    if (declare) await persistently(declareOnce, { signal, onFailure })
    const deadlineMs = optionalMs(stopTimeout, 'stopTimeout')
    const stop = (own?: StopOptions): Promise<void> => {
      stopped.abort()
      return worker.stop({ ...(deadlineMs === undefined ? {} : { deadlineMs }), ...own })
    }
    signal.throwIfAborted()
    signal.addEventListener('abort', () => void stop())
    await worker.start()
    if (declare) repeat(declareOnce, onFailure, call.signal)
    return { stop, [Symbol.asyncDispose]: () => stop() }
  }

  private served(options: WorkOptions, log: ApplicationLog) {
    const { handlers: attached = {}, queues: chosen } = options
    for (const name of Object.keys(attached)) {
      if (Object.hasOwn(this.jobs, name)) continue
      const names = Object.keys(this.jobs).join(', ')
      throw invalidArgument(`handlers.${name}`, `is no job of ${this.name}; these are: ${names}`)
    }
    const batchWaitMsMax = optionalMs(options.batchWaitMax, 'batchWaitMax') ?? Infinity
    const warn = (message: string): void => log('WARNING', message)
    const handlers: Record<string, WorkerHandler> = {}
    const queues = new Set<string>()
    for (const job of this.declarable.jobs) {
      const { name, queue } = job
      const given = Object.hasOwn(attached, name) ? attached[name] : undefined
      if (given === 'elsewhere' || chosen?.includes(queue) === false) continue
      checkHandlers(given ?? {}, `handlers.${name}`)
      const declaration = { ...job['declaration'], ...given }
      const serving = { name, declaration, client: this.client, batchWaitMsMax, warn }
      Object.assign(handlers, handlersOf(serving))
      queues.add(queue)
    }
    // A queue that a job has left still holds its delayed tasks, retries and schedules.
    const listed = Object.keys(this.declarable.queues).filter(
      (one) => chosen?.includes(one) !== false,
    )
    if (queues.size > 0) for (const queue of listed) queues.add(queue)
    const idle = chosen?.find((queue) => !queues.has(queue))
    if (idle !== undefined) throw invalidArgument('queues', `no job that runs here is in ${idle}`)
    if (queues.size === 0) throw invalidArgument('jobs', 'none of them runs here: give handlers')
    return { handlers, queues: [...queues] }
  }

  private readonly logToConsole = (level: LogLevel, message: string): void => {
    console.error(`schedd ${this.name}: ${level.toLowerCase()}: ${message}`)
  }
}

/** Every 45 to 75 s, so that instances that started together drift apart. */
function repeat(
  call: () => Promise<unknown>,
  onFailure: (error: Error) => void,
  signal: AbortSignal,
): void {
  const again = (): void => {
    if (signal.aborted) return
    call().catch((error: Error) => signal.aborted || onFailure(error))
    repeat(call, onFailure, signal)
  }
  setTimeout(again, 45_000 + 30_000 * Math.random()).unref()
}

function fromEnvironment(): SchedulerClientOptions {
  const { SCHEDD_ENDPOINTS, SCHEDD_API_KEY, SCHEDD_NAMESPACE } = process.env
  return {
    endpoints: (SCHEDD_ENDPOINTS || '127.0.0.1:7400').split(/[\s,]+/).filter((one) => one !== ''),
    apiKey: SCHEDD_API_KEY || undefined,
    namespace: SCHEDD_NAMESPACE || 'default',
  }
}

const checkHandlers = shape<Handlers>(handlerFields)

const checkWork = shape<WorkOptions>({
  handlers: elsewhere,
  queues: listOf(text),
  concurrency: elsewhere,
  declare: flag,
  stopTimeout: duration,
  batchWaitMax: duration,
  log: callable,
  workerId: elsewhere,
  leaseTtlMs: elsewhere,
  labels: elsewhere,
  onError: elsewhere,
  onHandlerError: elsewhere,
})

const checkNames = shape<ApplicationOptions<Job[]>>({
  name: text,
  jobs: listOf((job, field) => {
    if (typeof (job as Job | undefined)?.enqueue === 'function') return
    throw invalidArgument(field, 'is no job: make it with job(name, options)')
  }),
  queues: elsewhere,
  client: elsewhere,
})

function checkApplication(options: ApplicationOptions<readonly Job[]>): void {
  checkNames(options, '')
  const { name, jobs } = options
  if (!name || !/^[\w.-]{1,63}$/.test(name))
    throw invalidArgument('name', 'must be 1 to 63 of [A-Za-z0-9_.-]')
  if (jobs === undefined) throw invalidArgument('jobs', 'is required: list the jobs')
  const names = new Set<string>()
  for (const job of jobs) {
    if (names.has(job.name)) throw invalidArgument('jobs', `has two named ${job.name}: rename one`)
    names.add(job.name)
    // The same name again is a module that a development server has reloaded.
    const owner = job['owner']?.name ?? name
    if (owner !== name) throw invalidArgument('jobs', `${job.name} belongs to ${owner} already`)
  }
}
