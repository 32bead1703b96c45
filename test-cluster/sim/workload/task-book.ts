// Keeps track of one simulated client's tasks. It generates new tasks, and records each write and
// its outcome in the task's history (its story).

import { definitionNow, isKnown, type TaskStory, type TaskWrite } from '../history.ts'
import type { RecordingClient, WriteResult } from './recording-client.ts'
import { duration, isEnd, timestamp, type WireTask } from './wire.ts'

const roundMs = 500
const dueAheadMsMax = 6_000
/** The label values by which bulk operations select tasks. */
const groups = ['a', 'b', 'c'] as const
const concurrencyKeys = ['', '', 'k1', 'k2'] as const
/** The retention is long enough that no task expires during a simulation. */
export const retention = duration(86_400_000)
const backoff = { minBackoff: duration(200), maxBackoff: duration(2_000) }

/** The request behind a write, which is kept so that it can be repeated. */
export interface LastCall {
  readonly method: string
  readonly request: object
  readonly requestId: string
  readonly write: TaskWrite
}

interface WriteAnswer {
  readonly task?: WireTask | null
  readonly inFlightAttempt?: { readonly attemptNumber: number } | null
}

export class TaskBook {
  readonly api: RecordingClient
  readonly own: TaskStory[] = []
  readonly lastCalls = new Map<TaskStory, LastCall>()
  private serial = 0

  constructor(api: RecordingClient) {
    this.api = api
  }

  /**
   * Returns the tasks that may be changed: they exist, and all their writes have known outcomes.
   */
  listChangeable(): TaskStory[] {
    return this.own.filter((story) => isKnown(story) && this.isThere(story))
  }

  /**
   * Returns the tasks that a bulk operation may find, including those whose creation is uncertain.
   */
  listPossiblyExisting(fits: (story: TaskStory) => boolean): TaskStory[] {
    const { history } = this.api.sim
    // `own` lacks a task whose creation was never answered, even once a delivery has named it.
    const named = [...history.tasks.values()].filter((one) => one.writes[0]?.outcome !== 'refused')
    const all = [...new Set([...named, ...history.unnamed.values()])]
    return all.filter((story) => story.owner === this.api.number && fits(story))
  }

  private isThere({ writes }: TaskStory): boolean {
    const isMade = writes[0]?.outcome === 'done'
    return isMade && !writes.some(({ type, outcome }) => type === 'delete' && outcome === 'done')
  }

  /** Picks a task to change, usually one that satisfies `fits`. */
  pick(fits: (story: TaskStory) => boolean): TaskStory | undefined {
    const { prng } = this.api
    const open = this.listChangeable()
    const fitting = open.filter(fits)
    if (fitting.length > 0 && prng.range(0, 5) > 0) return prng.pick(fitting)
    return open.length === 0 ? undefined : prng.pick(open)
  }

  newStory(how: { readonly isNamed: boolean; readonly dedupeKey?: string }): TaskStory {
    const { prng, sim, number } = this.api
    const { plan, history } = sim
    this.serial += 1
    const taskId = `w${plan.seed}-c${number}-${this.serial}`
    const { callbacksOneIn } = plan.work
    const hasCallbacks = how.isNamed && callbacksOneIn > 0 && prng.range(0, callbacksOneIn) === 0
    // Callbacks inherit their task's labels and queue, so keep such tasks away from bulk cancels.
    const hasQueue = !hasCallbacks && history.queues.has(`q${number}`) && prng.range(0, 2) === 0
    const story: TaskStory = {
      key: how.isNamed ? `default/${taskId}` : '',
      taskId: how.isNamed ? taskId : '',
      owner: number,
      queue: hasQueue && how.isNamed ? `q${number}` : 'default',
      concurrencyKey: hasQueue && how.isNamed ? prng.pick(concurrencyKeys) : '',
      // Deduplicated tasks all have the same label, because one may replace another's definition.
      group: hasCallbacks ? 'told' : how.isNamed ? prng.pick(groups) : groups[0],
      // For the same reason, they all have the same delivery guarantee.
      atMostOnce: how.isNamed && prng.range(0, 6) === 0,
      hasCallbacks,
      dedupeKey: how.dedupeKey ?? '',
      writes: [],
      readings: [],
      versionSeen: 0,
      stateSeen: '',
      versions: new Map(),
      ends: new Map(),
    }
    const body = `${taskId}#0`
    this.begin(story, 'create', { body, dueMs: this.drawDueTime() })
    if (how.isNamed) {
      history.tasks.set(story.key, story)
      this.own.push(story)
    } else history.unnamed.set(body, story)
    return story
  }

