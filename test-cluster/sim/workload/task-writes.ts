// A simulated client's writes to individual tasks: it creates, changes, cancels, deletes and
// redrives them. It also repeats requests to check that they are idempotent.

import { definitionNow, type TaskStory } from '../history.ts'
import type { LastCall, TaskBook } from './task-book.ts'
import { isEnd, timestamp, type WireTask } from './wire.ts'

interface BatchAnswer {
  readonly results: readonly {
    readonly error: object | null
    readonly task: WireTask | null
    readonly state?: string
    readonly inFlightAttempt?: { readonly attemptNumber: number } | null
  }[]
}

/** The exclusive upper bound on the tasks in a batch cancellation. */
const cancelsMax = 6

export class TaskWrites {
  private readonly book: TaskBook

  constructor(book: TaskBook) {
    this.book = book
  }

  async create(): Promise<void> {
    const { book } = this
    const story = book.newStory({ isNamed: true })
    const [write] = story.writes
    if (write === undefined) return
    const request = { task: book.wireTask(story) }
    await book.send(story, write, 'TaskService/CreateTask', request)
  }

  async batchCreate(): Promise<void> {
    const { book } = this
    const { api } = book
    const count = api.prng.range(2, api.sim.plan.work.batchMax)
    const stories = Array.from({ length: count }, () => book.newStory({ isNamed: true }))
    const tasks = stories.map((story) => book.wireTask(story))
    const request = { tasks, returnTasks: true }
    const told = await api.write('TaskService/BatchCreateTasks', request)
    const results = told.outcome === 'done' ? (told.answer as BatchAnswer).results : []
    for (const [i, story] of stories.entries()) {
      const write = story.writes[0]
      if (write === undefined) continue
      const result = results[i]
      const { requestId } = told
      if (result === undefined) book.settle(story, write, told)
      else if (result.error === null) {
        book.settle(story, write, { answer: { task: result.task }, outcome: 'done', requestId })
      } else {
        book.settle(story, write, { outcome: 'unknown', code: 'BATCH', metadata: {}, requestId })
      }
    }
    if (told.outcome === 'done') api.sim.history.wasDone('batchCreate')
  }

  // ----------------------------------------------------------------------------------- changes

  async update(how: { readonly byEtag: boolean }): Promise<void> {
    const { book } = this
    const { api } = book
    const story = book.pick(({ stateSeen }) => !isEnd(stateSeen))
    if (story === undefined) return
    const body = book.newBody(story)
    const dueMs = book.drawDueTime()
    const seen = story.versionSeen
    const version = how.byEtag ? Math.max(1, seen - api.prng.pick([0, 0, 1])) : 0
    const write = book.begin(story, 'update', { body, dueMs })
    const task = {
      taskId: story.taskId,
      payload: Buffer.from(body),
      scheduleTime: timestamp(dueMs),
      etag: how.byEtag ? `v${version}` : '',
    }
    const updateMask = { paths: ['payload', 'schedule_time'] }
    const told = await book.send(story, write, 'TaskService/UpdateTask', { task, updateMask })
    if (!how.byEtag) return
    const { history, violated } = api.sim
    if (told.outcome === 'done') history.wasDone('updateByEtag')
    if (told.outcome === 'refused' && told.code === 'VERSION_MISMATCH') history.saw('old etag')
    if (told.outcome === 'done' && version < seen) {
      violated(`${story.key} was changed under etag v${version}, and v${seen} had been seen`)
    }
  }

  async reschedule(): Promise<void> {
    const { book } = this
    const story = book.pick(({ stateSeen }) => !isEnd(stateSeen))
    if (story === undefined) return
    const dueMs = book.drawDueTime()
    const { body } = definitionNow(story)
    const write = book.begin(story, 'reschedule', { body, dueMs })
    const request = { taskId: story.taskId, scheduleTime: timestamp(dueMs) }
    await book.send(story, write, 'TaskService/RescheduleTask', request)
  }

  async run(): Promise<void> {
    const { book } = this
    const story = book.pick(({ stateSeen }) => stateSeen === 'TASK_STATE_PENDING')
    if (story === undefined) return
    const write = book.begin(story, 'run', book.dueNow(story))
    await book.send(story, write, 'TaskService/RunTask', { taskId: story.taskId })
  }

  async cancel(): Promise<void> {
    const { book } = this
    const { api } = book
    const wanted = api.prng.pick(['PENDING', 'READY', 'RUNNING', 'RETRYING', 'COMPLETED', 'FAILED'])
    const story = book.pick(({ stateSeen }) => stateSeen === `TASK_STATE_${wanted}`)
    if (story === undefined) return
    const write = book.begin(story, 'cancel')
    await book.send(story, write, 'TaskService/CancelTask', { taskId: story.taskId })
  }

