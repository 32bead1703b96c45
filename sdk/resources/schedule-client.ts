// `client.schedules`: one method for each call of ScheduleService.

import { checkScheduleFilter, type OwnOptions } from './bulk-checks.ts'
import { type Calls, pages } from '../calls/calls.ts'
import type {
  ChangeOptions,
  DeleteScheduleOptions,
  NamespaceOptions,
  PreviewOptions,
  ReadOptions,
} from '../calls/client-types.ts'
import { answered, invalidArgument, SchedulerError } from '../base/errors.ts'
import { type Forecast, toForecast, type ForecastOptions } from './forecast.ts'
import {
  matchingTimeOf,
  operationOf,
  scheduleExplanationOf,
  taskOf,
} from '../generated/from-wire.ts'
import { forecastQueryToWire, scheduleFilterToWire } from '../generated/to-wire.ts'
import type {
  ReturnedBegunOperation,
  MatchingTime,
  ScheduleExplanation,
  ScheduleFilterOptions,
  ScheduleInput,
  ScheduleSettings,
  ScheduleTimes,
  Task,
} from '../generated/types.ts'
import { toWireBulkOptions } from './operation-client.ts'
import type { CallOptions } from '../calls/options.ts'
import { ScheduleBatches } from './schedule-batch.ts'
import {
  definitionPaths,
  toOccurrence,
  scheduleOf,
  wireScheduleChangesOf,
  wireScheduleOf,
  wireTimesOf,
} from './schedule-codec.ts'
import { completeTimesMask } from './schedule-times-update.ts'
import type {
  BackfillOptions,
  BulkScheduleOptions,
  ExplainScheduleOptions,
  ListSchedulesOptions,
  Occurrence,
  OccurrenceOptions,
  PauseOptions,
  Resumed,
  ResumeOptions,
  Schedule,
  ScheduleBatchResult,
  ScheduleCount,
  SchedulePage,
  TriggerOptions,
  UpdateScheduleOptions,
} from './schedule-types.ts'
import { elsewhere, flag } from '../base/shape.ts'
import { toWireOverrides } from '../tasks/task-codec.ts'
import { deriveItemRequestId, newRequestId } from '../base/task-id.ts'
import {
  counts,
  pageOf,
  type TimeInput,
  wireDuration,
  wireEnum,
  wireEnums,
  wireTime,
} from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, onlyNames, toggle } from '../base/option-names.ts'
import { bulkBound, bulkRate } from '../base/zero-limits.ts'
import {
  changeFields,
  namespaceFields,
  overrideFields,
  pageFields,
  readFields,
} from '../calls/call-fields.ts'
import { forecastQueryFields, scheduleFilterFields } from '../generated/names.ts'

/** The maximum number of schedules that `batchCreate` has in flight at a time. */
const inFlightMax = 1_000

/** A day such as `2027-03-03`, or a month such as `2027-03`. */
const periodPattern = /^\d{4}-\d\d(?:-\d\d)?$/

