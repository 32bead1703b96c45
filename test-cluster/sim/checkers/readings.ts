// Checks what clients read in the simulation. A read is never older than an earlier response, each
// version has one content, a final state changes only through a redrive, deleted tasks stay
// deleted, and lists and counts are complete. task-register.ts checks the order of writes.

import type { History, SeenEnd, TaskStory } from '../history.ts'
import { isEnd, type WireTask } from '../workload/wire.ts'
import type { Violated } from './raft-log.ts'

export interface ReadContext {
  /** The highest version that had been seen when the read began. */
  readonly atLeast: number
  readonly isStale: boolean
  /** When the read began. It is absent for a task that was returned by a write. */
  readonly invokedMs?: number
  /** True if the response includes the payload. */
  readonly isFull?: boolean
}

export class ReadingChecker {
  private readonly history: History
  private readonly violated: Violated
  private readonly nowMs: () => number
  count = 0

  constructor(history: History, violated: Violated, nowMs: () => number) {
    this.history = history
    this.violated = violated
    this.nowMs = nowMs
  }

  read(story: TaskStory, task: WireTask, seen: ReadContext): void {
    this.count += 1
    const { key } = story
    const version = Number(task.version)
    if (version < seen.atLeast && !seen.isStale) {
      this.violated(
        `${key} was read at version ${version}, after version ${seen.atLeast} had been seen`,
      )
    }
    this.checkContent(story, task)
    this.checkEnd(story, task)
    this.checkPresence(story, task.state, seen)
    if (version >= story.versionSeen) story.stateSeen = task.state
    story.versionSeen = Math.max(story.versionSeen, version)
    if (seen.isFull !== true || seen.isStale || seen.invokedMs === undefined) return
    const body = Buffer.from(task.payload).toString()
    this.note(story, seen.invokedMs, { body, isOver: isEnd(task.state) })
  }

  /** Checks a read that did not find the task. */
  missing(story: TaskStory, seen: ReadContext): void {
    this.count += 1
    if (seen.isStale || seen.invokedMs === undefined) return
    const { writes, key } = story
    const [created] = writes
    const wasThere = created?.outcome === 'done' && created.answeredMs <= seen.invokedMs
    const isRemoved = writes.some(({ type, outcome }) => type === 'delete' && outcome !== 'refused')
    if (isRemoved) this.history.saw('deleted is gone')
    if (wasThere && !isRemoved) {
      this.violated(`${key} was acknowledged, and a reading finds nothing`)
    }
    this.note(story, seen.invokedMs, { body: undefined, isOver: false })
  }

  private note(
    story: TaskStory,
    invokedMs: number,
    shown: { readonly body: string | undefined; readonly isOver: boolean },
  ): void {
    story.readings.push({ invokedMs, answeredMs: this.nowMs(), ...shown })
  }

  /**
   * Checks that a version has the same content on every replica. READY counts as waiting, because a
   * task becomes READY through time alone, without a new version.
   */
  private checkContent(story: TaskStory, task: WireTask): void {
    const version = Number(task.version)
    const { state, scheduleTime, attemptCount, redriveCount } = task
    const stored = state.replace('READY', 'waits').replace(/PENDING|RETRYING/, 'waits')
    const due = JSON.stringify(scheduleTime)
    const text = `${stored} due ${due}, ${attemptCount} attempt(s), ${redriveCount} redrive(s)`
    const before = story.versions.get(version)
    story.versions.set(version, text)
    if (before === undefined) return
    this.history.saw('same version')
    if (before === text) return
    this.violated(`${story.key} is two things at version ${version}: ${before}; ${text}`)
  }

  private checkEnd(story: TaskStory, task: WireTask): void {
    const { key, ends, writes } = story
    const { state, endReason, attemptCount, endTime, redriveCount } = task
    const version = Number(task.version)
    const asked = writes.filter(
      ({ type, outcome }) => type === 'redrive' && outcome !== 'refused',
    ).length
    if (redriveCount > asked) {
      this.violated(`${key} was redriven ${redriveCount} times, and asked for ${asked}`)
    }
    if (redriveCount > 0) this.history.saw('redriven')
    const known = ends.get(redriveCount)
    if (!isEnd(state)) {
      if (known !== undefined && version >= known.version) {
        this.violated(`${key} is ${state} after it had ended: ${known.text}`)
      }
      return
    }
    const when = `${attemptCount} attempt(s), at ${JSON.stringify(endTime)}`
    const text = `${state} ${endReason} after ${when}`
    // A late success gives a dead letter a new version, so that a redrive with an older etag fails
    // (`recordLateSuccess`). Each attempt can do that once. Other ended tasks keep their version.
    const lateSuccessesMax = state === 'TASK_STATE_FAILED' ? attemptCount : 0
    if (known === undefined) return void ends.set(redriveCount, { text, version })
    if (isCancelOfDeadLetter(story, [known, { text, version }])) {
      this.history.saw('dead letter cancelled')
      known.other ??= { text, version }
    }
    const same = known.other?.text === text ? known.other : known
    if (Math.abs(version - same.version) > lateSuccessesMax) {
      this.violated(`${key} ended twice: at versions ${same.version} and ${version}`)
    }
    if (same.text !== text) this.violated(`${key} ended twice: ${same.text}; ${text}`)
    else this.history.saw('same end')
  }

