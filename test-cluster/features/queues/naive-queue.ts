// One naive queue, written from the manual. From the history of a run, it works out which tasks
// were waiting at a given time, and which workers and limits had room for them. It sees a start
// only when the handler or receiver does, so in doubt it assumes that a task could not start.

import { type Limit, noLimit, type Setup, type TaskSetup, type WorkerSetup } from './setup.ts'

export type Span = Readonly<Record<'fromMs' | 'untilMs', number>>
export type Start = Span & { readonly task: Task; readonly worker?: WorkerSetup }

export interface Task extends TaskSetup {
  /** When the creation was acknowledged. */
  createdMs: number
  /** The span lasts from the call until its answer. */
  change?: Span & { readonly type: 'update' | 'cancel'; readonly priority: number }
}

export interface History {
  readonly tasks: Task[]
  readonly starts: Start[]
  /** A pause's span includes the calls that begin and end it, and `certain` excludes them. */
  readonly pauses: (Span & { readonly queue: string; readonly certain: Span })[]
  /** An outage lasts from a kill until the node is ready again. */
  readonly outages: Span[]
  readonly electionsMs: number[]
}

/** Something for which tasks compete: a limit, or the slots of a worker. */
export interface Resource extends Limit {
  readonly name: string
  readonly starts: Start[]
  /** The times at which it may have had no room. */
  readonly full: Span[]
}

/** The time that a lease may take to reach its handler, or a result to free its slot. */
export const transitMs = 40
/** Order and progress are not judged for this long after an election, or after an outage. */
export const graceMs = { election: 1_000, outage: 8_000 }

export function overlaps(a: Span, b: Span): boolean {
  return a.fromMs <= b.untilMs && b.fromMs <= a.untilMs
}

export function hasRoom({ full }: Resource, span: Span): boolean {
  return !full.some((one) => overlaps(one, span))
}

export class NaiveQueue {
  readonly setup: Setup
  readonly history: History
  readonly resources = new Map<string, Resource>()
  readonly firstStarts = new Map<Task, Start>()
  readonly #needs = new Map<Task, { limits: Resource[]; workers: Resource[] }>()

  constructor(setup: Setup, history: History) {
    this.setup = setup
    this.history = history
    for (const task of history.tasks) this.needsOf(task)
    for (const start of history.starts) {
      if (!this.firstStarts.has(start.task)) this.firstStarts.set(start.task, start)
      if (start.fromMs >= setup.lengthMs) continue
      for (const { starts, full, rate, concurrency } of this.listUsed(start)) {
        starts.push(start)
        const fromMs = start.fromMs - transitMs
        const ends = starts.map(({ untilMs }) => untilMs + transitMs).sort((a, b) => b - a)
        const untilMs = ends[concurrency - 1] ?? -Infinity
        if (untilMs >= fromMs) full.push({ fromMs, untilMs })
        // A new leader may begin with an empty bucket, so any start may have taken the last token.
        if (rate > 0) full.push({ fromMs, untilMs: start.fromMs + 1_000 / rate })
      }
    }
  }

  /** A task needs room in all of its limits and, unless it is a webhook, at one of its workers. */
  needsOf(task: Task): { limits: Resource[]; workers: Resource[] } {
    const known = this.#needs.get(task)
    if (known !== undefined) return known
    const { namespace, bank } = this.setup.limits
    const queue = this.setup.queues.find(({ id }) => id === task.queue)
    const split = (scope: string, limit = noLimit): Resource[] => [
      this.#findOrAdd(`the rate limit of ${scope}`, { ...limit, concurrency: 0 }),
      this.#findOrAdd(`the concurrency limit of ${scope}`, { ...limit, rate: 0 }),
    ]
    const limits = [
      ...split('the namespace', { ...namespace, burst: namespace.rate }),
      ...split(task.queue, queue?.limit),
      ...split(`${task.queue}/${task.key}`, task.key === '' ? noLimit : queue?.keyLimit),
      ...split(task.target, task.target === 'bank' ? bank : noLimit),
    ].filter(({ rate, concurrency }) => rate + concurrency > 0)
    const workers = this.setup.workers
      .filter(
        ({ queues, handlers }) => queues.includes(task.queue) && handlers.includes(task.target),
      )
      .map(({ id, slots, fromMs }) =>
        this.#findOrAdd(id, { ...noLimit, concurrency: slots }, fromMs),
      )
    this.#needs.set(task, { limits, workers })
    return { limits, workers }
  }

  listUsed({ task, worker }: Start): Resource[] {
    const { limits, workers } = this.needsOf(task)
    return [...limits, ...workers.filter(({ name }) => name === worker?.id)]
  }

  /** Lists the tasks that could have started throughout the span, given room in `granted`. */
  listStartable(span: Span, granted: readonly Resource[] = []): Task[] {
    const free = new Set([...this.resources.values()].filter((one) => hasRoom(one, span)))
    const isFree = (one: Resource): boolean => free.has(one) || granted.includes(one)
    return this.history.tasks.filter((task) => {
      const { limits, workers } = this.needsOf(task)
      return (
        this.#isWaiting(task, span) &&
        limits.every(isFree) &&
        (task.isWebhook || workers.some(isFree))
      )
    })
  }

  findOutage({ fromMs, untilMs }: Span): Span | undefined {
    const widened = { fromMs: fromMs - graceMs.outage, untilMs: untilMs + transitMs }
    return this.history.outages.find((outage) => overlaps(outage, widened))
  }

  /** Returns whether limits and leaders were stable. Elections are noticed up to 200 ms late. */
  isCalm(span: Span): boolean {
    const isNear = (ms: number): boolean =>
      overlaps(span, { fromMs: ms - 200, untilMs: ms + graceMs.election })
    return (
      span.untilMs < this.setup.lengthMs &&
      !this.findOutage(span) &&
      !this.history.electionsMs.some(isNear)
    )
  }

  #isWaiting(task: Task, span: Span): boolean {
    const { dueMs, createdMs, change } = task
    if (Math.max(dueMs, createdMs) > span.fromMs) return false
    if ((this.firstStarts.get(task)?.fromMs ?? Infinity) <= span.untilMs) return false
    if (change?.type === 'cancel' && change.fromMs <= span.untilMs) return false
    if (change !== undefined && overlaps(change, span)) return false
    return !this.history.pauses.some((pause) => pause.queue === task.queue && overlaps(pause, span))
  }

  #findOrAdd(name: string, limit = noLimit, sinceMs = 0): Resource {
    const full = [{ fromMs: -Infinity, untilMs: sinceMs }]
    const resource = this.resources.get(name) ?? { ...limit, name, starts: [], full }
    this.resources.set(name, resource)
    return resource
  }
}
