// The step function of the operation that undoes a bulk cancel or a purge of a queue. For each
// shard, it first scans for the marked tasks, and then works through a plan (uncancel-plan.ts).
// Last, it lets the waits end that it has held (UNDO-2). Only the shard's number is saved as
// the cursor.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { pause } from '#base/clock'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { idOf, type Outcome, type TaskRecord } from '#machine'
import { buildFailure } from '../runner/bulk-step.ts'
import type { OperationStep, PageOptions, PageResult } from '#engine/api/operations/operation-page'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { ServiceContext } from '#engine/api/request/context'
import { toGroupError } from '#engine/api/request/group-refusals'
import { buildWriteRequest, deadlineOf } from '#engine/api/request/shard-calls'
import { pollIntervalMs, progress } from '#engine/api/service/admin-operation'
import { previewUncancels } from './bulk-previews.ts'
import { familyPrefix } from '#engine/api/tasks/groups/child-id'
import { RelatedTasks } from '#engine/api/tasks/reads/related-tasks'
import { type PlannedCommand, UncancelPlanner } from './uncancel-plan.ts'

/** The parameters of the operation. The property names are a stored format. */
export type UncancelDetails = {
  /** The id of the operation to undo. */
  readonly operation: string
  readonly reruns: boolean
  readonly groupIds: readonly string[]
}

/** The maximum number of records that one page scans, whether or not they match. */
const scanMax = 5_000

export function uncancelStep(context: ServiceContext): OperationStep {
  // A runner keeps its request object, so the work in progress is forgotten when the runner stops.
  const underWay = new WeakMap<OperationRequest, ShardUncancel>()
  return async (request, cursor, options) => {
    const shard = Number(cursor || 1) as RaftGroupId
    const known = underWay.get(request)
    const work = known?.shard === shard ? known : new ShardUncancel(context, request, shard)
    underWay.set(request, work)
    const result = await work.runPage(options)
    if (!work.isDone) return { ...result, cursor: String(shard) }
    underWay.delete(request)
    return { ...result, cursor: shard < context.shardCount() ? String(shard + 1) : undefined }
  }
}

/** Does one page of a phase. A page that throws is repeated. */
type Page = (options: PageOptions) => Promise<Omit<PageResult, 'cursor'>>

type Visit = (task: TaskRecord, related: RelatedTasks) => void

class ShardUncancel {
  readonly shard: RaftGroupId
  private readonly context: ServiceContext
  private readonly namespace: string
  private readonly details: UncancelDetails
  private readonly pages: Generator<Page, undefined>
  /** The keys of the tasks that a count expects to come back. */
  private readonly returning = new Set<string>()
  private page: Page | undefined

  constructor(context: ServiceContext, request: OperationRequest, shard: RaftGroupId) {
    this.context = context
    this.namespace = request.namespace
    this.details = request.details as UncancelDetails
    this.shard = shard
    this.pages = this.listPages()
    this.page = this.pages.next().value
  }

  get isDone(): boolean {
    return this.page === undefined
  }

  async runPage(options: PageOptions): Promise<Omit<PageResult, 'cursor'>> {
    const result = await defined(this.page, 'a finished shard gets no page')(options)
    this.page = this.pages.next().value
    return result
  }

  private *listPages(): Generator<Page, undefined> {
    const { reruns } = this.details
    const planner = yield* this.findMarked()
    const filter = reruns ? undefined : planner.buildSuccessorFilter()
    if (filter !== undefined) yield* this.scan(filter, (task) => planner.addSuccessor(task))
    // Children that had ended before the cancel have no mark, so they have not been counted yet.
    for (const prefix of planner.census.findIncomplete()) {
      yield* this.scan({ idPrefix: idOf(prefix) }, (task) => planner.census.add(task))
    }
    yield* this.execute(
      planner.plan(reruns, (id) => {
        const queue = this.context.view.queue(this.namespace, id)
        return queue !== undefined && queue.message.state !== 'QUEUE_STATE_DRAINING'
      }),
    )
    if (!planner.hasFamilies) return
    // This takes a new scan, because the undo has also marked waiters that were never cancelled.
    const held: PlannedCommand[] = []
    yield* this.scanMarked((task) => {
      if (task.endedAtMs === 0)
        held.push({ type: 'FinishUncancel', key: task.key, bytes: recordBytes(task) })
    })
    yield* this.execute(held)
  }

