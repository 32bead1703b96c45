// Runs bulk operations (cancel, delete, run now, relabel and redrive) on a simulated client's
// tasks. It waits for each operation, and checks its counters and a sample of its tasks.

import { isKnown, type OperationStory, type TaskStory, type TaskWrite } from '../history.ts'
import type { RecordingClient } from './recording-client.ts'
import type { TaskBook } from './task-book.ts'
import { isEnd, type WireOperation, type WireTask } from './wire.ts'

const lookEveryMs = 250
/** These polls take five minutes, which is longer than any fault can delay an operation. */
const looksMax = 1_200

/** Waits for the operation in a response. Returns true if it succeeded. */
export async function waitForOperation(api: RecordingClient, answer: object): Promise<boolean> {
  const { operation } = answer as { readonly operation: WireOperation | null }
  // The call finished immediately and needed no operation.
  if (operation === null) return true
  return (await pollUntilEnded(api, operation)) !== undefined
}

async function pollUntilEnded(
  api: RecordingClient,
  begun: WireOperation,
): Promise<WireOperation | undefined> {
  const { operationId } = begun
  let last = begun
  for (let looks = 0; looks < looksMax; looks += 1) {
    const { state } = last
    if (state === 'OPERATION_STATE_SUCCEEDED') return last
    if (state === 'OPERATION_STATE_FAILED' || state === 'OPERATION_STATE_CANCELLED') {
      api.sim.violated(`operation ${operationId} is ${state}, and nobody ended it`)
      return undefined
    }
    await api.sim.pause(lookEveryMs)
    const read = { operationId }
    try {
      const answer = await api.call('OperationService/GetOperation', read)
      const { operation } = answer as { readonly operation: WireOperation }
      checkProgress(api, last, operation)
      last = operation
    } catch {
      // The next iteration polls again.
    }
  }
  api.sim.violated(`operation ${operationId} never ended, and is ${last.state}`)
  return undefined
}

/** Checks that the operation's counters never decrease. */
function checkProgress(api: RecordingClient, before: WireOperation, now: WireOperation): void {
  const names = ['succeededCount', 'unchangedCount', 'failedCount'] as const
  for (const name of names) {
    if (Number(now[name]) >= Number(before[name])) continue
    api.sim.violated(
      `operation ${now.operationId}: ${name} went from ${before[name]} to ${now[name]}`,
    )
  }
}

const kinds = ['cancel', 'delete', 'run', 'relabel', 'redrive'] as const
type Kind = (typeof kinds)[number]

const methods: Readonly<Record<Kind, string>> = {
  cancel: 'OperationService/BulkCancelTasks',
  delete: 'OperationService/BulkDeleteTasks',
  run: 'OperationService/BulkRunTasks',
  relabel: 'OperationService/BulkUpdateTaskLabels',
  redrive: 'QueueService/RedriveDeadLetters',
}

export class Bulk {
  private readonly book: TaskBook
  private serial = 0

  constructor(book: TaskBook) {
    this.book = book
  }

