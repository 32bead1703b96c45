// TaskService: decode → check → ask the shard's leader → encode. Making and changing tasks.
// Owns: ids that clients leave out.  Does not: keep any state, read (task-reads.ts), move a task
// through its life (task-actions.ts).

import type { GroupId } from '#base/brand'
import { drawHex, type RandomInt } from '#base/prng'
import { defaultNamespace, defaultQueue } from '#engine/kernel/default-names'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import { contentBits } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import type { WriteAnswer } from '#engine/scheduler/local-shard'
import { type CommandFields, commandToFields } from '#engine/shard/codec/command-codec'
import { payloadLengthOf } from '#engine/shard/query/spec-part'
import {
  type Reservation,
  splitKey,
  taskAsMade,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import { apiLimits, namePatterns, statusObject } from '#proto'
import { type CallContext, richStatusOf } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { connectionsOf } from './message-input.ts'
import {
  accepted,
  checkEtag,
  commandBytes,
  hashOf,
  type ServiceContext,
  TaskCalls,
} from './task-calls.ts'
import type { LocatedTask } from './task-defaults.ts'
import { claimOf, digestOf } from './task-extras.ts'
import { definitionOf } from './task-input.ts'
import { mergeTask } from './task-merge.ts'
import { proofsOf } from './webhook-references.ts'

export type { ServiceContext } from './task-calls.ts'

/** Tries of an update without etag when someone else writes at the same time. */
export const updateTriesMax = 8

interface CreateRequest {
  readonly task?: WireTask | null
  readonly requestId?: string
  readonly validateOnly?: boolean
}

interface BatchCreateRequest {
  readonly namespace?: string
  readonly tasks?: readonly WireTask[]
  readonly requestId?: string
  readonly requestIds?: readonly string[]
  readonly returnTasks?: boolean
}

interface UpdateRequest {
  readonly task?: WireTask | null
  readonly updateMask?: { readonly paths?: readonly string[] } | null
  readonly requestId?: string
  readonly validateOnly?: boolean
}

/** A checked task on its way: where it goes and what it says. */
interface NewTask {
  readonly position: number
  readonly id: string
  readonly key: string
  readonly shard: GroupId
  readonly definition: TaskDefinition
  readonly command: CommandFields
  readonly bytes: number
}

interface NewPlace {
  readonly position: number
  /** Among those that share its request id. */
  readonly serial: number
  readonly path: string
  readonly namespace: string
  readonly requestId: string
  /** All tasks of a request are made at one moment. */
  readonly nowMs: number
  readonly latestMs: number | undefined
}

export class TaskService {
  private readonly calls: TaskCalls

  constructor(context: ServiceContext) {
    this.calls = new TaskCalls(context)
  }

  /** In which a request is taken in. */
  private get moment(): Pick<NewPlace, 'nowMs' | 'latestMs'> {
    const { clock } = this.calls.context
    return { nowMs: clock.wallMs(), latestMs: clock.latestMs?.() }
  }

  async create(request: CreateRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { task } = request
    if (task === null || task === undefined) {
      v.add('task', 'is required')
      throw v.toError()
    }
    const first = { position: 0, serial: 0, path: 'task.' }
    const place = { ...first, namespace: task.namespace ?? '', requestId, ...this.moment }
    await this.prepare([task], '', call)
    const created = this.newTask(task, place, v)
    v.check()
    if (request.validateOnly === true) return { task: null, existing: false }
    await this.admit([task], [created], '', call)
    const answer = await this.calls.write(created.shard, call, {
      commands: [created.command],
      bytes: created.bytes,
      returnTasks: [created.key],
    })
    return await this.made(created, { answer, position: 0, call, returns: true })
  }

  async batchCreate(request: BatchCreateRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const tasks = request.tasks ?? []
    if (tasks.length === 0) v.add('tasks', 'is required: give 1 to 1,000 tasks')
    if (tasks.length > apiLimits.batchCountMax) {
      v.add('tasks', `has ${tasks.length} entries, at most ${apiLimits.batchCountMax} are allowed`)
    }
    const ids = request.requestIds ?? []
    if (ids.length > 0 && ids.length !== tasks.length) {
      v.add(
        'request_ids',
        `has ${ids.length} for ${tasks.length} tasks: give one for each, or none`,
      )
    }
    v.check()
    await this.prepare(tasks, request.namespace ?? '', call)
    const results: object[] = Array.from({ length: tasks.length })
    const shards = new Map<GroupId, NewTask[]>()
    const { moment } = this
    for (const [position, task] of tasks.entries()) {
      const own = new Violations()
      const namespace = task.namespace || (request.namespace ?? '')
      const ownId = checkRequestId(own, ids[position], `request_ids[${position}]`)
      const asked = ownId === '' ? { requestId, serial: position } : { requestId: ownId, serial: 0 }
      const place = { ...asked, position, path: `tasks[${position}].`, namespace, ...moment }
      const created = this.newTask(task, place, own)
      if (own.any) {
        results[position] = failed(task.taskId ?? '', own.toError())
        continue
      }
      const group = shards.get(created.shard)
      if (group === undefined) shards.set(created.shard, [created])
      else group.push(created)
    }
    const returns = request.returnTasks === true
    await this.admit(tasks, [...shards.values()].flat(), request.namespace ?? '', call)
    await Promise.all(
      [...shards].map(([shard, group]) =>
        this.createGroup(shard, group, { call, returns, results }),
      ),
    )
    let succeededCount = 0
    for (const result of results)
      if ((result as { error?: object }).error === null) succeededCount += 1
    return { results, succeededCount }
  }

  private async createGroup(
    shard: GroupId,
    group: readonly NewTask[],
    options: { readonly call: CallContext; readonly returns: boolean; readonly results: object[] },
  ): Promise<void> {
    const { call, returns, results } = options
    let answer: WriteAnswer
    try {
      answer = await this.calls.write(shard, call, {
        commands: group.map((created) => created.command),
        bytes: group.reduce((sum, created) => sum + created.bytes, 0),
        returnTasks: returns ? group.map((created) => created.key) : [],
      })
    } catch (error) {
      for (const { position, id } of group) results[position] = failed(id, error)
      return
    }
    for (const [at, created] of group.entries()) {
      try {
        const made = await this.made(created, { answer, position: at, call, returns })
        results[created.position] = { ...made, error: null }
      } catch (error) {
        results[created.position] = failed(created.id, error)
      }
    }
  }

  /** What came of one creation. The holder of a dedupe key may be the answer. */
  private async made(
    created: NewTask,
    of: {
      readonly answer: WriteAnswer
      readonly position: number
      readonly call: CallContext
      readonly returns: boolean
    },
  ): Promise<{
    readonly taskId: string
    readonly task: object | null
    readonly existing: boolean
    readonly deleted?: boolean
  }> {
    const { answer, position, call, returns } = of
    const { key, shard } = created
    const outcome = accepted(answer.outcomes[position], key)
    const { existingTask } = outcome
    const existing = outcome.repeated || existingTask !== undefined
    const told = existingTask ?? key
    const taskId = splitKey(told).id
    if (!returns) return { taskId, task: null, existing }
    // The shard returned what was asked for; the holder has another name.
    const source =
      existingTask === undefined
        ? { record: answer.tasks[position], answer }
        : await afterWrite(this.holder(shard, existingTask, call))
    const { record } = source
    const shown = record ?? this.asMade(created, told)
    const task = this.calls.toWire(shown, shard, { answer: source.answer, full: false })
    return { taskId, task, existing, deleted: record === undefined }
  }

  /** An earlier try of this call made it, and it has gone since: the answer is as it was then. */
  private asMade({ definition }: NewTask, key: string): TaskRecord {
    const atMs = this.calls.context.clock.wallMs()
    return taskAsMade({ key, definition, requests: [], origin: undefined }, { number: 0, atMs })
  }

  private async holder(
    shard: GroupId,
    key: string,
    call: CallContext,
  ): Promise<{ readonly record: WriteAnswer['tasks'][number]; readonly answer: WriteAnswer }> {
    const answer = await this.calls.read(shard, { tasks: [key] }, call)
    return { record: answer.tasks[0], answer }
  }

  private prepare(tasks: readonly WireTask[], namespace: string, call: CallContext): Promise<void> {
    const places = tasks.map((task) => placeOf(task, namespace))
    return this.calls.context.defaults.prepare(places, call)
  }

  /**
   * Throws if a queue or the quotas do not allow that these are made. What is there already is a
   * repetition after a lost answer: it makes nothing.
   */
  private async admit(
    tasks: readonly WireTask[],
    made: readonly NewTask[],
    namespace: string,
    call: CallContext,
  ): Promise<void> {
    const { quotas, defaults } = this.calls.context
    const placesOf = (news: readonly NewTask[]) =>
      news.map(({ position }) => placeOf(tasks[position] ?? {}, namespace))
    const admit = async (news: readonly NewTask[]): Promise<void> => {
      const places = placesOf(news)
      defaults.checkOpen(places)
      await quotas.admit(places, call)
    }
    try {
      await admit(made)
    } catch (error) {
      const code = error instanceof SchedulerError ? error.code : undefined
      const isClosed = code === 'OVERLOADED' || code === 'QUEUE_DRAINING'
      if (!isClosed || made.length > repetitionsLookedAt) throw error
      const there = await Promise.all(
        made.map(async ({ key, shard }) => {
          const { tasks: found } = await this.calls.read(shard, { tasks: [key] }, call)
          return found[0] !== undefined
        }),
      )
      const fresh = made.filter((_, i) => there[i] === false)
      if (fresh.length === made.length) throw error
      await admit(fresh)
    }
  }

  private newTask(task: WireTask, place: NewPlace, v: Violations): NewTask {
    const { position, serial, path, requestId, nowMs, latestMs } = place
    const namespace = checkNamespace(v, `${path}namespace`, place.namespace)
    const { context } = this.calls
    const queue = task.queue || defaultQueue
    const claim = claimOf(task, { namespace, queue }, { violations: v, path, nowMs })
    checkOrdered(v, path, task)
    const id =
      task.taskId || newTaskId(context.random, { namespace, requestId, serial, task, claim })
    if (task.taskId && !namePatterns.taskId.test(id)) {
      v.add(`${path}task_id`, 'must be 1 to 200 of [A-Za-z0-9_.:~-]')
    }
    const full = context.defaults.inherit(task, { namespace, queue: task.queue ?? '' }, { v, path })
    context.defaults.checkProofs(proofsOf(task), namespace, { v, path })
    const key = `${namespace}/${id}`
    const jitter = { stableKey: key, random: context.random }
    const connections = context.defaults.connectionsOf(namespace)
    const { payloadBytesMax } = context.defaults
    const world = { nowMs, latestMs, jitter, connections, payloadBytesMax }
    const definition = definitionOf(full, { violations: v, path, ...world })
    const requestHash = hashOf(context, 'create', requestId, requestId === '' ? 0 : contentOf(task))
    const create = { type: 'CreateTask', key, definition, requestHash } as const
    return {
      position,
      ...{ id, key, definition },
      shard: this.calls.shardOf(namespace, id),
      command: commandToFields(
        claim === undefined ? create : { ...create, claim, ...memoryOf(claim, requestId) },
      ),
      bytes: definition.spec.length + key.length + commandBytes,
    }
  }

  async update(request: UpdateRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const changes = request.task ?? {}
    const place = this.calls.place(v, changes, 'task.')
    const etag = checkEtag(v, 'task.etag', changes.etag)
    v.check()
    await this.checkPlace(v, placeOf(changes, place.namespace), call)
    if (request.validateOnly !== true) this.calls.admitChanges(place.namespace)
    const requestHash = hashOf(this.calls.context, 'update', requestId, contentBits(request))
    for (let attempt = 1; ; attempt += 1) {
      const read = await this.calls.readTask({ ...place, taskId: place.id }, call)
      const current = read.task
      const payloadBytes = payloadLengthOf(current.definition.spec)
      const { defaults } = this.calls.context
      const definition = mergeTask(
        this.calls.toWire(current, read.shard, { answer: read.answer, full: true }),
        {
          current: current.definition,
          changes,
          mask: request.updateMask?.paths ?? [],
          ...this.moment,
          jitter: { stableKey: place.key, random: this.calls.context.random },
          connections: defaults.connectionsOf(place.namespace),
          // What another node took in stays, whatever this one allows.
          payloadBytesMax: Math.max(defaults.payloadBytesMax, payloadBytes),
          inherit: (task) => this.inherited(task, place.namespace),
        },
      )
      if (definition.queue !== current.definition.queue) {
        defaults.checkOpen([{ ...place, queue: definition.queue }])
      }
      if (request.validateOnly === true) return { task: null, inFlightAttempt: null }
      const longer = payloadLengthOf(definition.spec) - payloadBytes
      await this.calls.context.quotas.admitPayload(place.namespace, longer, call)
      const command = commandToFields({
        type: 'UpdateTask',
        key: current.key,
        expectedVersion: etag ?? current.version,
        definition,
        requestHash,
      })
      const bytes = definition.spec.length + commandBytes
      const answer = await this.calls.write(read.shard, call, {
        commands: [command],
        bytes,
        returnTasks: [current.key],
      })
      const outcome = answer.outcomes[0]
      const lostRace = outcome?.ok === false && outcome.code === 'VERSION_MISMATCH'
      if (lostRace && etag === undefined && attempt < updateTriesMax) continue
      return this.calls.changed(outcome, { answer, key: current.key, shard: read.shard })
    }
  }

  /** Its queue is there: it was looked for when the task came, or now that it moves. */
  private inherited(task: WireTask, namespace: string): WireTask {
    const at = { v: new Violations(), path: 'task.' }
    return this.calls.context.defaults.inherit(task, { namespace, queue: task.queue ?? '' }, at)
  }

  /** A task that moves to another queue is as one that is made there. */
  private async checkPlace(v: Violations, to: LocatedTask, call: CallContext): Promise<void> {
    if (to.queue === '' && to.connections === undefined) return
    const { defaults } = this.calls.context
    await defaults.prepare([to], call)
    const refusal = defaults.refusal(to)
    if (refusal !== undefined) v.add(`task.${refusal.field}`, refusal.description)
    v.check()
  }
}

/** Tasks of a call over its quota that are looked for, whether they are there already. */
const repetitionsLookedAt = 100

function placeOf(task: WireTask, namespace: string): LocatedTask {
  const proofs = proofsOf(task)
  const place = {
    namespace: task.namespace || namespace || defaultNamespace,
    queue: task.queue ?? '',
    payloadBytes: task.payload?.length ?? 0,
    ...(proofs.length === 0 ? {} : { proofs }),
  }
  const connections = connectionsOf(task)
  return connections.length === 0 ? place : { ...place, connections }
}

function failed(taskId: string, error: unknown): object {
  return { taskId, error: statusObject(richStatusOf(error)), existing: false, task: null }
}

/** By what a repeated creation is known: its retry policy and limits may come from elsewhere. */
function contentOf(task: WireTask): number {
  const { payload, target, queue, priority, labels, metadata, scheduleTime, delay } = task
  return contentBits(payload, target, queue, priority, labels, metadata, scheduleTime, delay)
}

/** Its id carries the key's place, and its time is its place in the order. */
function checkOrdered(
  v: Violations,
  path: string,
  { orderingKey, taskId, jitter }: WireTask,
): void {
  if (!orderingKey) return
  if (taskId) {
    v.add(`${path}task_id`, 'has to be empty with an ordering key: the server makes the id')
  }
  if (jitter)
    v.add(`${path}jitter`, 'has to be empty with an ordering key: it would break the order')
}

/**
 * Time-ordered and unguessable; the same for a repeated request. With an ordering or a dedupe key
 * the part before the `@` is the key's place: all that is made with it lives on one shard.
 */
function newTaskId(
  random: RandomInt,
  of: {
    readonly namespace: string
    readonly requestId: string
    readonly serial: number
    readonly task: WireTask
    readonly claim: Reservation | undefined
  },
): string {
  const { namespace, requestId, serial, task, claim } = of
  const unique =
    requestId === ''
      ? drawHex(random, 16)
      : digestOf(`${namespace}\n${requestId}\n${serial}`).slice(0, 32)
  if (task.orderingKey) {
    return `o-${digestOf(`${namespace}\n${task.orderingKey}`).slice(0, 26)}@${unique}`
  }
  return claim === undefined ? `t-${unique}` : `d-${digestOf(claim.key).slice(0, 26)}@${unique}`
}

/** Where the holder of a dedupe key is the answer: a repetition after its end makes no task. */
function memoryOf({ onConflict }: Reservation, requestId: string): { readonly memoryMs?: number } {
  if (onConflict === 'REJECT') return {}
  // Without a request id only the engine itself repeats it.
  const isShort = onConflict === 'RETURN_EXISTING' || requestId === ''
  return { memoryMs: isShort ? apiLimits.creationMemoryMs : apiLimits.requestIdMemoryMs }
}
