// An application is a named set of jobs. It connects them to a cluster, declares the queues and
// schedules that they need, and runs their handlers in a worker.

import type { AddressInfo } from 'node:net'
import { SchedulerClient } from '../client.ts'
import { addEnvironment } from '../calls/endpoints.ts'
import { guardCallback } from '../base/callbacks.ts'
import { invalidArgument, type SchedulerError } from '../base/errors.ts'
import { logError, surviveBrokenOutput } from '../base/process-log.ts'
import { checkQueueSettings } from '../generated/checks.ts'
import type { LogLevel, QueueSettings } from '../generated/types.ts'
import type { SchedulerClientOptions } from '../calls/options.ts'
import { retryThroughOutages } from '../calls/call-retry-state.ts'
import { elsewhere, flag, listOf, shape, text, whole } from '../base/shape.ts'
import { pick, withoutUnset } from '../base/wire-values.ts'
import { type JobProcess, thisJobProcess } from '../processes/job-process.ts'
import { readProcessSettings } from '../processes/process-options.ts'
import type { StopOptions, WorkerSettings } from '../worker/worker-types.ts'
import { leaseTtlMsDefault, readStopOptions, stopMsDefault, Worker } from '../worker/worker.ts'
import { IdleWatch } from '../worker/idle-watch.ts'
import type { WorkerHost } from '../worker/worker-host.ts'
import { newWorkerId } from '../worker/worker-id.ts'
import { Outage } from '../worker/worker-outage.ts'
import { Suspects } from '../worker/worker-suspects.ts'
import { refuseBullmqOptions } from './bullmq-names.ts'
import { type ApplicationLog, type Declarable, Declarer, type DeclareResult } from './declarer.ts'
import { type Duration, optionalMs } from './durations.ts'
import { type HealthOptions, serveHealth } from './health.ts'
import { JobHandle } from './job-handle.ts'
import type { ServedJob } from './job-handlers.ts'
import { callable, checkDefaults, duration, handlerFields } from './job-options.ts'
import { type JobStyle, toPlainStyle } from './job-style.ts'
import { createJobQueue, type JobQueue } from './job-tasks.ts'
import type { Handlers, JobDefaults, Middleware } from './job-types.ts'
import type { Implementation, Job } from './job.ts'
import { OwnQueues } from './own-queues.ts'
import {
  createOutdatedError,
  type LoadedApplication,
  PoolProcesses,
  serveWorker,
} from './pool-processes.ts'
import { buildPoolId, planPools, type PoolSettings } from './pools.ts'
import { registerRunning } from './running-applications.ts'
import { exitBeforeRetries, listenForStop } from './work-process.ts'

export interface ApplicationOptions<Jobs extends readonly Job[]> {
  /**
   * The application's name, which marks it as the owner of the queues and schedules that it
   * declares. It has 1 to 63 characters from `[A-Za-z0-9_.-]`.
   */
  readonly name: string
  readonly jobs: Jobs
  /**
   * The settings of the application's queues, by queue name. A queue that a job uses but that is
   * not listed here is created with default settings.
   */
  readonly queues?: Readonly<Record<string, JobStyle<QueueSettings>>>
  /**
   * Options for all jobs, such as `retry` and `timeout`. A job's own option replaces the default as
   * a whole, except that labels are merged.
   */
  readonly defaults?: JobDefaults
  /** Functions that run around every handler, such as for metrics. The first is the outermost. */
  readonly middleware?: readonly Middleware[]
  /**
   * The version of the code, such as its commit. During a deploy, a job that one version cannot
   * read is offered to the others. Set it if your schemas have no JSON Schema, which would tell the
   * versions apart. Defaults to the environment variable SCHEDD_APP_VERSION.
   */
  readonly version?: string
  /**
   * The client to use, or the options for creating one. Missing options are taken from the
   * environment variables SCHEDD_ENDPOINTS (by default this machine), SCHEDD_API_KEY,
   * SCHEDD_NAMESPACE and SCHEDD_AUTHORITY, which is the path of the cluster's CA certificate.
   */
  readonly client?: SchedulerClient | Partial<SchedulerClientOptions>
}

