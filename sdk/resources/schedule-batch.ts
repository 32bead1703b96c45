// Creates schedules in batches, for `batchCreate` and for concurrent `create` calls. A batch is
// sent only once. Schedules without a final result are then retried with individual calls under the
// same request ids.

import {
  apiCodec,
  type BatchCreateSchedulesResponse__Output,
  type Schedule as WireSchedule,
  type Schedule__Output,
} from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import type { Cluster } from '../calls/cluster.ts'
import type { Connection } from '../calls/connection.ts'
import {
  convertItemError,
  finalError,
  isQuotaError,
  SchedulerError,
  withRequestId,
} from '../base/errors.ts'
import { methodOf } from '../calls/methods.ts'
import { adaptToLevel, findNewField } from '../calls/new-fields.ts'
import { type Budget, leftMs } from '../calls/call-retry-state.ts'

export interface NewSchedule {
  readonly schedule: WireSchedule & { readonly namespace: string; readonly scheduleId: string }
  readonly allowExisting: boolean
  readonly budget: Budget
  /**
   * The schedule's index in a `batchCreate`. It is absent for a `create` call, which needs the
   * created schedule in its response.
   */
  readonly position?: number
}

interface Created {
  readonly scheduleId: string
  readonly existing: boolean
  readonly schedule: Schedule__Output | null
}

interface Waiting extends NewSchedule {
  readonly settle: (created: Created | Promise<Created>) => void
}

/** Schedules that may share a request. */
interface Lane {
  readonly name: string
  readonly connection: Connection
  waiting: Waiting[]
  bytes: number
  inFlight: number
  timer?: NodeJS.Timeout
}

export class ScheduleBatches {
  private readonly cluster: Cluster
  private readonly calls: Calls
  private readonly lanes = new Map<string, Lane>()
  /**
   * The node that receives the schedules whose leader is unknown. It stays the same while any lane
   * is in use, so that they share batches.
   */
  private fallback: Connection | undefined

  constructor(calls: Calls) {
    this.cluster = calls.cluster
    this.calls = calls
  }

  /**
   * Adds a schedule to a batch. Schedules with the same `group` must have the same signal and about
   * the same deadline.
   */
  add(one: NewSchedule, group = ''): Promise<Created> {
    return new Promise((settle) => {
      const { limits, scheduleGrowMsMax } = this.calls.defaults
      const { tasksMax, bytesMax } = limits
      const { length } = apiCodec('Schedule').encode(one.schedule)
      const lane = this.getOrCreateLane(one, group)
      if (lane.waiting.length >= tasksMax || lane.bytes + length > bytesMax) this.launch(lane)
      lane.bytes += length
      if (lane.waiting.push({ ...one, settle }) > 1) return
      // While a batch is in flight, let the next one collect more schedules.
      if (lane.inFlight > 0) lane.timer = setTimeout(() => this.launch(lane), scheduleGrowMsMax)
      else setImmediate(() => this.launch(lane))
    })
  }

  private getOrCreateLane({ schedule, allowExisting }: NewSchedule, group: string): Lane {
    const { namespace, scheduleId } = schedule
    if (this.lanes.size === 0) this.fallback = undefined
    this.cluster.refreshIfOld()
    const leader = this.cluster.leaderFor(namespace, scheduleId)
    const connection = leader ?? (this.fallback ??= this.cluster.anyNode())
    const name = `${connection.address} ${namespace} ${allowExisting} ${group}`
    const lane = this.lanes.get(name) ?? { name, connection, waiting: [], bytes: 0, inFlight: 0 }
    this.lanes.set(name, lane)
    return lane
  }

  private launch(lane: Lane): void {
    const { waiting } = lane
    if (waiting.length === 0) return
    clearTimeout(lane.timer)
    lane.waiting = []
    lane.bytes = 0
    lane.inFlight += 1
    // This promise never rejects, because failures are reported to each schedule's caller.
    void this.send(lane.connection, waiting).finally(() => {
      lane.inFlight -= 1
      if (lane.waiting.length > 0) setImmediate(() => this.launch(lane))
      else if (lane.inFlight === 0) this.lanes.delete(lane.name)
    })
  }

