// Implements RerunTask and BulkRerunTasks, which run finished tasks again. A task that is named by
// its id runs even if a filter would leave it out, but needs `force` if that does harm (HAZARD-1).

import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { durationMs } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { specToWire } from '#engine/shard/codec/task-spec'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import {
  buildInitialTask,
  hasEnded,
  isKnownDone,
  namespaceOf,
  type TaskRecord,
  withRetention,
} from '#machine'
import { startOperation } from '#engine/api/operations/operation-service'
import type { CallContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import { buildCommandGuards, readShard } from '#engine/api/request/shard-calls'
import { checkPolicyChange, encodePolicyChange } from '#engine/api/tasks/input/policy-change'
import { describeSuperseder, RelatedTasks } from '#engine/api/tasks/reads/related-tasks'
import { warnOfDroppedSignals } from '#engine/api/tasks/calls/signal-warnings'
import { assertRepairIsSafe } from '#engine/api/tasks/reads/repair-hazards'
import { encodeForce, listStepWarnings } from '#engine/api/tasks/reads/step-repairs'
import {
  admitCopies,
  buildRerunCommand,
  findQueueProblem,
  type Rerun,
  type RerunCommand,
  wasRedrivenBy,
} from './rerun-command.ts'
import { deriveCopyKey } from '#engine/api/tasks/input/rerun-copy'
import { rerunDescription } from './rerun-step.ts'
import {
  foundToWire,
  locateTask,
  notFound,
  type ReadTask,
  requireAccepted,
  type TaskContext,
  writeTask,
} from '#engine/api/tasks/calls/task-calls'
import { inherit } from '#engine/api/tasks/input/task-defaults'
import { resolveBulkSelection } from './task-steps.ts'
import { listUnlinkedReruns } from '#engine/api/tasks/reads/unlinked-copies'

/** Somebody decided that cancelled and expired tasks should not run, so they must be asked for. */
const defaultStates = ['COMPLETED', 'FAILED'] as const
const allowedStates = /_(?:COMPLETED|FAILED|CANCELLED|EXPIRED)$/

export const bulkRerunMethods: Methods<'OperationService'> = {
  async BulkRerunTasks(context, request, call) {
    const v = new Violations()
    checkPolicyChange(v, '', request)
    if (request.filter?.states.some((state) => !allowedStates.test(state))) {
      v.add('filter.states', 'may name only COMPLETED, FAILED, CANCELLED and EXPIRED')
    }
    const { filter: given, ...selected } = await resolveBulkSelection(context, v, request, call)
    const nowMs = context.clock.latestMs?.() ?? context.clock.wallMs()
    const untilMs = Math.min(given.endTime?.untilMs ?? Infinity, nowMs + 1)
    const endTime = { ...given.endTime, untilMs }
    const filter: TaskFilter = { states: defaultStates, ...given, endTime, keepsKeyOrder: true }
    const details = {
      filter,
      ...encodePolicyChange(request),
      ...encodeForce(request),
      linksCopies: true,
      unlinkedReruns: listUnlinkedReruns(context.store.table, selected.namespace),
    }
    const kind = 'OPERATION_KIND_RERUN_TASKS'
    const started = { ...selected, kind, what: rerunDescription, details } as const
    return await startOperation(context, started, request.options, call)
  },
}

export const rerunMethods: Methods<'TaskService', TaskContext> = {
  async RerunTask(context, request, call) {
    const v = new Violations()
    const { requestHash } = buildCommandGuards(context, v, 'rerun', request)
    const name = locateTask(context, v, request)
    checkPolicyChange(v, '', request)
    v.check()
    const { key, shard } = name
    const read = { tasks: [key, deriveCopyKey(key, requestHash)] }
    const {
      tasks: [task, copy],
      clockMs,
    } = await readShard(context, shard, read, call)
    const reply = (record: TaskRecord, warnings: Output<'Warning'>[] = []) => ({
      task: foundToWire({ task: record, shard, clockMs }, false),
      warnings,
    })
    if (copy !== undefined) return reply(copy)
    if (task === undefined) throw notFound(key)
    const related = await RelatedTasks.forCall(context, name, call).load([task])
    const rerun = {
      context,
      related,
      policy: request,
      requestHash,
      operationId: undefined,
      linksCopies: true,
      copiesFailedRuns: request.asNewTask,
    }
    // A redriven task may have completed since, and a repeated request must not copy it then.
    if (wasRedrivenBy(rerun, task)) return reply(task)
    const built = await buildCommandOrThrow(rerun, { task, shard }, call)
    const command = request.asNewTask ? withDefaultRetention(context, built) : built
    const repair = { atMs: context.clock.wallMs(), hasNewKey: command.type === 'CreateTask' }
    // This very request may have made a copy that has done the work, and has been deleted since.
    const isRepeated = task.extra?.lineage?.keys.includes(deriveCopyKey(key, requestHash)) === true
    if (!request.force && !isRepeated) assertRepairIsSafe(related, task, repair)
    const warnings = listRepeatWarnings(related, task, command)
    if (request.validateOnly) return reply(previewResult(task, command), warnings)
    if (command.type === 'RetryTask') context.quotas.admitChanges(name.namespace)
    await admitCopies(context.quotas, [command], call)
    const written = await writeTask(context, { ...name, key: command.key }, command, call)
    requireAccepted(written.outcome, key)
    return reply(written.task ?? previewResult(task, command), warnings)
  },
}

async function buildCommandOrThrow(
  rerun: Rerun,
  { task, shard }: Pick<ReadTask, 'task' | 'shard'>,
  call: CallContext,
): Promise<RerunCommand> {
  const refuse = (code: ErrorCode, why: string): SchedulerError =>
    new SchedulerError(code, `task ${task.key} cannot run again: ${why}`, {
      metadata: { task: task.key },
    })
  if (!hasEnded(task)) throw refuse('TASK_NOT_ENDED', `it is still ${task.state}; wait for its end`)
  const closed = findQueueProblem(rerun.context, task)
  if (closed !== undefined) throw refuse(closed.code, closed.why)
  let { definition } = task
  if (task.state === 'SKIPPED') {
    // The record of a skipped occurrence has no payload, so the copy takes its schedule's.
    const read = { schedules: [task.origin?.scheduleKey ?? ''] }
    const [schedule] = (await readShard(rerun.context, shard, read, call)).schedules
    if (!schedule) throw refuse('TASK_NOT_REPEATABLE', 'it was skipped, and its schedule is gone')
    definition = schedule.template
  }
  const command = buildRerunCommand(rerun, { ...task, definition })
  if (typeof command === 'string') throw refuse('TASK_NOT_REPEATABLE', command)
  return command
}

function withDefaultRetention(context: TaskContext, command: RerunCommand): RerunCommand {
  if (command.type === 'RetryTask') return command
  const { key, definition } = command
  const fresh = { queue: definition.queue, target: specToWire(definition.spec).target }
  const { retention } = inherit(context, namespaceOf(key), fresh)
  return { ...command, definition: withRetention(definition, durationMs(retention)) }
}

function previewResult(task: TaskRecord, command: RerunCommand): TaskRecord {
  if (command.type === 'RetryTask') return task
  const { key, definition } = command
  const stamp = { number: 0, atMs: definition.fireAtMs }
  return buildInitialTask({ key, definition, requests: [], origin: task.origin }, stamp)
}

/** Warns of repeated work that the task's own state does not show. */
function listRepeatWarnings(
  related: RelatedTasks,
  task: TaskRecord,
  command: RerunCommand,
): Output<'Warning'>[] {
  const superseder = related.findSuperseder(task)
  const hasChildren = command.type === 'CreateTask' && task.extra?.family?.started !== undefined
  const facts = [
    superseder && superseder.outcome !== 'UNSUCCESSFUL' && describeSuperseder(superseder),
    isKnownDone(task) && 'one of its attempts did succeed, although too late to count',
    hasChildren && 'its copy starts all its children again',
    command.type === 'CreateTask' && task.extra?.steps && 'its copy takes all its steps again',
  ]
  const repeats = facts.flatMap((fact) =>
    fact ? { code: 'REPEATS_WORK', message: `repeats work: ${fact}` } : [],
  )
  const ofSteps =
    command.type === 'RetryTask'
      ? listStepWarnings(related, task)
      : warnOfDroppedSignals('task_id', task)
  return [...repeats, ...ofSteps].map((warning) => ({ ...warning, field: 'task_id' }))
}
