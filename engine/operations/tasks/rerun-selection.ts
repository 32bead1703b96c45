// Decides which of the tasks that match a rerun's filter run again. It leaves out those whose work
// is done or under way elsewhere, so that every piece of work runs once.
//   RERUN-2. An operation selects only tasks that ended before it began, and never its own copies.

import type { OperationRequest } from '#engine/catalog/operation-record'
import { memoized } from '#engine/kernel/caches'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { compareAge, hasSucceeded, isKnownDone, type TaskRecord } from '#machine'
import type { BulkPage } from '#engine/api/operations/operation-page'
import type { NoteCode } from '#engine/api/operations/operation-notes'
import { operationLimits } from '#engine/api/operations/operation-limits'
import { supersededNotes } from '#engine/api/tasks/reads/related-tasks'
import { findStepReasonToSkip } from '#engine/api/tasks/reads/step-repairs'
import { changesPolicy } from '#engine/api/tasks/input/policy-change'
import {
  buildRerunCommand,
  chooseCopyKey,
  isRedrivenInPlace,
  type Rerun,
  type RerunCommand,
} from './rerun-command.ts'
import { operationLabel } from '#engine/api/tasks/input/rerun-copy'
import { countChildren, walkDescendants } from '#engine/api/tasks/groups/started-tasks'

export type Decision =
  | { readonly type: 'run'; readonly command: RerunCommand }
  | { readonly type: 'skip'; readonly note: NoteCode }
  | { readonly type: 'refuse'; readonly problem: string }

/** Describes the tasks that a handler has started, with all their descendants. */
export interface StartedTasks {
  readonly count: number
  readonly isPartlyDone: boolean
}

/** A large family spans many pages, so an operation counts it only once. */
const largeFamiliesOf = memoized<OperationRequest, Map<string, StartedTasks>>(() => new Map())

export class RerunSelection {
  readonly #rerun: Rerun
  readonly #page: BulkPage
  readonly #states: readonly string[]
  readonly #matches: ReturnType<typeof createTaskMatcher>

  constructor(rerun: Rerun, page: BulkPage) {
    const filter = page.request.details['filter'] as TaskFilter
    this.#rerun = rerun
    this.#page = page
    this.#states = filter.states ?? []
    this.#matches = createTaskMatcher(filter, { readTask: (key) => rerun.related.read(key) })
  }

  matches(task: TaskRecord): boolean {
    return this.#matches(task, { state: task.state, nowMs: this.#rerun.context.clock.wallMs() })
  }

  /**
   * Lists the tasks whose turn comes with this one. Under an ordering key, all selected tasks of a
   * lineage take the turn of the oldest, or a copy that runs again would follow later work.
   */
  listAtTurnOf(task: TaskRecord): TaskRecord[] {
    if (task.definition.extra?.orderingKey === undefined) return [task]
    const others = this.#rerun.related.listOthers(task).filter((other) => this.matches(other))
    return others.some((other) => compareAge(other, task) < 0) ? [] : [task, ...others]
  }

  /** Decides about a task that matches the filter. Its related tasks must have been loaded. */
  readonly decide = memoized(async (task: TaskRecord): Promise<Decision> => {
    const note = (await this.#hasCopiedStarter(task))
      ? 'STARTER_COPIED'
      : this.#findReasonToSkip(task)
    if (note !== undefined) return { type: 'skip', note }
    const command = buildRerunCommand(this.#rerun, task)
    if (typeof command === 'string') return { type: 'refuse', problem: command }
    const mustNotRepeat = command.type === 'CreateTask' && !this.#states.includes('COMPLETED')
    const hasDoneWork = hasSucceeded(task) || task.extra?.steps !== undefined
    if (mustNotRepeat && (hasDoneWork || (await this.countStarted(task)).isPartlyDone)) {
      return { type: 'skip', note: 'PARTLY_DONE' }
    }
    return { type: 'run', command }
  })

  /** Counts what a copy of the task will start, if its handler does the same as last time. */
  async countStarted(task: TaskRecord): Promise<StartedTasks> {
    const largeFamilies = largeFamiliesOf(this.#page.request)
    const known = largeFamilies.get(task.key)
    if (known !== undefined) return known
    const started = { count: 0, isPartlyDone: false }
    const { shard, timeoutMs } = this.#page
    const source = { context: this.#rerun.context, shard, call: { timeoutMs } }
    for await (const descendant of walkDescendants(source, task, 'started')) {
      started.count += 1
      started.isPartlyDone ||=
        descendant.state === 'COMPLETED' ||
        isKnownDone(descendant) ||
        descendant.extra?.steps !== undefined ||
        descendant.extra?.lineage !== undefined
    }
    // The records of the children may be gone, but their parent still has their counts.
    started.count = Math.max(started.count, countChildren(task, 'started'))
    started.isPartlyDone ||= (task.extra?.family?.started?.completed ?? 0) > 0
    if (started.count > operationLimits.pageMax) largeFamilies.set(task.key, started)
    return started
  }

  #findReasonToSkip(task: TaskRecord): NoteCode | undefined {
    if (task.extra?.cause !== undefined) return 'CALLBACK'
    const superseder = this.#rerun.related.findSuperseder(task, this.#states)
    if (superseder !== undefined) return supersededNotes[superseder.outcome]
    if (task.endReason === 'DEPENDENCY_FAILED') return 'DEPENDENCY_FAILED'
    const ofSteps = findStepReasonToSkip(this.#rerun.related, task, {
      matches: (caller) => this.matches(caller),
      renewsKeys: false,
      hasOverrides: changesPolicy(this.#rerun.policy),
      request: this.#page.request,
      nowMs: this.#rerun.context.clock.wallMs(),
    })
    // A copy has a new idempotency key, so what a receiver remembers makes no difference to it.
    const isMoot = ofSteps === 'OUTCOME_FORGOTTEN' && !isRedrivenInPlace(this.#rerun, task)
    if (ofSteps !== undefined && !isMoot) return ofSteps
    return isKnownDone(task) && !this.#states.includes('COMPLETED') ? 'SUCCEEDED_LATE' : undefined
  }

  async #hasCopiedStarter(task: TaskRecord): Promise<boolean> {
    for (const starter of this.#rerun.related.listStarters(task)) {
      if (!this.matches(starter)) continue
      const decision = await this.decide(starter)
      if (decision.type === 'run' && decision.command.type === 'CreateTask') return true
    }
    return false
  }

  /**
   * Returns whether the task is a copy that this operation has made, or was started by one. The
   * filter's end time does not suffice for RERUN-2, because the nodes' clocks may differ.
   */
  isOwnWork(task: TaskRecord): boolean {
    const rerun = this.#rerun
    return [task, ...rerun.related.listStarters(task)].some(
      ({ key, definition, extra }) =>
        decodeSpec(definition.spec).labels[operationLabel] === rerun.operationId ||
        extra?.lineage?.keys.some((source) => chooseCopyKey(rerun, source) === key),
    )
  }
}