/** The options that mean the same as in a plain `Worker`. */
type WorkerOptionName = 'workerId' | 'leaseTtlMs' | 'labels' | 'onError' | 'onHandlerError'

export interface WorkSettings extends PoolSettings, Pick<WorkerSettings<object>, WorkerOptionName> {
  /**
   * Restricts this worker to the jobs in these queues. Defaults to all the application's queues.
   */
  readonly queues?: readonly string[]
  /**
   * Whether the worker creates and updates the application's queues and schedules. Set it to false
   * if the worker's API key lacks that permission. Defaults to true.
   */
  readonly declare?: boolean
  /** Serves `/healthz` and `/readyz` over HTTP. By default the worker opens no port. */
  readonly health?: HealthOptions
  /**
   * How long the worker may be out of contact before its jobs are given to other workers, from 5
   * seconds to 10 minutes. Defaults to 15 seconds.
   */
  readonly leaseTtl?: Duration
  /** How long stopping waits for running jobs before it aborts them. Defaults to 30 seconds. */
  readonly stopTimeout?: Duration
  /**
   * Makes the worker stop, and `work()` return, once none of its pools has had a job for this long,
   * from 1 second to 24 hours. An outage begins that time again. By default the worker keeps
   * waiting.
   */
  readonly idleTimeout?: Duration
  /**
   * An upper limit for the `wait` of all batch jobs, which is useful in tests. By default there is
   * none.
   */
  readonly batchWaitMax?: Duration
  /**
   * Receives messages about the changes that the application makes or fails to make, and the
   * worker's errors unless there is an `onError`. By default they are written to standard error.
   */
  readonly log?: ApplicationLog
}

/**
 * The handlers of the jobs that were declared without them, by job name. Use `'elsewhere'` for a
 * job that another program runs.
 */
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
  /** The port of the health endpoint, if there is one. */
  readonly healthPort: number | undefined
  /** Stops taking new jobs, and waits for the running jobs to finish. */
  stop(options?: StopOptions): Promise<void>
  /**
   * Resolves once the worker has stopped, whether through `stop()` or its `idleTimeout`. It rejects
   * with WORKER_OUTDATED if a job process has found newly deployed code. Unless you handle that, it
   * ends the program, so that its supervisor restarts it.
   */
  whenStopped(): Promise<void>
}

interface Launched {
  readonly running: RunningApplication
  readonly host: WorkerHost
}

/** In a job process, `start()` returns this in place of a second worker. */
const notRunning: RunningApplication = {
  healthPort: undefined,
  stop: () => Promise.resolve(),
  whenStopped: async () => await thisJobProcess?.dismissed,
  [Symbol.asyncDispose]: () => Promise.resolve(),
}

/** Groups jobs, and connects them to a cluster. It connects when it is first used. */
export function application<const Jobs extends readonly Job[]>(
  options: ApplicationOptions<Jobs>,
): Application<Jobs> {
  return new Application(options)
}

export class Application<Jobs extends readonly Job[] = readonly Job[]> {
  readonly name: string
  /** The application's jobs, by name. */
  readonly jobs: { readonly [J in Jobs[number] as J['name']]: J }
  private readonly declarable: Declarable
  private readonly middleware: readonly Middleware[]
  private readonly version: string | undefined
  private connection: NonNullable<ApplicationOptions<Jobs>['client']>
  private ownClient: SchedulerClient | undefined

