// Creates tasks with dedupe keys in the simulation, under each of four conflict policies. It tracks
// which task holds each key, and checks the responses against that. Clients do not share keys.

import { type TaskStory, type TaskWrite, wasAsked } from '../history.ts'
import type { WriteResult } from './recording-client.ts'
import type { TaskBook } from './task-book.ts'
import { duration, isEnd, type WireTask } from './wire.ts'

const conflicts = ['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE'] as const
type Conflict = (typeof conflicts)[number]

interface Holder {
  readonly story: TaskStory
  /** The dedupe window. With 0, the key is held until its task ends. */
  readonly windowMs: number
  heldFromMs: number
}

interface DedupeRequest {
  readonly key: string
  readonly conflict: Conflict
  readonly story: TaskStory
  readonly holder: Holder | undefined
  /** The write to the holder that takes effect if the response reports a replacement. */
  readonly replace: TaskWrite | undefined
}

interface CreateAnswer {
  readonly task: WireTask | null
  readonly existing: boolean
}

const keysPerClient = 3

export class Dedupe {
  private readonly book: TaskBook
  private readonly holders = new Map<string, Holder>()
  /** Keys whose holder is unknown. */
  private readonly lost = new Set<string>()

  constructor(book: TaskBook) {
    this.book = book
  }

  async act(): Promise<void> {
    const { book } = this
    const { prng, number, sim } = book.api
    const key = `d${number}-${prng.range(0, keysPerClient)}`
    if (this.lost.has(key)) return
    const holder = this.holders.get(key)
    // An earlier task that was redriven may hold the key again, so stop using the key.
    const isBack = book.own.some(
      (story) => story !== holder?.story && story.dedupeKey === key && wasAsked(story, ['redrive']),
    )
    if (isBack) {
      this.lost.add(key)
      return
    }
    if (holder !== undefined && !book.listChangeable().includes(holder.story)) return
    const conflict = prng.pick(conflicts)
    const windowMs = holder?.windowMs ?? prng.pick([0, 0, 3_600_000])
    const story = book.newStory({ isNamed: false, dedupeKey: key })
    const created = story.writes[0] as TaskWrite
    const mayReplace = conflict === 'REPLACE' || conflict === 'DEBOUNCE'
    const replace =
      holder !== undefined && mayReplace
        ? book.begin(holder.story, 'replace', created.definition)
        : undefined
    const window = windowMs === 0 ? {} : { window: duration(windowMs) }
    const dedupe = { key, onConflict: `DEDUPE_CONFLICT_${conflict}`, ...window }
    const request = { task: { ...book.wireTask(story), dedupe } }
    const told = await book.api.write('TaskService/CreateTask', request)
    const asked = { key, conflict, story, holder, replace }
    if (told.outcome === 'unknown' || (told.outcome === 'refused' && told.code === 'GAVE_UP')) {
      this.giveUp(asked, told)
      return
    }
    sim.history.wasDone('dedupe')
    this.judge(asked, told, windowMs)
  }

  private giveUp({ key, story, replace }: DedupeRequest, told: WriteResult): void {
    const { book } = this
    book.settle(story, story.writes[0] as TaskWrite, told)
    if (replace !== undefined) recordOutcome(replace, book.api.nowMs, told.outcome)
    if (told.outcome === 'unknown') this.lost.add(key)
    else this.forget(story)
  }

  /** Stops expecting the task under an unknown id. */
  private forget(story: TaskStory): void {
    this.book.api.sim.history.unnamed.delete(story.writes[0]?.definition?.body ?? '')
  }