  async act(): Promise<void> {
    const { book } = this
    const { api } = book
    const { prng, number, sim } = api
    const group = prng.pick(['a', 'b', 'c'])
    const kind = prng.pick(kinds)
    const stories = book.listPossiblyExisting((story) => story.group === group)
    if (stories.length === 0) return
    this.serial += 1
    const mark = `m${this.serial}`
    // A task with an unresolved write may change during the operation, so it is not checked.
    const open = new Set(book.listChangeable())
    const known = stories.filter((story) => open.has(story))
    const before = new Map(known.map((story) => [story, story.stateSeen]))
    const writes = stories.map((story) => this.begin(story, kind))
    const filter = { labelSelector: `client=${number},group=${group}` }
    const pace = kind === 'redrive' ? { options: { maxPerSecond: 1_000 } } : {}
    const more = kind === 'relabel' ? { setLabels: { mark } } : {}
    const operation: OperationStory = {
      kind,
      invokedMs: api.nowMs,
      endedMs: Number.POSITIVE_INFINITY,
      outcome: 'pending',
    }
    sim.history.operations.push(operation)
    const term = sim.directoryTerm?.()
    const told = await api.write(methods[kind], { filter, ...pace, ...more }, { isFirm: true })
    const begun =
      told.outcome === 'done' ? (told.answer as { operation: WireOperation }) : undefined
    const end = begun === undefined ? undefined : await pollUntilEnded(api, begun.operation)
    operation.endedMs = api.nowMs
    operation.outcome = end === undefined ? 'unknown' : 'done'
    for (const write of writes) {
      write.answeredMs = api.nowMs
      write.outcome = operation.outcome
    }
    api.say(`bulk ${kind} of group ${group}: ${operation.outcome}`)
    if (end === undefined) return
    sim.history.wasDone(`bulk ${kind}`)
    const isByOne = term !== undefined && term === sim.directoryTerm?.()
    await this.checkResult({ kind, mark, before, most: stories.length, end, isByOne })
    // The operation has made the last observed states obsolete.
    for (const story of stories) if (kind !== 'relabel') story.stateSeen = ''
  }

  private begin(story: TaskStory, kind: Kind): TaskWrite {
    const { book } = this
    const nowMs = book.api.nowMs
    const definitions = {
      run: book.dueNow(story),
      redrive: { ...book.dueNow(story), dueMs: nowMs },
    }
    const definition = kind === 'run' || kind === 'redrive' ? definitions[kind] : undefined
    return book.begin(story, kind, definition, { isBulk: true })
  }

  /** Checks the counters of a finished operation, and its effect on a few tasks. */
  private async checkResult(of: {
    readonly kind: Kind
    readonly mark: string
    readonly before: ReadonlyMap<TaskStory, string>
    readonly most: number
    readonly end: WireOperation
    /** True if a single node ran the whole operation. */
    readonly isByOne: boolean
  }): Promise<void> {
    const { kind, mark, before, most, end, isByOne } = of
    const { api } = this.book
    const { history, violated } = api.sim
    const changed = Number(end.succeededCount)
    const ends = [...before.values()].filter(isEnd).length
    if (changed > most) {
      violated(`an operation changed ${changed} tasks, and its filter fits ${most}`)
    }
    // A node that takes over cannot count the tasks that its predecessor deleted last
    // (OPERATION-2).
    if (kind === 'delete' && isByOne && changed + Number(end.unchangedCount) < ends) {
      violated(`of ${ends} tasks that had ended an operation deleted ${changed}`)
    }
    const some = [...before].filter(([story]) => isKnown(story)).slice(-4)
    for (const [story, stateBefore] of some) {
      const task = await this.read(story)
      if (task === undefined) continue
      history.saw(`after bulk ${kind}`)
      const { state, labels } = task
      const wasOver = isEnd(stateBefore)
      // A dead letter is not redriven if another task now holds its dedupe key.
      const isRedriven = kind === 'redrive' && story.dedupeKey === ''
      const isWrong =
        (kind === 'cancel' && !isEnd(state)) ||
        (kind === 'delete' && wasOver) ||
        (isRedriven && stateBefore === 'TASK_STATE_FAILED' && task.redriveCount === 0) ||
        (kind === 'relabel' && !isEnd(state) && labels['mark'] !== mark)
      if (isWrong) {
        const how = `bulk ${kind}, which found it ${stateBefore}`
        violated(`${story.key} is ${state} with labels ${JSON.stringify(labels)} after ${how}`)
      }
    }
  }

  private async read(story: TaskStory): Promise<WireTask | undefined> {
    const { api } = this.book
    const seen = { atLeast: story.versionSeen, isStale: false, invokedMs: api.nowMs, isFull: true }
    const request = { taskId: story.taskId, view: 'VIEW_FULL' }
    try {
      const answer = await api.call('TaskService/GetTask', request)
      const { task } = answer as { readonly task: WireTask }
      api.sim.readings.read(story, task, seen)
      return task
    } catch {
      return undefined
    }
  }
}
