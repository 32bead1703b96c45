// ScheduleService, what changes schedules: create, update, delete.
// Owns: ids that clients leave out, the fields that an update may change, and that an update loses
// no occurrence (SCHEDULE-5).  Does not: drive schedules (schedule-actions.ts), read
// (schedule-reads.ts).

import { createHash } from 'node:crypto'
import { pause } from '#base/clock'
import { drawHex } from '#base/prng'
import { defaultQueue } from '#engine/kernel/default-names'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { contentBits } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import { planStep } from '#engine/scheduler/schedules/schedule-steps'
import {
  decodeSchedule,
  encodeSchedule,
  keptDays,
  type ScheduleMessage,
} from '#engine/shard/codec/schedule-spec'
import { specToWire } from '#engine/shard/codec/task-spec'
import { lifeOf, type ScheduleRecord, type ScheduleStep } from '#machine'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import { mergeMasked } from '../request/field-mask.ts'
import { refresh } from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'
import { connectionsOf } from '../tasks/message-input.ts'
import { checkEtag, commandBytes, hashOf, type ServiceContext } from '../tasks/task-calls.ts'
import { checkQuota } from '../tasks/task-quotas.ts'
import { usageReader } from '../tasks/usage-reader.ts'
import { newProofs } from '../tasks/webhook-references.ts'
import {
  accepted,
  type LocatedSchedule,
  notFound,
  type ReadSchedule,
  ScheduleCalls,
} from './schedule-calls.ts'
import { type CheckedSchedule, checkSchedule } from './schedule-input.ts'
import { draftToWire } from './schedule-output.ts'
import { cancelRunsOf, hasUnlistedRuns } from './unlisted-runs.ts'

type CreateRequest = MessageOutputs['CreateScheduleRequest']
type UpdateRequest = MessageOutputs['UpdateScheduleRequest']
type DeleteRequest = MessageOutputs['DeleteScheduleRequest']

/** Fields that UpdateSchedule may name. */
export const scheduleFields = [
  'description',
  'labels',
  'metadata',
  'spec',
  'task_template',
  'overlap_policy',
  'max_concurrent_runs',
  'buffer_limit',
  'catchup',
  'jitter',
  'max_runs',
  'pause_policy',
  'completion',
  'retention',
  'callbacks',
] as const

/** Tries of an update while occurrences come or others write. */
const updateTriesMax = 30
const updateRetryMs = 20
/** Times that an update settles by the old definition, at once. */
const settleLooksMax = 100_000
const settleRunsMax = 256
/** How long a repeated deletion is known as such. */
const deletionMemoryMs = 3_600_000

/** Whether a definition has a time; or why not. */
interface FirstTime {
  readonly nextNominalMs: number
  readonly awaitsEnd: boolean
}

export class ScheduleService {
  private readonly calls: ScheduleCalls
  private readonly heedsCompleted: boolean

  /** `heedsCompleted`: one that says it is COMPLETED is so, whatever its times are. */
  constructor(calls: ScheduleCalls, { heedsCompleted = false } = {}) {
    this.calls = calls
    this.heedsCompleted = heedsCompleted
  }