  private *findMarked(): Generator<Page, UncancelPlanner> {
    for (;;) {
      const planner = new UncancelPlanner()
      let isSpreading = false
      yield* this.scanMarked((task, related) => {
        isSpreading ||= task.extra?.family?.sweep !== undefined
        planner.addMarked(task, related.findSuperseder(task) !== undefined)
      })
      if (!isSpreading) return planner
      // The cancel was still spreading through a large group, so the scan has missed some members.
      yield async () => {
        await pause(this.context.clock, pollIntervalMs)
        return progress(undefined)
      }
    }
  }

  private scanMarked(visit: Visit): Generator<Page> {
    const groups = new Set(this.details.groupIds.map(familyPrefix))
    return this.scan({ markedBy: this.details.operation }, (task, related) => {
      if (groups.size === 0 || groups.has(familyPrefix(idOf(task.key)))) visit(task, related)
    })
  }

  private *scan(filter: TaskFilter, visit: Visit): Generator<Page> {
    const { context, namespace, shard } = this
    const limit = operationLimits.pageMax
    const cursor = { afterId: '', isAtEnd: false }
    while (!cursor.isAtEnd) {
      const { afterId } = cursor
      const list = {
        kind: 'task',
        namespace,
        filter,
        afterId,
        limit,
        scanMax,
        stale: false,
      } as const
      yield async (options) => {
        const found = await context.router.call(shard, 'list', list, deadlineOf(context, options))
        const related = RelatedTasks.forCall(context, { namespace, shard }, options)
        await related.load(found.tasks)
        for (const task of found.tasks) visit(task, related)
        cursor.afterId = found.nextAfterId ?? ''
        cursor.isAtEnd = found.nextAfterId === undefined
        return progress(undefined)
      }
    }
  }

  private *execute(plan: readonly PlannedCommand[]): Generator<Page> {
    let doneCount = 0
    const page: Page = async (options) => {
      const next = plan.slice(doneCount, doneCount + options.limit)
      const count = countThatFits(next, options.limit, ({ bytes }) => bytes)
      const planned = next.slice(0, count)
      const deadlineMs = deadlineOf(this.context, options)
      const results = options.onlyCounts
        ? await this.preview(planned, deadlineMs)
        : await this.write(planned, deadlineMs)
      doneCount += count
      const tasks = results.filter(({ type }) => type === 'UncancelTask')
      const failures = tasks.flatMap(({ key, obstacle }) =>
        obstacle ? buildFailure(key, obstacle) : [],
      )
      return { succeeded: tasks.length - failures.length, unchanged: 0, failures }
    }
    while (doneCount < plan.length) yield page
  }

  /** Returns the commands that the shard would accept. */
  private async preview(planned: PlannedCommand[], deadlineMs: number): Promise<PlannedCommand[]> {
    const keys = planned.filter(({ obstacle }) => obstacle === undefined).map(({ key }) => key)
    await previewUncancels(this.context, { shard: this.shard, deadlineMs }, keys, this.returning)
    return planned.filter(({ key }) => this.returning.has(key))
  }

  /** Sends the commands, and returns them with the shard's refusals as further obstacles. */
  private async write(planned: PlannedCommand[], deadlineMs: number): Promise<PlannedCommand[]> {
    const { operation } = this.details
    const sent = planned.filter(({ obstacle }) => obstacle === undefined)
    if (sent.length === 0) return planned
    const write = buildWriteRequest(sent.map(({ type, key }) => ({ type, key, operation })))
    const { outcomes } = await this.context.router.call(this.shard, 'write', write, deadlineMs)
    return [
      ...planned.filter(({ obstacle }) => obstacle !== undefined),
      ...sent.map((one, at) => ({ ...one, obstacle: describeRefusal(outcomes[at], one.key) })),
    ]
  }
}

function describeRefusal(outcome: Outcome | undefined, key: string): string | undefined {
  if (outcome?.ok !== false) return undefined
  switch (outcome.code) {
    case 'TASK_NOT_FOUND':
      return 'its record has just been removed; undo again to take it from the archive'
    case 'TASK_ENDED':
      return 'somebody else has cancelled it too'
    case 'TASK_IN_FLIGHT':
      return 'its handler has not stopped yet; undo again later'
    case 'SCHEDULE_NOT_FOUND':
      return 'its schedule has been deleted'
    case 'DEDUPE_KEY_HELD':
      return `task ${idOf(outcome.heldBy ?? key)} holds its dedupe key now`
    case 'RESOURCE_BUSY':
      return 'its schedule is paused, or too many of its runs are waiting; undo again later'
    default:
      if (outcome.fault === 'CANCELLED_ABOVE') return 'its group is still cancelled'
      return toGroupError(outcome, key)?.message ?? `it was refused: ${outcome.code}`
  }
}
