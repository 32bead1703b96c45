// The messages between the suite and a driver. README.md describes them.

export type Outcome =
  | { readonly type: 'return' | 'throw' | 'permanent'; readonly text: string }
  | { readonly type: 'retryAfter'; readonly text: string; readonly delayMs: number }
  | { readonly type: 'snooze'; readonly delayMs: number }
  | {
      readonly type: 'respond'
      readonly status: number
      readonly headers: Readonly<Record<string, string>>
      readonly text: string
    }

interface CallFields {
  readonly deadlineMs?: number
  readonly requestId?: string
}

export interface Commands {
  connect: {
    readonly grpc: readonly string[]
    readonly rest: readonly string[]
    readonly namespace: string
    readonly apiKey: string
    readonly deadlineMs: number
    readonly attemptTimeoutMs: number
    readonly apiKeyFile?: string
    readonly tlsFiles?: Readonly<Record<'authority' | 'certificate' | 'key', string>>
  }
  startApplication: Commands['connect'] & { readonly healthPort: number }
  stopApplication: object
  releaseJobs: object
  close: object
  createTask: CallFields & {
    readonly taskId?: string
    readonly payload: string
    readonly dueMs?: number
    readonly labels?: Readonly<Record<string, string>>
    readonly priority?: number
  }
  createBatch: CallFields & { readonly payload: string }
  getTask: CallFields & { readonly taskId: string }
  cancelTask: CallFields & { readonly taskId: string; readonly etag?: string }
  waitTask: CallFields & { readonly taskId: string; readonly timeoutMs: number }
  listTasks: CallFields & { readonly pageSize: number; readonly labelSelector?: string }
  createSchedule: CallFields & {
    readonly scheduleId: string
    readonly cron: string
    readonly timeZone: string
  }
  abort: { readonly call: number }
  startWorker: {
    readonly concurrency: number
    readonly leaseTtlMs: number
    readonly queue?: string
  }
  stopWorker: { readonly deadlineMs: number }
  startReceiver: { readonly secrets: readonly string[]; readonly waitMs: number }
  finish: { readonly run: number; readonly outcome: Outcome }
  verify: {
    readonly secrets: readonly string[]
    readonly headers: Readonly<Record<string, string>>
    readonly bodyBase64: string
    readonly nowMs: number
  }
}

export type Op = keyof Commands

export interface TaskResult {
  readonly taskId: string
  readonly state: string
  readonly payload: string
  readonly dueMs: number
}

interface Results {
  createTask: TaskResult
  getTask: TaskResult
  cancelTask: TaskResult
  waitTask: TaskResult
  listTasks: { readonly taskIds: readonly string[] }
  createSchedule: { readonly scheduleId: string }
  startReceiver: { readonly url: string }
  verify: { readonly id: string }
}

export type ResultOf<O extends Op> = O extends keyof Results ? Results[O] : object

export interface Failure {
  readonly code: string
  readonly tryAgain: string
  readonly message: string
  readonly requestId?: string | undefined
  readonly retryAfterMs?: number
  readonly metadata?: Readonly<Record<string, string>>
  readonly fields?: readonly string[]
  /** This field and the next two are set if the code is `JOB_FAILED`. */
  readonly errorType?: string
  readonly state?: string
  readonly endReason?: string | undefined
}

export interface Reply {
  readonly id: number
  readonly ok?: object
  readonly error?: Failure
}

/**
 * An event that a driver writes. `started` has the fields from `taskId` to `awaited`, `aborted` has
 * `cause`, and `said`, which reports a warning or an error, has `text` but no `run`.
 */
export interface HandlerEvent {
  readonly event: 'started' | 'aborted' | 'said'
  readonly session: string
  readonly run: number
  readonly taskId?: string
  readonly attempt?: number
  readonly lastAttempt?: boolean
  readonly fencingToken?: number
  readonly payload?: string
  readonly awaited?: readonly number[]
  readonly cause?: string
  readonly text?: string
}