  constructor(options: ApplicationOptions<Jobs>) {
    checkApplication(options)
    const { name, jobs, queues = {}, defaults = {}, middleware = [], client = {} } = options
    this.name = name
    this.jobs = Object.fromEntries(jobs.map((job) => [job.name, job])) as typeof this.jobs
    this.declarable = { name, jobs, queues: convertQueues(queues) }
    this.middleware = middleware
    this.version = options.version || process.env['SCHEDD_APP_VERSION'] || undefined
    this.connection = client
    const ownQueues = new OwnQueues(this, this.declarable.queues)
    for (const job of jobs) job.join(this, defaults, ownQueues)
  }

  /** The underlying client, for everything that the jobs API does not cover. */
  get client(): SchedulerClient {
    if ('createTask' in this.connection) return this.connection
    this.ownClient ??= new SchedulerClient(addEnvironment(this.connection))
    return this.ownClient
  }

  /** The names of the queues that the application's jobs use, or that its options list. */
  get queueNames(): string[] {
    const { jobs, queues } = this.declarable
    return [...new Set([...jobs.map(({ queue }) => queue), ...Object.keys(queues)])].sort()
  }

  /** Returns one of the application's queues, to pause it or to count, list and change its jobs. */
  queue(name: string): JobQueue {
    if (!this.queueNames.includes(name)) {
      const names = this.queueNames.join(', ')
      throw invalidArgument('name', `${name} is not a queue of ${this.name}; these are: ${names}`)
    }
    const client = (): SchedulerClient => this.client
    // A queue also holds tasks that are none of these jobs, such as calls of failure handlers.
    const handle = (job: string, id: string): JobHandle =>
      this.declarable.jobs.find((one) => one.name === job)?.handle(id) ??
      new JobHandle({ name: job, output: undefined, client }, id)
    return createJobQueue(name, { client, handle })
  }

  /**
   * Makes the application's jobs use this client from now on. The caller remains responsible for
   * closing it.
   */
  use(client: SchedulerClient): void {
    this.connection = client
  }

  /**
   * Creates, updates and removes jobs, queues and schedules to match the code. During a rolling
   * deploy, the server applies the changes once the workers of other revisions have disconnected.
   */
  async declare(): Promise<DeclareResult> {
    return await (await Declarer.of(this.declarable)).declare(this.client, this.logToConsole)
  }

  /**
   * Declares the queues and schedules, and runs jobs until SIGTERM, SIGINT or the `idleTimeout`. A
   * further signal, at least two seconds later, ends the process immediately. If a job ignores its
   * abort and is still running five seconds after this has returned, the process is ended too,
   * unless that job is never retried.
   *
   * In a job process, this runs the jobs that its worker sends, until that process is to exit.
   */
  async work(...[options]: WorkArguments<Jobs>): Promise<void> {
    if (thisJobProcess !== undefined) {
      await this.serveIfWanted(thisJobProcess, options ?? {})
      return await thisJobProcess.dismissed
    }
    const controller = new AbortController()
    const { signal } = controller
    const stopRequested = new Promise((resolve) => signal.addEventListener('abort', resolve))
    const unlisten = listenForStop(() => controller.abort())
    try {
      const { running, host } = await this.launch(options ?? {}, signal)
      await Promise.race([stopRequested, running.whenStopped()])
      await running.stop()
      const { leaseTtl, leaseTtlMs = leaseTtlMsDefault } = options ?? {}
      const ttlMs = optionalMs(leaseTtl, 'leaseTtl') ?? leaseTtlMs
      exitBeforeRetries(() => host.overlapping.size > 0, ttlMs, host.warn)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      // After a signal, the listener stays until a duplicate of it can no longer arrive.
      if (!signal.aborted) unlisten()
      controller.abort()
    }
  }

  /**
   * Starts like `work`, but leaves signal handling to the caller. Resolves once the worker is
   * taking jobs. With `processes`, it needs an `entry`.
   */
  async start(...[options]: WorkArguments<Jobs>): Promise<RunningApplication> {
    const given: WorkOptions = options ?? {}
    const hasProcesses = given.processes !== undefined
    if (hasProcesses && given.entry === undefined) {
      const why = 'or each job process would run your whole program'
      throw invalidArgument('entry', `is required, ${why}: give a script that calls app.work()`)
    }
    if (thisJobProcess === undefined)
      return (await this.launch(given, new AbortController().signal)).running
    if (hasProcesses && (await this.serveIfWanted(thisJobProcess, given))) {
      // The code that follows `start()` is meant for the worker's own process.
      await thisJobProcess.dismissed
      process.exit()
    }
    return notRunning
  }

