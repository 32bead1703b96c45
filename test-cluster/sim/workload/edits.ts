// A simulation workload that changes payloads and targets with every call that can, while many
// attempts lose their answers. Its receiver drops repeats. A COMPLETED task must have been
// processed with its present content, unless the task says that this is in doubt (CONTENT-1). That
// excuse is not open to a debounced edit, or to a task whose changes all renewed its key.

import { hasEnded, idOf, type TaskRecord } from '#machine'
import { KeptContent } from '../checkers/kept-content.ts'
import type { Arrival } from '../receivers.ts'
import { extraTask, type ExtraWorkload, type WorkloadContext } from './extra-workload.ts'
import { duration } from './wire.ts'

const ways = ['update', 'redrive', 'bulk redrive', 'replace', 'debounce', 'template'] as const
const subjectsMax = 48
const editsPerSubject = 4

/** One task, dedupe key or schedule, which is edited again and again in the same way. */
interface Subject {
  readonly id: string
  readonly way: (typeof ways)[number]
  readonly isMessage: boolean
  readonly renewsKey: boolean
  /** True if a response has warned, or may have been lost. */
  mayBeWarned: boolean
}

interface Content {
  readonly payload: Buffer
  readonly target: object
}

type Call = readonly [method: string, request: object]

interface Answer {
  readonly task?: { readonly taskId: string } | null
  readonly warnings?: readonly { readonly code: string }[]
}

export class Edits implements ExtraWorkload {
  readonly #sim: WorkloadContext
  readonly #kept = new KeptContent()
  readonly #subjects: Subject[] = []
  readonly #subjectsByTask = new Map<string, Subject>()
  #editingCount = 0
  readonly tasks = { describeUnfinished: (): string => this.#describeUnfinished() }

  constructor(sim: WorkloadContext) {
    this.#sim = sim
  }

  async run(isOver: () => boolean): Promise<void> {
    const { api } = this.#sim
    const connection = {
      connectionId: 'bus',
      kind: 'CONNECTION_KIND_NATS',
      addresses: ['bus.example:4222'],
    }
    await api.write('ConnectionService/CreateConnection', { connection }, { isFirm: true })
    while (this.#subjects.length < subjectsMax && !isOver()) {
      const way = api.prng.pick(ways)
      const subject: Subject = {
        id: `edited-${this.#subjects.length}`,
        way,
        isMessage: api.prng.pick([true, false]),
        renewsKey: /update|redrive/.test(way) && api.prng.pick([true, false]),
        mayBeWarned: false,
      }
      this.#subjects.push(subject)
      void this.#play(subject)
      await api.sim.pause(api.prng.pick([10, 100, 300]))
    }
  }

  async #play(subject: Subject): Promise<void> {
    const { sim, prng } = this.#sim.api
    this.#editingCount += 1
    await this.#send(subject, this.#buildCreation(subject, this.#buildContent(subject, 0, 0)))
    for (let edit = 1; edit <= editsPerSubject; edit += 1) {
      await sim.pause(prng.pick([30, 200, 900]))
      const content = this.#buildContent(subject, prng.pick([0, edit, edit]), prng.pick([0, edit]))
      const isDone = await this.#send(subject, this.#buildEdit(subject, content))
      if (isDone) sim.history.saw(`edit by ${subject.way}`)
    }
    this.#editingCount -= 1
  }

