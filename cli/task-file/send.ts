// Sends the tasks of a file to the cluster, and gives each its own outcome.

import { richStatus, type Status } from '#proto'
import { type FieldViolation, SchedulerError } from '#sdk'
import type { Session } from '../session/session.ts'
import type { RowTask } from './row-task.ts'

export type Outcome = 'created' | 'existing' | SchedulerError

const batchCountMax = 500
/**
 * The batch size after an OVERLOADED error. In larger batches, the server counts even tasks that
 * already exist against a quota.
 */
const batchCountNearQuota = 100
/** Half of the maximum size of a request. */
const batchBytesMax = 2 << 20
/** The number of parallel calls in a dry run. The batch call cannot validate without creating. */
const checksAtOnce = 32
const retryMs = 200

/**
 * These errors are caused by a single row. Any other error would also hit the following rows, and
 * so ends the run.
 */
const refusals =
  /^(INVALID_ARGUMENT|OUT_OF_RANGE|TASK_\w+|DEDUPE_KEY_HELD|REQUEST_REUSED|QUEUE_DRAINING)$/

const isRefusal = (error: unknown): error is SchedulerError =>
  error instanceof SchedulerError && refusals.test(error.code)

export function takeFirstBatch<Item extends { readonly roughBytes: number }>(
  all: readonly Item[],
  countMax = batchCountMax,
): Item[] {
  let bytes = 0
  return all
    .slice(0, countMax)
    .filter(({ roughBytes }, at) => (bytes += roughBytes) <= batchBytesMax || at === 0)
}

export class Sender {
  private readonly session: Session
  private countMax: number

  constructor(session: Session) {
    this.session = session
    this.countMax = session.given.dryRun ? checksAtOnce : batchCountMax
  }

  /**
   * Sends as many tasks from the start of the list as fit in one request, and returns their
   * outcomes. Sending one request at a time preserves the file's order for tasks with an ordering
   * key.
   */
  async sendSome(all: readonly RowTask[]): Promise<Outcome[]> {
    const tasks = takeFirstBatch(all, this.countMax)
    if (this.session.given.dryRun) return await Promise.all(tasks.map((one) => this.check(one)))
    try {
      return await this.create(tasks)
    } catch (error) {
      const isFull = error instanceof SchedulerError && error.code === 'OVERLOADED'
      if (!isFull || tasks.length <= batchCountNearQuota) throw error
      this.countMax = batchCountNearQuota
      return await this.sendSome(all)
    }
  }

  private async check({ task }: RowTask): Promise<Outcome> {
    const { call, namespace } = this.session
    try {
      await call('CreateTask', { task: { ...task, namespace }, validateOnly: true })
      return 'created'
    } catch (error) {
      if (isRefusal(error)) return error
      throw error
    }
  }

  private async create(tasks: readonly RowTask[]): Promise<Outcome[]> {
    try {
      return await this.createTogether(tasks)
    } catch (error) {
      if (!isRefusal(error)) throw error
      if (tasks.length === 1) return [error]
      // Split the batch to isolate the refused rows. A draining queue, for example, fails the whole
      // request, including the tasks of other queues.
      const half = tasks.length >> 1
      return [
        ...(await this.create(tasks.slice(0, half))),
        ...(await this.create(tasks.slice(half))),
      ]
    }
  }

  /**
   * Creates a batch, and retries the tasks that failed temporarily, for example because their shard
   * had no leader. The SDK retries only calls that fail as a whole.
   */
  private async createTogether(tasks: readonly RowTask[]): Promise<Outcome[]> {
    const { call, namespace, settings, interrupted } = this.session
    const untilMs = performance.now() + settings.timeoutMs
    const outcomes = new Map<RowTask, Outcome>()
    for (let open = tasks; ; open = open.filter((one) => !outcomes.has(one))) {
      const { results } = await call('BatchCreateTasks', {
        namespace,
        tasks: open.map(({ task }) => task),
        requestIds: open.map(({ requestId }) => requestId),
      })
      let failure: SchedulerError | undefined
      for (const [at, { error, existing }] of results.entries()) {
        const outcome = error ? statusToError(error) : existing ? 'existing' : 'created'
        if (typeof outcome === 'string' || isRefusal(outcome))
          outcomes.set(open[at] as RowTask, outcome)
        else failure = outcome
      }
      if (failure === undefined) return tasks.map((one) => outcomes.get(one) as Outcome)
      const isOver = failure.tryAgain === 'no' || performance.now() > untilMs
      if (isOver || (await interrupted(retryMs))) throw failure
    }
  }
}

function statusToError(status: Status): SchedulerError {
  const { message, details } = richStatus(status)
  const info = details.find((detail) => detail.type === 'ErrorInfo')
  const violations: FieldViolation[] = details.flatMap((detail) =>
    detail.type === 'BadRequest' ? detail.fieldViolations : [],
  )
  const { reason = 'UNKNOWN', metadata = {} } = info ?? {}
  const tryAgain = (metadata['try_again'] ?? 'no') === 'no' ? 'no' : 'sameRequestId'
  return new SchedulerError(reason, message, { tryAgain, violations, metadata, answered: true })
}