  /** Closes the client if the application created it. A process can exit without calling this. */
  close(): void {
    this.ownClient?.close()
  }

  /** Returns false if the job process belongs to another of the program's workers. */
  private async serveIfWanted(jobProcess: JobProcess, options: WorkOptions): Promise<boolean> {
    if (jobProcess.role.application !== this.name) return false
    checkWork(options, '')
    const { revision } = await Declarer.of(this.declarable)
    const { jobs } = this.selectJobsAndQueues(options, this.logToConsole)
    return serveWorker(jobProcess, this.describeLoaded(revision, options), jobs)
  }

  private describeLoaded(revision: string, { onHandlerError }: WorkOptions): LoadedApplication {
    return { name: this.name, revision, version: this.version, onHandlerError }
  }

  /**
   * Declares and starts the worker. Aborting `signal` cancels a start that is still waiting for the
   * cluster.
   */
  private async launch(options: WorkOptions, signal: AbortSignal): Promise<Launched> {
    refuseBullmqOptions(options, checkWork, '')
    checkWork(options, '')
    surviveBrokenOutput()
    const { declare = true } = options
    const log = guardCallback('log', options.log ?? this.logToConsole)
    const deadlineMs = optionalMs(options.stopTimeout, 'stopTimeout')
    const declarer = await Declarer.of(this.declarable)
    const settings = readProcessSettings(options, optionalMs(options.killAfter, 'killAfter'))
    const loaded = this.describeLoaded(declarer.revision, options)
    const processes = settings && new PoolProcesses(settings, loaded, log)
    let declareFailure: SchedulerError | undefined
    const host = {
      ...createHost(options, log, () => void stop()),
      findStartFailure: () => declareFailure,
    }
    const { jobs, queues } = this.selectJobsAndQueues(options, log)
    const pools = planPools(jobs, queues, options)
    const { workerId = newWorkerId() } = options
    const common = this.buildWorkerSettings(options, declarer.revision, log)
    const { client } = this
    const workers = pools.map((pool) => {
      const own = pick(pool, 'concurrency', 'queues', 'handlers')
      return new Worker(
        { ...common, ...own, client, workerId: buildPoolId(workerId, pool.suffix) },
        { ...host, executor: processes?.addPool(pool) },
      )
    })
    const listPools = () => workers.map((worker) => worker.health)
    const health = options.health && (await serveHealth(options.health, listPools))
    const stopped = new AbortController()
    const stop = async (given?: StopOptions): Promise<void> => {
      const own = readStopOptions(given)
      const stopOptions = { ...(deadlineMs === undefined ? {} : { deadlineMs }), ...own }
      const count = countRunning(workers)
      if (count > 0 && !stopped.signal.aborted) log('INFO', describeStop(count, stopOptions))
      stopped.abort()
      await Promise.all(workers.map((worker) => worker.stop(stopOptions)))
      await processes?.close()
      health?.close().closeAllConnections()
    }
    const onFailure = (error: Error): void => log('ERROR', `could not declare: ${error.message}`)
    const onFirstFailure = (error: SchedulerError): void => {
      declareFailure = error
      onFailure(error)
    }
    const call = { signal: AbortSignal.any([signal, stopped.signal]) }
    const place = [client.calls.cluster.endpoints, client.calls.namespace, this.name].join(' ')
    const names = pools.flatMap(({ handlers }) => Object.keys(handlers))
    registerRunning({ application: this, place, jobs: names }, stopped.signal, host.warn)
    const declareOnce = (): Promise<unknown> => declarer.declare(client, log, call)
    try {
      await processes?.start(signal)
      if (declare) await retryThroughOutages(declareOnce, { signal, onFailure: onFirstFailure })
      signal.throwIfAborted()
      signal.addEventListener('abort', () => void stop())
      await Promise.all(workers.map((worker) => worker.start()))
    } catch (error) {
      await stop()
      throw error
    }
    if (declare) repeat(declareOnce, onFailure, call.signal)
    const healthPort = (health?.address() as AddressInfo | undefined)?.port
    const awaitStop = async (): Promise<void> => {
      const ends = [Promise.all(workers.map((worker) => worker.whenStopped()))]
      await Promise.race(processes ? [...ends, processes.whenDrainedForDeploy()] : ends)
      const isOutdated = processes?.isOutdated === true && !stopped.signal.aborted
      await stop()
      if (isOutdated) throw createOutdatedError()
    }
    // If nobody handles this promise's rejection, it ends the program, which is intended.
    const ended = processes && awaitStop()
    const whenStopped = (): Promise<void> => ended ?? awaitStop()
    const running = { healthPort, stop, whenStopped, [Symbol.asyncDispose]: () => stop() }
    return { running, host }
  }