  async create(request: CreateRequest, call: CallContext, requestHash?: number): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { schedule } = request
    if (schedule === null) v.add('schedule', 'is required')
    v.check()
    const given = schedule as ScheduleMessage
    const scheduleId = given.scheduleId || newId(this.calls.context, given.namespace, requestId)
    const place = this.calls.place(v, { ...given, scheduleId }, 'schedule.')
    v.check()
    const { nowMs } = this.calls
    const checked = await this.check(place, given, { createdMs: nowMs, call })
    const first =
      this.overAsSaid(given) ??
      firstTime(checked, nowMs, { nowMs, isRunning: false, lastEndMs: 0 }) ??
      (await this.repeatedLate(place, call))
    if (request.validateOnly) return { schedule: this.draft(place, checked), existing: false }
    await this.checkCount(place, call)
    const { initialPauseReason: reason } = given
    const {
      outcome,
      schedule: made,
      answer,
    } = await this.define(place, checked, {
      call,
      expectedVersion: 0,
      settledMs: nowMs,
      first,
      requestHash:
        requestHash ??
        hashOf(this.calls.context, 'createSchedule', requestId, contentBits(request)),
      pause: reason === '' ? undefined : { reason, by: '' },
    })
    const isTaken = outcome?.ok === false && outcome.code === 'SCHEDULE_EXISTS'
    if (isTaken && request.allowExisting) return await this.existing(place, checked, call)
    const existing = accepted(outcome, place.key).repeated
    // It was made by an earlier try of this call, and deleted since: the answer is as it was then.
    if (made === undefined) return { schedule: this.draft(place, checked), existing }
    const { clockMs } = answer
    const full = { schedule: made, clockMs, full: true }
    const told = await afterWrite(this.calls.told(place, full, call))
    return { schedule: told, existing }
  }

  private overAsSaid({ state }: ScheduleMessage): FirstTime | undefined {
    return this.heedsCompleted && state === 'SCHEDULE_STATE_COMPLETED' ? never : undefined
  }

  /** Its only time may have passed before the call was repeated: what is there is the answer. */
  private async repeatedLate(place: LocatedSchedule, call: CallContext): Promise<FirstTime> {
    if ((await this.calls.tryRead(place, call)) === undefined) throw neverRuns()
    return never
  }

  /** Whether the namespace may have one more; what is there already is no more. */
  private async checkCount(place: LocatedSchedule, call: CallContext): Promise<void> {
    const { resources, context } = this.calls
    const { namespace } = place
    const max = Number(resources.view.namespace(namespace)?.message.quotas?.maxSchedules ?? 0)
    if (max === 0 || (await this.calls.tryRead(place, call)) !== undefined) return
    const query = { namespace, queue: '', countsSchedules: true }
    const { scheduleCount: used } = await usageReader(context)(query, call)
    checkQuota({ limit: 'max_schedules', namespace, used, max })
  }

  /** The same definition under the same id is the answer; another one is an error. */
  private async existing(
    place: LocatedSchedule,
    checked: CheckedSchedule,
    call: CallContext,
  ): Promise<object> {
    const read = await this.calls.read({ namespace: place.namespace, scheduleId: place.id }, call)
    const { schedule, clockMs } = read
    if (!isSame(schedule, checked)) {
      const message =
        `schedule ${place.key} exists already with another definition; update it, or choose ` +
        'another schedule_id'
      throw new SchedulerError('SCHEDULE_EXISTS', message, { metadata: { schedule: place.key } })
    }
    const told = await this.calls.told(place, { schedule, clockMs, full: true }, call)
    return { schedule: told, existing: true }
  }

  async update(request: UpdateRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    if (request.schedule === null) v.add('schedule', 'is required')
    v.check()
    const changes = request.schedule as ScheduleMessage
    const place = this.calls.place(v, changes, 'schedule.')
    const etag = checkEtag(v, 'schedule.etag', changes.etag)
    v.check()
    const requestHash = hashOf(
      this.calls.context,
      'updateSchedule',
      requestId,
      contentBits(request),
    )
    for (let tries = 1; ; tries += 1) {
      const read = await this.calls.tryRead(place, call)
      if (read === undefined) return await this.missing(request, place, { call, requestHash })
      const written = await this.tryUpdate(read, request, { call, etag, requestHash })
      if (written === 'AGAIN' && tries < updateTriesMax) {
        await pause(this.calls.context.clock, updateRetryMs)
        continue
      }
      if (written !== 'AGAIN') return written
      const message = `schedule ${place.key} is changing all the time; try again in a moment`
      throw new SchedulerError('OVERLOADED', message, { retryAfterMs: 500 })
    }
  }

  private async missing(
    request: UpdateRequest,
    place: LocatedSchedule,
    { call, requestHash }: { readonly call: CallContext; readonly requestHash: number },
  ): Promise<object> {
    if (!request.allowMissing) throw notFound(place.key)
    const { requestId, validateOnly, schedule } = request
    const create = { schedule, requestId, validateOnly, allowExisting: false }
    // Known as what it is: the schedule may have been updated by it, and deleted since (TASK-4).
    const made = (await this.create(create, call, requestHash)) as { schedule: object }
    return { schedule: made.schedule, inFlightAttempt: null }
  }

  private async tryUpdate(
    read: ReadSchedule,
    request: UpdateRequest,
    of: {
      readonly call: CallContext
      readonly etag: number | undefined
      readonly requestHash: number
    },
  ): Promise<object | 'AGAIN'> {
    const { schedule } = read
    const { call, etag, requestHash } = of
    const v = new Violations()
    const changes = request.schedule as ScheduleMessage
    const mask = request.updateMask?.paths ?? []
    const current = currentOf(schedule)
    const merged = mergeMasked(v, {
      message: 'Schedule',
      current,
      changes,
      mask,
      changeable: scheduleFields,
    })
    v.check()
    const { createdAtMs: createdMs, spec: old } = schedule
    const checked = await this.check(read, merged, { createdMs, call, known: current, old })
    if (request.validateOnly) {
      return { schedule: this.draft(read, checked), inFlightAttempt: null }
    }
    const { nowMs } = this.calls
    const step = this.settlingStep(schedule, nowMs)
    if (step === 'MORE') {
      await this.settleSome(read, call)
      return 'AGAIN'
    }
    const settledMs = Math.max(nowMs, step?.settledMs ?? 0)
    const { runningCount, buffer, lastEndMs } = lifeOf(schedule)
    const isRunning = runningCount + buffer.length + (step?.items.length ?? 0) > 0
    const search = { nowMs, isRunning, lastEndMs }
    const first =
      this.overAsSaid(changes) ??
      firstTime(checked, settledMs, search) ??
      (hasSameTimes(schedule, checked) ? never : undefined)
    // One that is over can be changed, but not to other times that have passed.
    if (first === undefined) throw neverRuns()
    const {
      outcome,
      schedule: changed,
      answer,
    } = await this.define(read, checked, {
      call,
      expectedVersion: etag ?? schedule.version,
      settledMs,
      first,
      requestHash,
      step,
      updatesRuns: request.updatePendingTasks,
    })
    const lost = outcome?.ok === false ? outcome.code : ''
    const isRace = lost === 'VERSION_MISMATCH' && etag === undefined
    if (lost === 'STALE_OCCURRENCE' || isRace) return 'AGAIN'
    const ok = accepted(outcome, read.key)
    if (changed === undefined) throw notFound(read.key)
    const { clockMs } = answer
    return {
      schedule: await afterWrite(
        this.calls.told(read, { schedule: changed, clockMs, full: true }, call),
      ),
      inFlightAttempt: await afterWrite(this.calls.inFlight(read, ok, call)),
    }
  }

  /**
   * What is due by the old definition, as the leader would decide it (S-15). Undefined: there is
   * nothing; 'MORE': more than one change should do.
   */
  private settlingStep(schedule: ScheduleRecord, nowMs: number): ScheduleStep | undefined | 'MORE' {
    const { nextNominalMs, paused } = schedule
    if (nextNominalMs === 0 || nextNominalMs > nowMs) return undefined
    const times = this.calls.timesOf(schedule)
    // What can not be evaluated can be mended only by a new definition.
    if (times === undefined) return undefined
    const bounds = { nowMs, runsMax: settleRunsMax, looksMax: settleLooksMax }
    const { step } = planStep(schedule, times, bounds)
    if (step.nextNominalMs === 0 || step.nextNominalMs > nowMs) return step
    if (!paused) return 'MORE'
    throw new SchedulerError(
      'OVERLOADED',
      `schedule ${schedule.key} has passed over more than ${settleLooksMax} times since it was ` +
        'paused; resume it before it is changed',
    )
  }

  /** The leader does the same; whoever is first. */
  private async settleSome(read: ReadSchedule, call: CallContext): Promise<void> {
    const { schedule } = read
    const times = this.calls.timesOrError(schedule)
    const bounds = { nowMs: this.calls.nowMs, runsMax: settleRunsMax, looksMax: settleLooksMax }
    const { step } = planStep(schedule, times, bounds)
    const bytes = commandBytes + step.items.length * 24
    await this.calls.write(read, call, { type: 'StepSchedule', key: read.key, step }, bytes)
  }

  async delete(request: DeleteRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const place = this.calls.place(v, request)
    const requestId = checkRequestId(v, request.requestId)
    const etag = checkEtag(v, 'etag', request.etag)
    v.check()
    const before = request.cancelTasks ? await this.calls.tryRead(place, call) : undefined
    const { outcome } = await this.calls.write(place, call, {
      type: 'RemoveSchedule',
      key: place.key,
      expectedVersion: etag ?? 0,
      cancelsRuns: request.cancelTasks,
      requestHash: hashOf(this.calls.context, 'deleteSchedule', requestId, contentBits(request)),
      memoryMs: requestId === '' ? 0 : deletionMemoryMs,
      creationMemoryMs: apiLimits.creationMemoryMs,
    })
    const isMissing = outcome?.ok === false && outcome.code === 'SCHEDULE_NOT_FOUND'
    if (isMissing && request.allowMissing) return { cancelledCount: 0, inFlightAttempt: null }
    const ok = accepted(outcome, place.key)
    const hasUnlisted = before !== undefined && hasUnlistedRuns(before.schedule)
    const { router } = this.calls.context
    const deadlineMs = this.calls.deadlineMs(call)
    const more = hasUnlisted ? await afterWrite(cancelRunsOf(router, place, deadlineMs)) : 0
    return {
      cancelledCount: (ok.changedCount ?? 0) + more,
      inFlightAttempt: await afterWrite(this.calls.inFlight(place, ok, call)),
    }
  }

  // ------------------------------------------------------------------------------------- shared

  private async check(
    place: LocatedSchedule,
    given: ScheduleMessage,
    of: {
      readonly createdMs: number
      readonly call: CallContext
      readonly known?: ScheduleMessage
      /** As it is stored. */
      readonly old?: Uint8Array
    },
  ): Promise<CheckedSchedule> {
    const { context, sources, resources, nowMs } = this.calls
    const { namespace } = place
    const queue = given.taskTemplate?.queue || defaultQueue
    const connections = [given.taskTemplate ?? {}, given].flatMap((each) =>
      connectionsOf(each as WireTask),
    )
    const template = (given.taskTemplate ?? {}) as WireTask
    const proofs = of.call.isApplied === true ? [] : newProofs(template, of.known?.taskTemplate)
    await context.defaults.prepare([{ namespace, queue, connections, proofs }], of.call)
    const uses = given.spec?.calendars ?? []
    const isKnown = (id: string): boolean =>
      sources.calendars.calendar(place.namespace, id) !== undefined
    if (uses.some(({ calendarId }) => !isKnown(calendarId))) await refresh(resources, of.call)
    const v = new Violations()
    const { defaults } = context
    defaults.checkProofs(proofs, namespace, { v, path: 'schedule.task_template.' })
    const { createdMs, known, old } = of
    const kept = old === undefined ? undefined : keptDays(decodeSchedule(old), given.spec)
    // An older node that came to lead the shard would count other days than local ones
    // (TOPOLOGY-17).
    const localDays = kept ?? context.router.hasNews
    const checked = checkSchedule(given, {
      ...{ v, key: place.key, createdMs, known, localDays, nowMs, defaults },
      ...sources,
    })
    v.check()
    if (checked === undefined) throw new SchedulerError('INTERNAL', 'nothing was found wrong')
    return checked
  }

  private draft(place: LocatedSchedule, checked: CheckedSchedule): object {
    const { nowMs } = this.calls
    const { payload } = specToWire(checked.template.spec)
    const { evaluator } = checked.times
    return draftToWire(checked.stored.message, { key: place.key, payload, evaluator, nowMs })
  }

  private define(
    place: LocatedSchedule,
    checked: CheckedSchedule,
    of: {
      readonly call: CallContext
      readonly expectedVersion: number
      readonly settledMs: number
      readonly first: FirstTime
      readonly requestHash: number
      readonly pause?: { readonly reason: string; readonly by: string } | undefined
      readonly step?: ScheduleStep | undefined
      readonly updatesRuns?: boolean
    },
  ): ReturnType<ScheduleCalls['write']> {
    const { template, skippedSpec, policy } = checked
    const { call, expectedVersion, settledMs, first, requestHash, updatesRuns = false } = of
    const spec = encodeSchedule(checked.stored)
    const stepItems = of.step?.items.length ?? 0
    const bytes = spec.length + template.spec.length + skippedSpec.length + 512 + stepItems * 24
    return this.calls.write(
      place,
      call,
      {
        type: 'DefineSchedule',
        key: place.key,
        expectedVersion,
        spec,
        template,
        skippedSpec,
        policy,
        settledMs,
        ...first,
        pause: of.pause,
        step: of.step,
        updatesRuns,
        requestHash,
      },
      bytes,
    )
  }
}