  async #send(subject: Subject, [method, request]: Call): Promise<boolean> {
    const told = await this.#sim.api.write(method, request)
    subject.mayBeWarned ||= told.outcome === 'unknown'
    if (told.outcome !== 'done') return false
    const { task, warnings = [] } = told.answer as Answer
    subject.mayBeWarned ||= warnings.some(({ code }) => code === 'CONTENT_IN_DOUBT')
    if (task) this.#subjectsByTask.set(`default/${task.taskId}`, subject)
    return true
  }

  #buildContent({ id, isMessage }: Subject, version: number, route: number): Content {
    const target = isMessage
      ? { queue: { connection: 'bus', nats: { subject: `route${route}` } } }
      : { webhook: { url: `https://${id}.example/route${route}` } }
    return { payload: Buffer.from(`extra edit ${id} ${version}`), target }
  }

  #buildCreation({ id, way }: Subject, content: Content): Call {
    const { api } = this.#sim
    const maxAttempts = way.endsWith('redrive') ? 1 : 100
    const retryPolicy = { minBackoff: duration(500), maxBackoff: duration(1_000), maxAttempts }
    const plain = extraTask(api, { body: '', dueMs: Math.ceil(api.nowMs) })
    const task = { ...plain, ...content, retryPolicy, labels: { subject: id } }
    if (way === 'template') {
      const spec = { intervals: [{ every: duration(1_000) }] }
      const schedule = { scheduleId: id, spec, maxRuns: 2, taskTemplate: task }
      return ['ScheduleService/CreateSchedule', { schedule }]
    }
    const identity =
      way === 'debounce'
        ? { dedupe: { key: id, onConflict: 'DEDUPE_CONFLICT_DEBOUNCE' } }
        : { taskId: id, ...(way === 'replace' && { ifExists: 'IF_EXISTS_REPLACE' }) }
    return ['TaskService/CreateTask', { task: { ...task, ...identity } }]
  }

  #buildEdit(subject: Subject, content: Content): Call {
    const { id, way, renewsKey: newIdempotencyKey } = subject
    const overrides = { ...content, overridePayload: true, newIdempotencyKey }
    switch (way) {
      case 'update':
        return ['TaskService/UpdateTask', { task: { taskId: id, ...content }, newIdempotencyKey }]
      case 'redrive':
        return ['QueueService/RedriveDeadLetter', { taskId: id, overrides, force: true }]
      case 'bulk redrive': {
        const filter = { labelSelector: `subject=${id}` }
        return ['QueueService/RedriveDeadLetters', { filter, overrides }]
      }
      case 'template': {
        const schedule = { scheduleId: id, taskTemplate: content }
        const updateMask = { paths: ['task_template.payload', 'task_template.target'] }
        return [
          'ScheduleService/UpdateSchedule',
          { schedule, updateMask, updatePendingTasks: true },
        ]
      }
      default:
        return this.#buildCreation(subject, content)
    }
  }

  arrived(arrival: Arrival): void {
    this.#kept.add(arrival)
    const subject = this.#subjects.find(({ id }) => id === arrival.body.split(' ')[2])
    if (subject === undefined) return this.#sim.violated(`nobody made ${arrival.body}`)
    this.#subjectsByTask.set(arrival.key, subject)
    if (!subject.renewsKey && arrival.envelope?.idempotencyKey !== idOf(arrival.key)) {
      this.#sim.violated(`${arrival.key} has got a new key, which nobody asked for`)
    }
  }

  #describeUnfinished(): string {
    for (const key of this.#subjectsByTask.keys()) {
      const record = this.#sim.recordOf(key)
      if (record === undefined || !hasEnded(record)) return `${key} is ${record?.state ?? 'gone'}`
    }
    return this.#editingCount > 0 ? 'a task is being edited' : ''
  }

  judge(): void {
    for (const [key, subject] of this.#subjectsByTask) {
      const task = this.#sim.recordOf(key)
      if (task?.state !== 'COMPLETED') continue
      const fault = this.#kept.findFault(task) ?? this.#judgeDoubt(task, subject)
      if (fault !== undefined) this.#sim.violated(`${key} is COMPLETED, but ${fault}`)
      if (task.extra?.revision === undefined) continue
      if (subject.renewsKey) this.#sim.api.sim.history.saw('key renewed')
      else if (subject.isMessage) this.#sim.api.sim.history.saw('message revised')
    }
  }

  #judgeDoubt(task: TaskRecord, { way, renewsKey, mayBeWarned }: Subject): string | undefined {
    if (this.#kept.hasProcessed(task)) return undefined
    this.#sim.api.sim.history.saw('content in doubt')
    if (way === 'debounce' || renewsKey) return `its last ${way} was not processed`
    // A call that changes many tasks can warn only of those that it sees when it answers.
    const changesMany = way === 'bulk redrive' || way === 'template'
    return mayBeWarned || changesMany ? undefined : `no response to its ${way} warned`
  }
}