  /** Builds the options that the workers of all pools have in common. */
  private buildWorkerSettings(options: WorkOptions, revision: string, log: ApplicationLog) {
    const { client, name, version } = this
    const { leaseTtl, leaseTtlMs } = options
    if (leaseTtl !== undefined && leaseTtlMs !== undefined) {
      throw invalidArgument('leaseTtl', 'and leaseTtlMs are the same option: give one')
    }
    const labels = {
      ...options.labels,
      'schedd/application': name,
      'schedd/revision': revision,
      'schedd/steps': '2',
    }
    return withoutUnset<Omit<WorkerSettings<object>, 'handlers'>>({
      ...pick(options, 'onHandlerError'),
      onError: options.onError ?? ((error) => log('WARNING', error.message)),
      leaseTtlMs: optionalMs(leaseTtl, 'leaseTtl') ?? leaseTtlMs,
      namespace: client.calls.namespace,
      labels: version === undefined ? labels : { ...labels, 'schedd/version': version },
    })
  }

  private selectJobsAndQueues(options: WorkOptions, log: ApplicationLog) {
    const { handlers: attached = {}, queues: chosen } = options
    for (const name of Object.keys(attached)) {
      if (Object.hasOwn(this.jobs, name)) continue
      const names = Object.keys(this.jobs).join(', ')
      throw invalidArgument(`handlers.${name}`, `is not a job of ${this.name}; these are: ${names}`)
    }
    const batchWaitMsMax = optionalMs(options.batchWaitMax, 'batchWaitMax') ?? Infinity
    const { client, middleware } = this
    const jobs: ServedJob[] = []
    const queues = new Set<string>()
    for (const job of this.declarable.jobs) {
      const { name, queue } = job
      const given = Object.hasOwn(attached, name) ? attached[name] : undefined
      if (given === 'elsewhere' || chosen?.includes(queue) === false) continue
      checkHandlers(given ?? {}, `handlers.${name}`)
      const declaration = { ...job.declaration, ...given }
      jobs.push({ name, declaration, client, middleware, batchWaitMsMax, warnOnce: warnOnce(log) })
      queues.add(queue)
    }
    // Also serve listed queues that no job uses. After a job has moved to another queue, the old
    // queue still holds its delayed tasks, retries and schedules.
    const listed = Object.keys(this.declarable.queues).filter(
      (one) => chosen?.includes(one) !== false,
    )
    if (queues.size > 0) for (const queue of listed) queues.add(queue)
    const idle = chosen?.find((queue) => !queues.has(queue))
    if (idle !== undefined) throw invalidArgument('queues', `no job that runs here is in ${idle}`)
    if (queues.size === 0)
      throw invalidArgument('jobs', 'none of them runs in this worker: give at least one handler')
    return { jobs, queues: [...queues] }
  }