  /** Draws a due time. Half are rounded, so that many tasks are granted in the same log entry. */
  drawDueTime(): number {
    const { prng, nowMs } = this.api
    const aheadMs = prng.pick([0, 50, 500, 2_000, dueAheadMsMax])
    const timeMs = Math.ceil(nowMs + aheadMs * (prng.range(0, 100) / 100))
    return prng.range(0, 2) === 0 ? timeMs : Math.ceil(timeMs / roundMs) * roundMs
  }

  /** A body that no other definition has. */
  newBody(story: TaskStory): string {
    const first = story.writes[0]?.definition?.body ?? ''
    return `${first.slice(0, first.indexOf('#'))}#${story.writes.length}`
  }

  begin(
    story: TaskStory,
    type: TaskWrite['type'],
    definition?: TaskWrite['definition'],
    more: Partial<TaskWrite> = {},
  ): TaskWrite {
    const write: TaskWrite = {
      type,
      definition,
      invokedMs: this.api.nowMs,
      seenBefore: story.versionSeen,
      answeredMs: Number.POSITIVE_INFINITY,
      outcome: 'pending',
      code: '',
      inFlightAttempt: 0,
      ...more,
    }
    story.writes.push(write)
    return write
  }

  /** Returns the task's definition after a request to run it now. */
  dueNow(story: TaskStory): {
    readonly body: string
    readonly dueMs: number
    readonly isNow: true
  } {
    const { body, dueMs } = definitionNow(story)
    return { body, dueMs: Math.min(dueMs, this.api.nowMs), isNow: true }
  }

  wireTask(story: TaskStory): object {
    const { definition } = story.writes[0] as TaskWrite
    const { prng, sim, number } = this.api
    const callbacks = [
      {
        events: [
          'CALLBACK_EVENT_SUCCESS',
          'CALLBACK_EVENT_DEAD_LETTER',
          'CALLBACK_EVENT_CANCELLED',
        ],
        target: { webhook: { url: sim.targets.callback } },
      },
    ]
    return {
      taskId: story.taskId,
      queue: story.queue,
      concurrencyKey: story.concurrencyKey,
      target: { webhook: { url: sim.targets.task } },
      payload: Buffer.from(definition?.body ?? ''),
      scheduleTime: timestamp(definition?.dueMs ?? 0),
      attemptTimeout: duration(2_000),
      deliveryGuarantee: story.atMostOnce
        ? 'DELIVERY_GUARANTEE_AT_MOST_ONCE'
        : 'DELIVERY_GUARANTEE_AT_LEAST_ONCE',
      retryPolicy: { ...backoff, maxAttempts: prng.pick(sim.plan.work.attempts) },
      retention,
      labels: { client: String(number), group: story.group },
      ...(story.hasCallbacks ? { callbacks } : {}),
    }
  }

  /** Sends a write for one task and records its outcome. */
  async send(
    story: TaskStory,
    write: TaskWrite,
    method: string,
    request: object,
  ): Promise<WriteResult> {
    const told = await this.api.write(method, request)
    this.settle(story, write, told)
    const { requestId } = told
    if (told.outcome === 'done') this.lastCalls.set(story, { method, request, requestId, write })
    return told
  }

  settle(story: TaskStory, write: TaskWrite, told: WriteResult): void {
    const { api } = this
    const { history, readings } = api.sim
    write.answeredMs = api.nowMs
    write.outcome = told.outcome
    const name = story.taskId || story.writes[0]?.definition?.body
    if (told.outcome !== 'done') {
      write.code = told.code
      api.say(`${write.type} ${name}: ${told.outcome} (${told.code})`)
      return
    }
    const { task, inFlightAttempt } = told.answer as WriteAnswer
    write.inFlightAttempt = inFlightAttempt?.attemptNumber ?? 0
    if (write.type === 'cancel' && task?.state !== 'TASK_STATE_CANCELLED') {
      // The task had already ended and was returned unchanged, so record the cancel as refused.
      write.outcome = 'refused'
      write.code = 'TASK_ENDED'
      if (task !== null && task !== undefined && !isEnd(task.state)) {
        api.sim.violated(`${name}: a cancellation is answered with ${task.state}`)
      }
    } else history.wasDone(write.type)
    if (task !== null && task !== undefined) {
      readings.read(story, task, { atLeast: write.seenBefore, isStale: false })
    }
    api.say(`${write.type} ${name}: done`)
  }
}
