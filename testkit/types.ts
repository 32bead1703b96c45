// The types of `@schedd/testing`.

import type { TemporalDuration, TemporalTime } from '#proto/read'
import type { Application, Job, SchedulerClient, WorkArguments, Worker, WorkerSettings } from '#sdk'

/** A string with a unit, such as `90s` or `1h30m`, a `Temporal.Duration`, or milliseconds. */
export type Duration = string | number | TemporalDuration

/** A Date, a Temporal time, RFC 3339 such as `2030-01-31T09:00:00Z`, or milliseconds since 1970. */
export type Time = Date | TemporalTime | string | number

export interface TestClusterOptions {
  /** The clock's initial time. The default is `Date.now()`. */
  readonly startTime?: Time
  /**
   * The real time for which the clock waits for a webhook's answer or a worker's result. After
   * that it moves on while the attempt runs, until the attempt times out. Default `10s`.
   */
  readonly attemptWait?: Duration
  /** Host names other than this machine's to which webhooks are really sent. */
  readonly allowHosts?: readonly string[]
  /** The address to listen on. Default `127.0.0.1`. */
  readonly host?: string
  /** The port of the gRPC API. Default: a free one. */
  readonly port?: number
  /** The port of the REST API and the clock. Default: a free one. */
  readonly restPort?: number
}

/** The cluster's time. It stands still until it is advanced. */
export interface TestClock {
  /** Returns the cluster's current time. Inside a handler, that is the time of its attempt. */
  now(): Date
  /**
   * Moves the clock forward. Resolves when everything that is due by then has been delivered and
   * its results are recorded.
   */
  advance(duration: Duration): Promise<void>
  /**
   * Moves the clock forward to `time`, like `advance`. The time must not be in the clock's past.
   */
  advanceTo(time: Time): Promise<void>
  /**
   * Runs what is due, and moves the clock to the timeout of the job's newest wait for a signal.
   * Of several that began together, it takes the first to end. Rejects if the job waits for none.
   */
  advanceToTimeout(taskId: string, options?: { readonly namespace?: string }): Promise<void>
}

/** Returns a `Response`. Anything else counts as status 200, and a thrown error as 500. */
export type WebhookHandler = (request: Request) => unknown

export interface TestCluster extends AsyncDisposable {
  /** The ordinary client, connected to this cluster. */
  readonly client: SchedulerClient
  readonly clock: TestClock
  /** `host:port` of the gRPC API, for clients of your own. */
  readonly endpoint: string
  /** Where the REST API is, such as `http://127.0.0.1:41234`. */
  readonly url: string
  /** Answers the webhooks to this URL, and to the paths below it, in this process. */
  handle(url: string, handler: WebhookHandler): Promise<void>
  /** Starts an ordinary worker, which is stopped when the cluster is closed. */
  startWorker<Payloads extends object = Record<string, unknown>>(
    settings: WorkerSettings<Payloads>,
  ): Promise<Worker<Payloads>>
  /**
   * Connects an application to this cluster, declares its queues and schedules, and runs its jobs
   * until the cluster is closed.
   */
  work<Jobs extends readonly Job[]>(
    app: Application<Jobs>,
    ...options: WorkArguments<Jobs>
  ): Promise<void>
  /** Ends the cluster with its client, workers and handlers, and forgets all its data. */
  close(): Promise<void>
}