/** It has no further time. */
const never: FirstTime = { nextNominalMs: 0, awaitsEnd: false }

/** Its first time after everything that is settled; undefined: there is none. */
function firstTime(
  checked: CheckedSchedule,
  settledMs: number,
  of: { readonly nowMs: number; readonly isRunning: boolean; readonly lastEndMs: number },
): FirstTime | undefined {
  const { evaluator } = checked.times
  const { timeMs, isComplete, searchedMs } = evaluator.search(settledMs)
  const awaitsEnd = evaluator.followsRuns && of.isRunning
  const countedMs =
    evaluator.followsRuns && !of.isRunning
      ? evaluator.nextAfterEnd(of.lastEndMs, settledMs)
      : undefined
  const nextMs = Math.min(timeMs ?? Infinity, countedMs ?? Infinity)
  if (nextMs !== Infinity) return { nextNominalMs: nextMs, awaitsEnd }
  if (awaitsEnd) return { nextNominalMs: 0, awaitsEnd }
  if (isComplete) return undefined
  const until = new Date(searchedMs).toISOString()
  throw specError(
    `has no time until ${until}, and a bounded search comes no further: its exclusions hide ` +
      'them; list them otherwise',
  )
}

const neverRuns = (): SchedulerError => specError('has no time in the future: it would never run')

