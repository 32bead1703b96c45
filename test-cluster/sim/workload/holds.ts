// Creates, pauses, resumes, purges and deletes a simulated client's queue, and pauses and resumes
// its concurrency keys. It records the paused periods (holds) for checkers/starts.ts.

import type { HoldStory, TaskWrite } from '../history.ts'
import { waitForOperation } from './bulk.ts'
import type { TaskBook } from './task-book.ts'

const concurrencyKeys = ['k1', 'k2'] as const

export class Holds {
  private readonly book: TaskBook
  /** A queue whose deletion has an unknown outcome. */
  private maybeDeletedQueue: HoldStory | undefined
  private readonly queueId: string

  constructor(book: TaskBook) {
    this.book = book
    this.queueId = `q${book.api.number}`
  }

  /** Creates the client's queue. Until that succeeds, the client uses the queue `default`. */
  async make(): Promise<void> {
    const { api } = this.book
    const request = { queue: { queueId: this.queueId } }
    const told = await api.write('QueueService/CreateQueue', request)
    if (told.outcome !== 'done') return
    api.sim.history.wasDone('createQueue')
    const { queues, keys } = api.sim.history
    queues.set(this.queueId, { name: this.queueId, spans: [] })
    for (const key of concurrencyKeys) {
      const name = `${this.queueId}/${key}`
      keys.set(name, { name, spans: [] })
    }
  }

  private get queue(): HoldStory | undefined {
    return this.book.api.sim.history.queues.get(this.queueId)
  }

  async actOnQueue(): Promise<void> {
    const { queue } = this
    if (queue === undefined) {
      await this.make()
      return
    }
    const kind = this.book.api.prng.range(0, 8)
    if (kind === 0) await this.purge()
    else if (kind === 1) await this.removeAndMake(queue)
    else if (isHeld(queue)) await this.resume(queue, 'Queue', {})
    else await this.pause(queue, 'Queue', {})
  }

  async actOnKey(): Promise<void> {
    const { api } = this.book
    const key = api.prng.pick(concurrencyKeys)
    const story = api.sim.history.keys.get(`${this.queueId}/${key}`)
    if (story === undefined) await this.make()
    else if (isHeld(story)) await this.resume(story, 'Key', { key })
    else await this.pause(story, 'Key', { key })
  }

  private async pause(story: HoldStory, what: 'Queue' | 'Key', named: object): Promise<void> {
    const { api } = this.book
    const request = { queueId: this.queueId, ...named }
    const told = await api.write(`QueueService/Pause${what}`, request)
    api.say(`pause ${story.name}: ${told.outcome}`)
    if (told.outcome !== 'done') {
      // The pause may have taken effect anyway. Record no paused period, and resume to be safe.
      if (told.outcome !== 'unknown') return
      story.mayBeHeld = true
      await this.resume(story, what, named)
      return
    }
    api.sim.history.wasDone(`pause${what}`)
    story.spans.push({ fromMs: api.nowMs, untilMs: Number.POSITIVE_INFINITY })
  }

  private async resume(story: HoldStory, what: 'Queue' | 'Key', named: object): Promise<void> {
    const { api } = this.book
    const span = story.spans.at(-1)
    if (span !== undefined) span.untilMs = Math.min(span.untilMs, api.nowMs)
    const request = { queueId: this.queueId, ...named }
    const told = await api.write(`QueueService/Resume${what}`, request, { isFirm: true })
    api.say(`resume ${story.name}: ${told.outcome}`)
    if (told.outcome === 'done') api.sim.history.wasDone(`resume${what}`)
  }

  /** Cancels the queue's waiting tasks. */
  private async purge(): Promise<void> {
    await this.cancelAll('purge', 'QueueService/PurgeQueue', { queueId: this.queueId })
  }

  /** Deletes the queue with its tasks. A later turn creates a new, unpaused queue with its name. */
  private async removeAndMake(queue: HoldStory): Promise<void> {
    const { api } = this.book
    const { history } = api.sim
    history.queues.delete(this.queueId)
    const keys = concurrencyKeys.map((key) => history.keys.get(`${this.queueId}/${key}`))
    const held = [queue, ...keys].filter((story) => story !== undefined)
    for (const { spans } of held) {
      const span = spans.at(-1)
      if (span !== undefined) span.untilMs = Math.min(span.untilMs, api.nowMs)
    }
    const request = { queueId: this.queueId, force: true, allowMissing: true }
    const isDone = await this.cancelAll('cancel', 'QueueService/DeleteQueue', request)
    if (isDone) history.wasDone('deleteQueue')
    // The queue may still exist, with all its pauses.
    else {
      this.maybeDeletedQueue = queue
      for (const story of held) story.mayBeHeld = true
    }
  }

  /** Runs a bulk operation on the queue's tasks. Returns true if it succeeded. */
  private async cancelAll(
    type: 'purge' | 'cancel',
    method: string,
    request: object,
  ): Promise<boolean> {
    const { book, queueId } = this
    const { api } = book
    const stories = book.listPossiblyExisting(({ queue }) => queue === queueId)
    const writes = stories.map((story) => book.begin(story, type, undefined, { isBulk: true }))
    const told = await api.write(method, request, { isFirm: true })
    const isOver = told.outcome === 'done' && (await waitForOperation(api, told.answer))
    for (const write of writes) settle(write, api.nowMs, isOver ? 'done' : 'unknown')
    api.say(`${type} of ${queueId}: ${isOver ? 'done' : 'unknown'}`)
    if (isOver && type === 'purge') api.sim.history.wasDone('purgeQueue')
    return isOver
  }

  /** Resumes everything that may still be paused when the client finishes. */
  async end(): Promise<void> {
    const { history } = this.book.api.sim
    const queue = this.queue ?? this.maybeDeletedQueue
    if (queue !== undefined && mayBeHeld(queue)) await this.resume(queue, 'Queue', {})
    for (const key of concurrencyKeys) {
      const story = history.keys.get(`${this.queueId}/${key}`)
      if (story !== undefined && mayBeHeld(story)) await this.resume(story, 'Key', { key })
    }
  }
}

/** An unanswered pause counts too, because it may arrive after the resume that followed it. */
const mayBeHeld = (story: HoldStory): boolean => isHeld(story) || story.mayBeHeld === true

function isHeld({ spans }: HoldStory): boolean {
  return spans.at(-1)?.untilMs === Number.POSITIVE_INFINITY
}

function settle(write: TaskWrite, answeredMs: number, outcome: TaskWrite['outcome']): void {
  write.answeredMs = answeredMs
  write.outcome = outcome
}