  /** Checks that a task is not found after its deletion was acknowledged. */
  private checkPresence({ key, writes }: TaskStory, state: string, seen: ReadContext): void {
    const { invokedMs } = seen
    if (invokedMs === undefined || seen.isStale) return
    for (const { type, outcome, answeredMs, isBulk } of writes) {
      if (outcome !== 'done' || answeredMs > invokedMs) continue
      if (type === 'delete' && isBulk !== true) {
        this.violated(`${key} was deleted, and is read as ${state}`)
      }
    }
  }

  // The following methods check lists and counts.

  /** Checks a complete list of one client's tasks, or of all tasks if `owner` is 0. */
  listed(
    tasks: readonly WireTask[],
    of: { readonly invokedMs: number; readonly owner: number },
  ): void {
    const keys = new Set(tasks.map(({ taskId }) => `default/${taskId}`))
    if (keys.size !== tasks.length) this.violated('a list names a task twice')
    for (const story of this.listRequiredTasks(of)) {
      this.history.saw('listed')
      if (keys.has(story.key)) continue
      this.violated(`${story.key} was acknowledged, and a complete list is without it`)
      return
    }
    for (const { writes, key } of this.ownedBy(of.owner)) {
      const gone = writes.some(
        ({ type, outcome, answeredMs, isBulk }) =>
          type === 'delete' && outcome === 'done' && isBulk !== true && answeredMs <= of.invokedMs,
      )
      if (gone && keys.has(key)) this.violated(`${key} was deleted, and a list has it`)
    }
  }

  counted(
    count: number,
    of: { readonly invokedMs: number; readonly owner: number; readonly isBound: boolean },
  ): void {
    const least = this.listRequiredTasks(of).length
    const most = this.ownedBy(of.owner).filter(
      ({ writes }) => writes[0]?.outcome !== 'refused',
    ).length
    this.history.saw('counted')
    // Tasks whose creation was never answered may exist too.
    const unnamed = [...this.history.unnamed.values()].filter(({ owner }) => owner === of.owner)
    // Callbacks inherit their task's labels, so they raise the count.
    const hasCallbacks = this.ownedBy(of.owner).some((story) => story.hasCallbacks)
    const isTooMany = !of.isBound && !hasCallbacks && count > most + unnamed.length
    if (count < least || isTooMany) {
      this.violated(`client ${of.owner} has ${least} to ${most} tasks, and counted are ${count}`)
    }
  }

  private ownedBy(owner: number): TaskStory[] {
    const all = [...this.history.tasks.values()]
    return owner === 0 ? all : all.filter((story) => story.owner === owner)
  }

  /** Returns the tasks that were created before the request and cannot have been deleted. */
  private listRequiredTasks(of: {
    readonly invokedMs: number
    readonly owner: number
  }): TaskStory[] {
    return this.ownedBy(of.owner).filter(({ writes }) => {
      const [created] = writes
      if (created?.outcome !== 'done' || created.answeredMs > of.invokedMs) return false
      return !writes.some(({ type, outcome }) => type === 'delete' && outcome !== 'refused')
    })
  }
}

/** Stale reads may show the two ends in either order, but the failure has the lower version. */
function isCancelOfDeadLetter({ writes }: TaskStory, ends: readonly SeenEnd[]): boolean {
  const [first, second] = ends.toSorted((a, b) => a.version - b.version)
  if (!first?.text.startsWith('TASK_STATE_FAILED')) return false
  if (!second?.text.startsWith('TASK_STATE_CANCELLED')) return false
  return writes.some(({ type, outcome }) => /cancel|purge/.test(type) && outcome !== 'refused')
}
