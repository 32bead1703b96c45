// Sends the tasks of a file to the cluster, and gives each its own outcome.

import { SchedulerError } from '#sdk'
import type { Session } from '../session/session.ts'
import { normalizePayload } from './request-ids.ts'
import type { RowTask } from './row-task.ts'
import { deriveTaskId, readStoredTasks, retryMs, statusToError } from './stored-tasks.ts'

export type Outcome = 'created' | 'existing' | SchedulerError

const batchCountMax = 500
/**
 * The batch size after an OVERLOADED error. In larger batches, the server counts even tasks that
 * already exist against a quota.
 */
const batchCountNearQuota = 100
/** By default, nginx refuses a request of more than 1 MiB. */
const batchBytesMax = 768 << 10
/** The number of parallel calls in a dry run. The batch call cannot validate without creating. */
const checksAtOnce = 32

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

function isSamePayload(...payloads: readonly (Uint8Array | string)[]): boolean {
  const [one, other] = payloads.map((bytes) => normalizePayload(Buffer.from(bytes).toString()))
  return one === other
}

export class Sender {
  private readonly session: Session
  private countMax: number
  /** The tasks that did not exist before this run, and whose rows have no outcome yet. */
  private readonly absent = new Set<string | undefined>()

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
      const unsent = await this.dropCreatedWithoutTime(tasks)
      await this.noteAbsentTasks(unsent)
      const sent = await this.resendAsStored(unsent, await this.create(unsent))
      const outcomes = await this.countRetriedAsCreated(unsent, sent)
      const byRow = new Map(unsent.map((row, at) => [row, outcomes[at]]))
      return tasks.map((row) => byRow.get(row) ?? 'existing')
    } catch (error) {
      const isFull = error instanceof SchedulerError && error.code === 'OVERLOADED'
      if (!isFull || tasks.length <= batchCountNearQuota) throw error
      this.countMax = batchCountNearQuota
      return await this.sendSome(all)
    }
  }

  private idOf({ task, requestId }: RowTask): string | undefined {
    return deriveTaskId(this.session.namespace, task, requestId)
  }

  /**
   * The refusal of a row without a time suggests `--at now`. That also changes the request ids of
   * the rows that the first run has accepted, so the second run would create those again.
   */
  private async dropCreatedWithoutTime(rows: readonly RowTask[]): Promise<RowTask[]> {
    const ids = rows.map(({ untimedRequestId: requestId, ...row }) =>
      requestId === undefined ? undefined : this.idOf({ ...row, requestId }),
    )
    const stored = await readStoredTasks(this.session, ids)
    return rows.filter((_, at) => !stored.has(ids[at]))
  }

  private async noteAbsentTasks(rows: readonly RowTask[]): Promise<void> {
    const ids = rows.map((row) => this.idOf(row))
    const stored = await readStoredTasks(this.session, ids)
    for (const id of ids) if (!stored.has(id)) this.absent.add(id)
  }

  /**
   * The server knows a repeated request by its exact bytes, so it refuses a row whose task was
   * created from another spelling of the payload. Such a row is sent again as it was the first
   * time. If it differs in anything else, it is refused again.
   */
  private async resendAsStored(rows: readonly RowTask[], outcomes: Outcome[]): Promise<Outcome[]> {
    const codes = outcomes.map((outcome) => (typeof outcome === 'string' ? '' : outcome.code))
    const reused = rows.filter((_, at) => codes[at] === 'REQUEST_REUSED')
    const ids = reused.map((row) => this.idOf(row))
    const stored = await readStoredTasks(this.session, ids, 'VIEW_FULL')
    const again = rows.flatMap((row, at) => {
      const payload = codes[at] === 'REQUEST_REUSED' && stored.get(this.idOf(row))?.payload
      if (!payload || !isSamePayload(payload, row.task.payload ?? '')) return []
      return [{ at, row: { ...row, task: { ...row.task, payload } } }]
    })
    const second = await this.create(again.map(({ row }) => row))
    const byPosition = new Map(again.map(({ at }, nth) => [at, second[nth]]))
    return outcomes.map((outcome, at) => byPosition.get(at) ?? outcome)
  }

  /**
   * If a call is repeated because its answer was lost, the server says that the tasks exist,
   * although this run has created them. It says the same of a task that was just deleted, so the
   * tasks are looked up once more.
   */
  private async countRetriedAsCreated(
    rows: readonly RowTask[],
    outcomes: readonly Outcome[],
  ): Promise<Outcome[]> {
    // Of equal rows, only the first can have created the task.
    const doubtful = rows.map((row, at) => {
      const id = this.idOf(row)
      return this.absent.delete(id) && outcomes[at] === 'existing' ? id : undefined
    })
    const stored = await readStoredTasks(this.session, doubtful)
    return outcomes.map((outcome, at) => (stored.has(doubtful[at]) ? 'created' : outcome))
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
    if (tasks.length === 0) return []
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