function specError(description: string): SchedulerError {
  const v = new Violations()
  v.add('schedule.spec', description)
  return v.toError()
}

function hasSameTimes(schedule: ScheduleRecord, { stored }: CheckedSchedule): boolean {
  const codec = apiCodec('ScheduleSpec')
  const bytesOf = ({ spec }: ScheduleMessage): Buffer => Buffer.from(codec.encode(spec ?? {}))
  return bytesOf(decodeSchedule(schedule.spec).message).equals(bytesOf(stored.message))
}

/** The client's fields as they are, the payload included. */
function currentOf(schedule: ScheduleRecord): ScheduleMessage {
  const { message } = decodeSchedule(schedule.spec)
  const { payload, target, contentType, labels } = specToWire(schedule.template.spec)
  const { taskTemplate } = message
  if (taskTemplate !== null) return { ...message, taskTemplate: { ...taskTemplate, payload } }
  const { queue, priority } = schedule.template
  const codec = apiCodec('TaskTemplate')
  const words = { queue, priority, target, contentType, labels, payload } as object
  return { ...message, taskTemplate: codec.decode(codec.encode(words)) }
}

function isSame(schedule: ScheduleRecord, { stored, template }: CheckedSchedule): boolean {
  const codec = apiCodec('Schedule')
  const bytesOf = (message: ScheduleMessage): Buffer => Buffer.from(codec.encode(message))
  const old = decodeSchedule(schedule.spec)
  if (!bytesOf(old.message).equals(bytesOf(stored.message))) return false
  return Buffer.from(schedule.template.spec).equals(template.spec)
}

/** Unguessable; the same for a repeated request. */
function newId({ random }: ServiceContext, namespace: string, requestId: string): string {
  if (requestId === '') return `s-${drawHex(random, 16)}`
  const digest = createHash('sha256').update(`${namespace}\n${requestId}`).digest('hex')
  return `s-${digest.slice(0, 32)}`
}