  private async send(connection: Connection, batch: readonly Waiting[]): Promise<void> {
    const [first] = batch as [Waiting]
    if (batch.length === 1 && first.position === undefined) {
      const created = this.createIndividually(first)
      first.settle(created)
      await created.catch(() => {})
      return
    }
    const answer = await this.tryBatch(connection, batch).catch((error: Error) => error)
    if (answer instanceof Error) {
      this.fallback = undefined
      if (answer instanceof SchedulerError) this.cluster.learnFromFailure(answer, connection, 0)
      for (const one of batch) one.settle(this.createIndividually(one, answer))
      return
    }
    this.passOnWarnings(answer, batch)
    for (const [at, one] of batch.entries()) {
      const result = answer.results[at]
      if (!result?.error) {
        one.settle(result ?? this.createIndividually(one))
        continue
      }
      const callInfo = { requestId: one.budget.requestId, endpoint: connection.address }
      const error = convertItemError(result.error, callInfo, buildFieldPrefix(one))
      // `batchCreate` does not wait for quota. Unlike tasks, schedules do not free it by finishing.
      const isFinal = error.tryAgain === 'no' || (isQuotaError(error) && one.position !== undefined)
      one.settle(isFinal ? Promise.reject(error) : this.createIndividually(one, error))
    }
  }

  private async tryBatch(connection: Connection, batch: readonly Waiting[]) {
    const [{ schedule, allowExisting, budget, position }] = batch as [Waiting]
    let request = {
      namespace: schedule.namespace,
      schedules: batch.map((one) => one.schedule),
      requestIds: batch.map((one) => one.budget.requestId),
      returnSchedules: position === undefined,
      allowExisting,
    }
    if (findNewField(request) !== undefined) {
      const { signal } = budget
      const read = { deadlineMs: Math.max(1, Math.ceil(leftMs(budget))), ...(signal && { signal }) }
      request = adaptToLevel(request, (await this.calls.call('GetShardMap', {}, read)).featureLevel)
    }
    const timeoutMs = Math.min(leftMs(budget), this.calls.defaults.attemptTimeoutMs)
    const options = { timeoutMs, signal: budget.signal, requestId: budget.requestId }
    const answer = await connection.unary(methodOf('BatchCreateSchedules'), request, options)
    connection.markResponsive()
    return answer as BatchCreateSchedulesResponse__Output
  }

  /**
   * Creates one schedule with its own call. `before` is the error that it got in its batch, if any.
   */
  private async createIndividually(one: NewSchedule, before?: Error): Promise<Created> {
    const { schedule, allowExisting, budget } = one
    const { requestId, signal } = budget
    const deadlineMs = Math.max(1, Math.ceil(leftMs(budget)))
    try {
      const options = { requestId, deadlineMs, ...(signal && { signal }) }
      const answer = await this.calls.call('CreateSchedule', { schedule, allowExisting }, options)
      return { ...answer, scheduleId: answer.schedule?.scheduleId ?? '' }
    } catch (error) {
      const isInDoubt = before instanceof SchedulerError && before.tryAgain === 'sameRequestId'
      if (!isInDoubt || !(error instanceof SchedulerError)) throw error
      // If the batch was cancelled, report that error. The individual call was cancelled before
      // being sent, so its error would wrongly claim that nothing was written.
      const last = before.code === 'CANCELLED' ? before : error
      throw withRequestId(finalError(last, before), requestId)
    }
  }

  /**
   * Passes warnings to `onWarning`, with field paths rewritten from the batch to each caller's
   * request.
   */
  private passOnWarnings(
    { warnings }: BatchCreateSchedulesResponse__Output,
    batch: readonly Waiting[],
  ): void {
    const pathAt = (_: string, at: string): string => buildFieldPrefix(batch[Number(at)] ?? {})
    for (const warning of warnings) {
      const field = warning.field.replace(/^schedules\[(\d+)\]\./, pathAt)
      this.calls.defaults.onWarning({ ...warning, field })
    }
  }
}

function buildFieldPrefix({ position }: Pick<NewSchedule, 'position'>): string {
  return position === undefined ? 'schedule.' : `schedules[${position}].`
}