export class ScheduleClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls
  private readonly autoBatch: boolean
  private readonly batches: ScheduleBatches

  constructor(calls: Calls, autoBatch = false) {
    this.calls = calls
    this.autoBatch = autoBatch
    this.batches = new ScheduleBatches(calls)
  }

  /**
   * Creates a schedule. Each matching time becomes exactly one task, with the id `schedule@time`.
   *
   * With `allowExisting`, an identical existing schedule is returned instead of an error, which
   * suits start-up code. Concurrent calls share a batch, unless `autoBatch` is off or the call has
   * its own `requestId`, deadline or signal.
   */
  async create(
    input: ScheduleInput,
    options: CallOptions & { readonly allowExisting?: boolean } = {},
  ): Promise<Schedule> {
    checkOptions(options, { allowExisting: toggle, ...this.calls.callFields })
    const requestId = options.requestId ?? newRequestId()
    const wire = wireScheduleOf(input, requestId)
    const schedule = { ...wire, namespace: wire.namespace || this.calls.namespace }
    const request = { schedule, allowExisting: options.allowExisting === true }
    const named = { ...options, requestId }
    const isOwn = (options.requestId ?? options.deadlineMs ?? options.signal) !== undefined
    const created = await (isOwn || !this.autoBatch
      ? this.calls.call('CreateSchedule', request, named)
      : this.batches.add({ ...request, budget: this.calls.budget(named) }))
    return scheduleOf(answered(created.schedule, 'CreateSchedule'))
  }

  /**
   * Creates any number of schedules, and returns one result for each, in order. The deadline
   * applies to every 1,000 schedules separately. Repeating the call with the same `requestId` and
   * inputs creates only the missing schedules.
   */
  async batchCreate(
    inputs: readonly ScheduleInput[],
    options: CallOptions & { readonly allowExisting?: boolean } = {},
  ): Promise<ScheduleBatchResult[]> {
    checkOptions(options, { allowExisting: toggle, ...this.calls.callFields })
    const allowExisting = options.allowExisting === true
    const group = newRequestId()
    const results: ScheduleBatchResult[] = []
    for (let from = 0; from < inputs.length; from += inFlightMax) {
      const shared = this.calls.budget(options)
      const some = inputs.slice(from, from + inFlightMax).map(async (input, at) => {
        const position = from + at
        const requestId = options.requestId
          ? deriveItemRequestId(options.requestId, `/${position}`)
          : newRequestId()
        try {
          const wire = wireScheduleOf(input, requestId)
          const schedule = { ...wire, namespace: wire.namespace || this.calls.namespace }
          const one = { schedule, allowExisting, position, budget: { ...shared, requestId } }
          const { scheduleId, existing } = await this.batches.add(one, group)
          return { scheduleId, existing, error: undefined }
        } catch (error) {
          if (!(error instanceof SchedulerError)) throw error
          return { scheduleId: input.scheduleId ?? '', existing: false, error }
        }
      })
      results.push(...(await Promise.all(some)))
    }
    return results
  }

  async get(scheduleId: string, options: ReadOptions = {}): Promise<Schedule> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), scheduleId }
    return scheduleOf(await this.calls.fetch('GetSchedule', 'schedule', request, options))
  }

  /** Returns one page of matching schedules. Use {@link all} to iterate over all pages. */
  async list(options: ListSchedulesOptions = {}): Promise<SchedulePage> {
    checkOptions(options, { ...scheduleFilterFields, orderBy: elsewhere, ...pageFields })
    const query = { orderBy: options.orderBy ?? '', filter: scheduleFilterToWire(options) }
    const request = { ...this.calls.scope(options), ...pageOf(options), ...query }
    const answer = await this.calls.call('ListSchedules', request, options)
    return { schedules: answer.schedules.map(scheduleOf), nextPageToken: answer.nextPageToken }
  }

  /** Iterates over all matching schedules, fetching pages on demand. */
  async *all(options: ListSchedulesOptions = {}): AsyncGenerator<Schedule, void, undefined> {
    for await (const page of pages((next) => this.list({ ...options, ...next }))) {
      yield* page.schedules
    }
  }

  /** Counts the matching schedules: all, active and paused. */
  async count(
    filter: ScheduleFilterOptions = {},
    options: ReadOptions = {},
  ): Promise<ScheduleCount> {
    checkOptions(filter, scheduleFilterFields, 'filter')
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), filter: scheduleFilterToWire(filter) }
    const answer = await this.calls.call('CountSchedules', request, options)
    return counts(answer, 'count', 'activeCount', 'pausedCount')
  }

  /** Starts an operation (see `client.operations`) that pauses all matching schedules. */
  async pauseAll(
    filter: ScheduleFilterOptions,
    options: BulkScheduleOptions & { readonly until?: TimeInput } = {},
  ): Promise<ReturnedBegunOperation> {
    const bulk = this.buildBulkRequest(filter, options, { until: elsewhere })
    const request = { ...bulk, until: wireTime(options.until, 'until') }
    return operationOf(await this.calls.fetch('BulkPauseSchedules', 'operation', request, options))
  }

  /** Starts an operation that resumes all matching schedules. */
  async resumeAll(
    filter: ScheduleFilterOptions,
    options: BulkScheduleOptions & { readonly catchUp?: boolean } = {},
  ): Promise<ReturnedBegunOperation> {
    const bulk = this.buildBulkRequest(filter, options, { catchUp: flag })
    const request = { ...bulk, catchUp: options.catchUp === true }
    return operationOf(await this.calls.fetch('BulkResumeSchedules', 'operation', request, options))
  }

  /**
   * Starts an operation that deletes all matching schedules. Their tasks are kept unless
   * `cancelTasks` is set.
   */
  async deleteAll(
    filter: ScheduleFilterOptions,
    options: BulkScheduleOptions & { readonly cancelTasks?: boolean } = {},
  ): Promise<ReturnedBegunOperation> {
    const bulk = this.buildBulkRequest(filter, options, { cancelTasks: flag })
    const request = { ...bulk, cancelTasks: options.cancelTasks === true }
    return operationOf(await this.calls.fetch('BulkDeleteSchedules', 'operation', request, options))
  }

  /**
   * Creates the schedule, or replaces its whole definition, clearing the fields that `input` omits.
   * A paused schedule stays paused. It is safe for every instance of an application to call this at
   * start-up.
   */
  async apply(
    input: ScheduleInput & { readonly scheduleId: string },
    options: CallOptions & Pick<UpdateScheduleOptions, 'updatePendingTasks'> = {},
  ): Promise<Schedule> {
    checkOptions(options, { updatePendingTasks: toggle, ...this.calls.callFields })
    const wire = wireScheduleOf(input)
    if (!input.scheduleId) throw invalidArgument('scheduleId', 'is required: name the schedule')
    const request = {
      schedule: { ...wire, namespace: wire.namespace || this.calls.namespace },
      updateMask: { paths: [...definitionPaths] },
      allowMissing: true,
      updatePendingTasks: options.updatePendingTasks === true,
    }
    return scheduleOf(await this.calls.fetch('UpdateSchedule', 'schedule', request, options))
  }

  /**
   * Changes only the given fields. Occurrences that were already due run unchanged.
   *
   * A new `cron`, `intervals` or `rrules` replaces the schedule's timing. If that combines several
   * kinds, give each of them, or `[]` to remove it.
   */
  async update(
    scheduleId: string,
    changes: ScheduleSettings,
    options: UpdateScheduleOptions = {},
  ): Promise<Schedule> {
    checkOptions(options, { allowMissing: toggle, updatePendingTasks: toggle, ...changeFields })
    const { schedule, paths } = wireScheduleChangesOf(changes)
    const update = { spec: schedule.spec, paths, namesDates: changes.excludeDates !== undefined }
    const read = () => this.calls.findSchedule(this.identifySchedule(scheduleId, options), options)
    const updateMask = { paths: await completeTimesMask(update, read) }
    const named = {
      ...schedule,
      ...this.identifySchedule(scheduleId, options),
      etag: options.etag ?? '',
    }
    const { allowMissing = false, updatePendingTasks = false } = options
    const request = { schedule: named, updateMask, allowMissing, updatePendingTasks }
    return scheduleOf(await this.calls.fetch('UpdateSchedule', 'schedule', request, options))
  }

  /** Deletes the schedule. Its existing tasks are kept unless `cancelTasks` is set. */
  async delete(
    scheduleId: string,
    options: DeleteScheduleOptions & ChangeOptions & { readonly cancelTasks?: boolean } = {},
  ): Promise<void> {
    checkOptions(options, { allowMissing: toggle, cancelTasks: toggle, ...changeFields })
    const { allowMissing = false, cancelTasks = false, etag = '' } = options
    const request = {
      ...this.identifySchedule(scheduleId, options),
      allowMissing,
      cancelTasks,
      etag,
    }
    await this.calls.call('DeleteSchedule', request, options)
  }

  /**
   * Pauses the schedule. Its occurrences are SKIPPED until it is resumed or the time `until` is
   * reached.
   */
  async pause(scheduleId: string, options: PauseOptions = {}): Promise<Schedule> {
    checkOptions(options, { ...onlyNames('reason', 'until'), ...changeFields })
    const { reason = '', etag = '' } = options
    const until = wireTime(options.until, 'until')
    const request = { ...this.identifySchedule(scheduleId, options), reason, until, etag }
    return scheduleOf(await this.calls.fetch('PauseSchedule', 'schedule', request, options))
  }

  /**
   * Resumes the schedule. Occurrences that were due during the pause run only if `catchUp` is set.
   */
  async resume(scheduleId: string, options: ResumeOptions = {}): Promise<Resumed> {
    checkOptions(options, { catchUp: toggle, validateOnly: toggle, ...changeFields })
    const { catchUp = false, validateOnly = false, etag = '' } = options
    const request = { ...this.identifySchedule(scheduleId, options), catchUp, validateOnly, etag }
    const answer = await this.calls.call('ResumeSchedule', request, options)
    const schedule = scheduleOf(answered(answer.schedule, 'ResumeSchedule'))
    return { schedule, releasedCount: answer.releasedCount }
  }

  /** Starts a run now, even while paused. The overlap policy may make the task SKIPPED. */
  async trigger(scheduleId: string, options: TriggerOptions = {}): Promise<Task> {
    checkOptions(options, {
      ...onlyNames('overlap', 'nominalTime'),
      ...overrideFields,
      ...namespaceFields,
    })
    const request = {
      ...this.identifySchedule(scheduleId, options),
      overlapPolicy: wireEnum('OVERLAP_POLICY_', options.overlap),
      overrides: toWireOverrides(options),
      nominalTime: wireTime(options.nominalTime, 'nominalTime'),
    }
    return taskOf(await this.calls.fetch('TriggerSchedule', 'task', request, options))
  }

  /**
   * Starts an operation that runs the missed occurrences of a past period, and leaves out those
   * that have run. If it cannot tell whether a time has run, the call or its operation fails with
   * `BACKFILL_REFUSED` before anything runs.
   */
  async backfill(scheduleId: string, options: BackfillOptions): Promise<ReturnedBegunOperation> {
    checkOptions(options, {
      ...onlyNames('from', 'until', 'overlap'),
      perSecond: bulkRate,
      dryRun: toggle,
      maxAffected: bulkBound,
      newestFirst: toggle,
      force: toggle,
      ...overrideFields,
      ...namespaceFields,
    })
    const request = {
      ...this.identifySchedule(scheduleId, options),
      startTime: wireTime(options.from, 'from'),
      endTime: wireTime(options.until, 'until'),
      overlapPolicy: wireEnum('OVERLAP_POLICY_', options.overlap),
      overrides: toWireOverrides(options),
      maxPerSecond: options.perSecond ?? 0,
      dryRun: options.dryRun === true,
      maxAffected: options.maxAffected ?? 0,
      newestFirst: options.newestFirst === true,
      force: options.force === true,
    }
    return operationOf(await this.calls.fetch('BackfillSchedule', 'operation', request, options))
  }

  /**
   * Iterates over past occurrences, including skipped ones, newest first. The schedule remembers
   * its newest 400 outcomes after their tasks are gone. {@link explain} says if a time is older.
   */
  async *occurrences(
    scheduleId: string,
    options: OccurrenceOptions = {},
  ): AsyncGenerator<Occurrence, void, undefined> {
    checkOptions(options, {
      ...onlyNames('states', 'from', 'until', 'pageSize'),
      ...namespaceFields,
    })
    const { states, pageSize = 0, from, until } = options
    const request = {
      ...this.identifySchedule(scheduleId, options),
      pageSize,
      states: wireEnums('TASK_STATE_', states),
      nominalTime: { from: wireTime(from, 'from'), until: wireTime(until, 'until') },
    }
    yield* this.calls.list('ListOccurrences', request, options, (page) =>
      page.tasks.flatMap((task) => toOccurrence(task) ?? []),
    )
  }

  /** The next times of a saved schedule (by id) or of an unsaved definition. */
  async preview(
    schedule: string | ScheduleTimes,
    options: PreviewOptions = {},
  ): Promise<MatchingTime[]> {
    checkOptions(options, { ...onlyNames('count', 'from', 'until'), ...namespaceFields })
    const named =
      typeof schedule === 'string' ? { scheduleId: schedule } : { spec: wireTimesOf(schedule) }
    const request = {
      ...named,
      ...this.calls.scope(options),
      count: options.count ?? 0,
      startTime: wireTime(options.from, 'from'),
      endTime: wireTime(options.until, 'until'),
    }
    const answer = await this.calls.call('ListScheduleMatchingTimes', request, options)
    return answer.times.map(matchingTimeOf)
  }

  /** Describes a saved or unsaved schedule in words; with `at`, why it did or did not run then. */
  async explain(
    schedule: string | ScheduleTimes,
    options: ExplainScheduleOptions = {},
  ): Promise<ScheduleExplanation> {
    checkOptions(options, { ...onlyNames('at', 'timeZone', 'horizonMs'), ...namespaceFields })
    const namespace = options.namespace ?? this.calls.namespace
    const named =
      typeof schedule === 'string'
        ? { scheduleId: schedule }
        : { schedule: { namespace, spec: wireTimesOf(schedule) } }
    const { at, timeZone = '' } = options
    const period = typeof at === 'string' && periodPattern.test(at) ? at : ''
    const request = {
      ...named,
      namespace,
      atTime: period === '' ? wireTime(at, 'at') : null,
      period,
      periodTimeZone: timeZone,
      horizon: wireDuration(options.horizonMs, 'horizonMs'),
    }
    const answer = await this.calls.call('ExplainSchedule', request, options)
    // An older node drops the period, and describes the schedule's present state instead.
    if (period !== '' && answer.periodTimeZone === '') {
      const message = 'a day or a month as `at` needs schedd 0.13.0: upgrade, or give an exact time'
      throw new SchedulerError('UNIMPLEMENTED', message, { tryAgain: 'no' })
    }
    return scheduleExplanationOf(answer)
  }

  /**
   * Predicts how many tasks and schedule runs fall due in the next hours or days, and when they
   * will start late.
   */
  async forecast(options: ForecastOptions = {}): Promise<Forecast> {
    checkOptions(options, { ...forecastQueryFields, ...namespaceFields })
    const namespace = options.namespace ?? this.calls.namespace
    const request = { namespace, ...forecastQueryToWire(options) }
    return toForecast(await this.calls.call('GetForecast', request, options))
  }

  private buildBulkRequest(
    filter: ScheduleFilterOptions,
    options: BulkScheduleOptions,
    own: OwnOptions,
  ) {
    checkScheduleFilter(filter)
    const { namespace } = this.calls.scope(options)
    return {
      namespace,
      filter: scheduleFilterToWire(filter),
      options: toWireBulkOptions(options, own),
    }
  }

  private identifySchedule(scheduleId: string, options: NamespaceOptions) {
    return { ...this.calls.scope(options), scheduleId }
  }
}