  private readonly logToConsole = (level: LogLevel, message: string): void => {
    logError(`schedd ${this.name}: ${level.toLowerCase()}: ${message}`)
  }
}

/**
 * Repeats a call every 45 to 75 seconds. The interval is random so that instances that started
 * together drift apart.
 */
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

/** Creates the collaborators that the workers of all pools share. */
function createHost(options: WorkOptions, log: ApplicationLog, stop: () => void): WorkerHost {
  const idleMs = optionalMs(options.idleTimeout, 'idleTimeout')
  const watchIdleness = (ms: number): IdleWatch =>
    new IdleWatch('idleTimeout', ms, () => {
      log('INFO', `the worker is stopping, because it has had no job for ${ms / 1_000} s`)
      stop()
    })
  return {
    outage: new Outage(),
    suspects: new Suspects(),
    overlapping: new Set(),
    warn: (message) => log('WARNING', message),
    hasUniqueId: options.workerId === undefined,
    idleWatch: idleMs === undefined ? undefined : watchIdleness(idleMs),
  }
}

function countRunning(workers: readonly Worker[]): number {
  return workers.reduce((sum, { health }) => sum + health.running, 0)
}

function describeStop(count: number, { deadlineMs = stopMsDefault }: StopOptions): string {
  const unless = `unless they end within ${deadlineMs / 1_000} s`
  return `the worker is stopping: its running jobs (${count}) are handed back ${unless}`
}

function warnOnce(log: ApplicationLog): ServedJob['warnOnce'] {
  const subjects = new Set<string>()
  return (subject, message) => {
    if (!subjects.has(subject)) log('WARNING', message)
    subjects.add(subject)
  }
}

function convertQueues(queues: Readonly<Record<string, unknown>>): Declarable['queues'] {
  const plain = Object.entries(queues).map(([name, settings]) => {
    refuseBullmqOptions(settings, checkQueueSettings, `queues.${name}`)
    const converted = toPlainStyle(settings, checkQueueSettings, `queues.${name}`)
    checkQueueSettings(converted, `queues.${name}`)
    return [name, converted]
  })
  return Object.fromEntries(plain)
}

const checkHandlers = shape<Handlers>(handlerFields)

const checkWork = shape<WorkOptions>({
  handlers: elsewhere,
  queues: listOf(text),
  concurrency: whole,
  queueConcurrency: elsewhere,
  jobConcurrency: elsewhere,
  processes: whole,
  killAfter: duration,
  maxJobs: whole,
  maxMemory: text,
  entry: elsewhere,
  health: shape<HealthOptions>({ port: whole, host: text }),
  leaseTtl: duration,
  declare: flag,
  stopTimeout: duration,
  idleTimeout: duration,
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
    throw invalidArgument(field, 'is not a job: create it with job(name, options)')
  }),
  queues: elsewhere,
  defaults: checkDefaults,
  middleware: listOf(callable),
  version: text,
  client: elsewhere,
})

function checkApplication(options: ApplicationOptions<readonly Job[]>): void {
  refuseBullmqOptions(options, checkNames, '')
  checkNames(options, '')
  const { name, jobs } = options
  if (!name || !/^[\w.-]{1,63}$/.test(name))
    throw invalidArgument('name', 'must be 1 to 63 of [A-Za-z0-9_.-]')
  if (jobs === undefined) throw invalidArgument('jobs', 'is required: list the jobs')
  const names = new Set<string>()
  for (const job of jobs) {
    if (names.has(job.name)) throw invalidArgument('jobs', `has two named ${job.name}: rename one`)
    names.add(job.name)
    // An owner with the same name is allowed, because a development server may have reloaded the
    // module.
    const owner = job.owner?.name ?? name
    if (owner !== name) throw invalidArgument('jobs', `${job.name} belongs to ${owner} already`)
  }
}