  async batchCancel(): Promise<void> {
    const { book } = this
    const { api } = book
    const open = book.listChangeable()
    if (open.length === 0) return
    const some = Array.from({ length: api.prng.range(1, cancelsMax) }, () => api.prng.pick(open))
    const stories = [...new Set(some)]
    const writes = stories.map((story) => book.begin(story, 'cancel'))
    const taskIds = stories.map(({ taskId }) => taskId)
    const request = { taskIds, returnTasks: true }
    const told = await api.write('TaskService/BatchCancelTasks', request)
    const results = told.outcome === 'done' ? (told.answer as BatchAnswer).results : []
    for (const [i, story] of stories.entries()) {
      const write = writes[i]
      if (write === undefined) continue
      const result = results[i]
      const { requestId } = told
      if (result === undefined) book.settle(story, write, told)
      else if (result.error === null) {
        const { task, inFlightAttempt = null } = result
        const answer = { task, inFlightAttempt }
        book.settle(story, write, { answer, outcome: 'done', requestId })
      } else {
        book.settle(story, write, { outcome: 'unknown', code: 'BATCH', metadata: {}, requestId })
      }
    }
    if (told.outcome === 'done') api.sim.history.wasDone('batchCancel')
  }

  async remove(): Promise<void> {
    const { book } = this
    const { api } = book
    const force = api.prng.range(0, 2) === 0
    const story = book.pick(({ stateSeen }) => force || isEnd(stateSeen))
    if (story === undefined) return
    const write = book.begin(story, 'delete')
    const request = { taskId: story.taskId, force }
    await book.send(story, write, 'TaskService/DeleteTask', request)
  }

  // -------------------------------------------------------------------------------- dead letters

  async retry(): Promise<void> {
    const { book } = this
    const story = book.pick(({ stateSeen }) => stateSeen === 'TASK_STATE_FAILED')
    if (story === undefined) return
    const write = book.begin(story, 'redrive', { ...book.dueNow(story), dueMs: book.api.nowMs })
    const request = { taskId: story.taskId, force: true }
    const told = await book.send(story, write, 'TaskService/RetryTask', request)
    if (told.outcome === 'done') book.api.sim.history.wasDone('retry')
  }

  /** Redrives a dead letter with a new payload. */
  async redrive(): Promise<void> {
    const { book } = this
    const story = book.pick(({ stateSeen }) => stateSeen === 'TASK_STATE_FAILED')
    if (story === undefined) return
    const body = book.newBody(story)
    const write = book.begin(story, 'redrive', { body, dueMs: book.api.nowMs, isNow: true })
    const overrides = { payload: Buffer.from(body), overridePayload: true }
    const request = { taskId: story.taskId, overrides, force: true }
    await book.send(story, write, 'QueueService/RedriveDeadLetter', request)
  }

  // The following methods test request ids.

  /** Repeats a task's last write under the same request id, which must give the same answer. */
  async repeat(): Promise<void> {
    const { book } = this
    const { api } = book
    const { history, violated } = api.sim
    const found = this.pickRepeatableCall()
    if (found === undefined) return
    const [story, { method, request, requestId, write }] = found
    const told = await api.write(method, request, { requestId })
    if (told.outcome === 'unknown') return
    if (told.outcome !== 'done' && told.code === 'GAVE_UP') return
    history.wasDone('repeat')
    if (told.outcome !== 'done') {
      violated(`${story.key}: ${write.type} was done, and its repetition is told ${told.code}`)
      return
    }
    const { task, inFlightAttempt } = told.answer as {
      readonly task?: WireTask | null
      readonly inFlightAttempt?: { readonly attemptNumber: number } | null
    }
    const attempt = inFlightAttempt?.attemptNumber ?? 0
    if (attempt !== write.inFlightAttempt) {
      violated(
        `${story.key}: ${write.type} named attempt ${write.inFlightAttempt} as under way, and ` +
          `its repetition ${attempt}`,
      )
    }
    if (task !== null && task !== undefined) {
      api.sim.readings.read(story, task, { atLeast: write.seenBefore, isStale: false })
    }
  }

  /** Reuses a creation's request id with a different payload, which must be refused. */
  async reuse(): Promise<void> {
    const { book } = this
    const { api } = book
    const { history, violated } = api.sim
    const found = this.pickRepeatableCall(({ method }) => method === 'TaskService/CreateTask')
    if (found === undefined) return
    const [story, { method, request, requestId }] = found
    const { task } = request as { readonly task: object }
    const other = { task: { ...task, payload: Buffer.from('something else') } }
    const told = await api.write(method, other, { requestId })
    if (told.outcome === 'unknown') return
    if (told.outcome === 'refused' && told.code === 'GAVE_UP') return
    history.wasDone('reuse')
    if (told.outcome === 'refused' && told.code === 'REQUEST_REUSED') return
    violated(`${story.key}: a request id was used twice, and the answer is ${describeResult(told)}`)
  }

  private pickRepeatableCall(
    fits: (call: LastCall) => boolean = () => true,
  ): readonly [TaskStory, LastCall] | undefined {
    const { book } = this
    const isLast = ([story, { write }]: readonly [TaskStory, LastCall]): boolean =>
      story.writes.at(-1) === write
    const found = [...book.lastCalls].filter((entry) => isLast(entry) && fits(entry[1]))
    return found.length === 0 ? undefined : book.api.prng.pick(found)
  }
}

function describeResult(told: { readonly outcome: string; readonly code?: string }): string {
  return told.code ?? told.outcome
}