  private judge(asked: DedupeRequest, told: WriteResult, windowMs: number): void {
    const { key, conflict, story, holder, replace } = asked
    const { book } = this
    const { history, violated } = book.api.sim
    const created = story.writes[0] as TaskWrite
    const { answer } = told as { readonly answer?: object }
    const made = answer as CreateAnswer | undefined
    const existing = made?.existing === true && made.task?.taskId === holder?.story.taskId
    const isNew = made !== undefined && !existing
    const held = holder === undefined ? 'no' : this.isHeld(holder)
    if (isNew) {
      // If the debounced task has already started, the request creates a follow-up task.
      const mayFollow = conflict === 'DEBOUNCE' && holder !== undefined && !this.isWaiting(holder)
      if (held === 'yes' && !mayFollow) {
        violated(`${key} is held by ${holder?.story.key}, and a second one made`)
      }
      // The holder is unchanged. Had an earlier try replaced it, this retry would have returned it.
      if (replace !== undefined) recordOutcome(replace, book.api.nowMs, 'refused')
      const isAdopted = story.key !== ''
      story.taskId = made.task?.taskId ?? story.taskId
      story.key = `default/${story.taskId}`
      this.forget(story)
      if (!isAdopted) history.tasks.set(story.key, story)
      book.own.push(story)
      book.settle(story, created, told)
      this.holders.set(key, { story, windowMs, heldFromMs: created.invokedMs })
      return
    }
    this.forget(story)
    recordOutcome(created, book.api.nowMs, 'refused')
    history.saw(`dedupe ${conflict}`)
    const mayBeOlder = told.outcome === 'done' && told.mayBeOlder === true
    const isOlder = existing && mayBeOlder && replace !== undefined
    if (held === 'no' && !isOlder) violated(`${key} is free, and a creation is told of a holder`)
    if (existing) this.checkExisting(asked, told)
    else this.checkRejection(asked, told)
  }

  private checkExisting({ conflict, holder, replace }: DedupeRequest, told: WriteResult): void {
    if (holder === undefined) return
    const { book } = this
    if (replace !== undefined) {
      book.settle(holder.story, replace, told)
      if (conflict === 'DEBOUNCE') holder.heldFromMs = replace.invokedMs
      return
    }
    const { task } = (told as { readonly answer: CreateAnswer }).answer
    const { violated, readings } = book.api.sim
    if (conflict === 'REJECT') violated(`${holder.story.key}: REJECT was answered with the holder`)
    if (task !== null) readings.read(holder.story, task, { atLeast: 0, isStale: false })
  }

  private checkRejection(
    { key, conflict, holder, replace }: DedupeRequest,
    told: WriteResult,
  ): void {
    const { violated } = this.book.api.sim
    const { code, metadata } = told as Extract<WriteResult, { code: string }>
    if (replace !== undefined) recordOutcome(replace, this.book.api.nowMs, 'refused')
    if (code !== 'DEDUPE_KEY_HELD') violated(`${key}: the refusal is ${code}`)
    else if (metadata['task'] !== holder?.story.key) {
      violated(`${key} is held by ${holder?.story.key}, and the refusal names ${metadata['task']}`)
    }
    if (conflict === 'RETURN_EXISTING') violated(`${key}: RETURN_EXISTING was refused with ${code}`)
  }

  /** Whether the key is held now, as far as can be known without the cluster's clock. */
  private isHeld({ windowMs, story, heldFromMs }: Holder): 'yes' | 'no' | 'maybe' {
    const { nowMs } = this.book.api
    // A task that is withdrawn before any attempt gives up its window (DEDUPE-1).
    const hasRun = story.stateSeen.endsWith('COMPLETED')
    if (windowMs > 0 && !hasRun && wasAsked(story, ['cancel', 'delete'])) return 'maybe'
    if (windowMs > 0) return nowMs - heldFromMs < windowMs / 2 ? 'yes' : 'maybe'
    if (isEnd(story.stateSeen)) return 'no'
    return this.isWaiting({ story }) ? 'yes' : 'maybe'
  }

  /** Returns true if the holder is certainly waiting, because it is unchanged and not due yet. */
  private isWaiting({ story }: Pick<Holder, 'story'>): boolean {
    // The request that is being judged has already added its own write, which does not count.
    const writes = story.writes.filter((one) => one.type !== 'replace' || one.outcome !== 'pending')
    const { dueMs = 0 } = writes[0]?.definition ?? {}
    return writes.length === 1 && dueMs > this.book.api.nowMs + dueMarginMs
  }
}

/** This margin exceeds the error of healthy clocks. */
const dueMarginMs = 100

function recordOutcome(write: TaskWrite, answeredMs: number, outcome: TaskWrite['outcome']): void {
  write.answeredMs = answeredMs
  write.outcome = outcome
}
