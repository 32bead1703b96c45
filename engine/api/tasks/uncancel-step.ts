// The step function of the operation that undoes a bulk cancel or a purge of a queue. For each
// shard, it first scans for the marked tasks, and then works through a plan (uncancel-plan.ts).
// Only the shard's number is saved as the cursor.

import type { RaftGroupId } from '#base/brand'
import { pause } from '#base/clock'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { countThatFits } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { idOf, type Outcome } from '#machine'
import { buildFailure } from '../operations/bulk-step.ts'
import {
  operationLimits,
  type OperationStep,
  type PageOptions,
  type PageResult,
} from '../operations/operation-runner.ts'
import type { ServiceContext } from '../request/context.ts'
import { toGroupError } from '../request/group-refusals.ts'
import { buildWriteRequest, deadlineOf } from '../request/shard-calls.ts'
import { pollIntervalMs, progress } from '../service/admin-operation.ts'
import { familyPrefix } from './child-id.ts'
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

class ShardUncancel {
  readonly shard: RaftGroupId
  private readonly context: ServiceContext
  private readonly namespace: string
  private readonly details: UncancelDetails
  private planner = new UncancelPlanner()
  /** This is set during the second scan, which looks for later users of the dedupe keys. */
  private successorFilter: TaskFilter | undefined
  private afterId = ''
  private plan: readonly PlannedCommand[] | undefined
  private doneCount = 0

  constructor(context: ServiceContext, request: OperationRequest, shard: RaftGroupId) {
    this.context = context
    this.namespace = request.namespace
    this.details = request.details as UncancelDetails
    this.shard = shard
  }

  get isDone(): boolean {
    return this.doneCount === this.plan?.length
  }

  async runPage(options: PageOptions): Promise<Omit<PageResult, 'cursor'>> {
    const deadlineMs = deadlineOf(this.context, options)
    if (this.plan === undefined) {
      await this.scanPage(deadlineMs)
      return progress(undefined)
    }
    const next = this.plan.slice(this.doneCount, this.doneCount + options.limit)
    const count = countThatFits(next, options.limit, ({ bytes }) => bytes)
    const planned = next.slice(0, count)
    const results = options.onlyCounts ? planned : await this.write(planned, deadlineMs)
    this.doneCount += count
    const tasks = results.filter(({ type }) => type === 'UncancelTask')
    const failures = tasks.flatMap(({ key, obstacle }) =>
      obstacle ? buildFailure(key, obstacle) : [],
    )
    return { succeeded: tasks.length - failures.length, unchanged: 0, failures }
  }

  private async scanPage(deadlineMs: number): Promise<void> {
    const { context, namespace, planner, successorFilter, afterId } = this
    const { operation, reruns, groupIds } = this.details
    const filter = successorFilter ?? { markedBy: operation }
    const limit = operationLimits.pageMax
    const list = { kind: 'task', namespace, filter, afterId, limit, scanMax, stale: false } as const
    const { tasks, nextAfterId } = await context.router.call(this.shard, 'list', list, deadlineMs)
    if (!successorFilter && tasks.some(({ extra }) => extra?.family?.sweep !== undefined)) {
      // The cancel is still spreading through a large group, so this scan would miss some members.
      this.planner = new UncancelPlanner()
      this.afterId = ''
      return await pause(context.clock, pollIntervalMs)
    }
    const groups = new Set(groupIds.map(familyPrefix))
    for (const task of tasks) {
      if (successorFilter !== undefined) planner.addSuccessor(task)
      else if (groups.size === 0 || groups.has(familyPrefix(idOf(task.key))))
        planner.addMarked(task)
    }
    this.afterId = nextAfterId ?? ''
    if (nextAfterId !== undefined) return
    this.successorFilter = successorFilter || reruns ? undefined : planner.buildSuccessorFilter()
    if (this.successorFilter !== undefined) return
    this.plan = planner.plan(reruns, (id) => {
      const queue = context.view.queue(namespace, id)
      return queue !== undefined && queue.message.state !== 'QUEUE_STATE_DRAINING'
    })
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
