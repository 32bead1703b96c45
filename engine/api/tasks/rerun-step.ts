// Implements BulkRerunTasks, which runs finished tasks again by creating a copy of each.
//   RERUN-1. An operation copies a task at most once, however often a page is repeated. The copy's
//       id is derived from the operation and the original, and its shard remembers the creation
//       even after the copy has run and been removed.
//   RERUN-2. An operation selects only tasks that ended before it began, and never its own copies.

import { pause } from '#base/clock'
import type { BegunPage } from '#engine/catalog/operation-record'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import { readPayloadLength } from '#engine/shard/codec/spec-parts'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { createTaskMatcher, type TaskFilter } from '#engine/shard/query/task-filter'
import { type Command, joinKey, namespaceOf, type TaskRecord } from '#machine'
import { buildFailure, type BulkPage, stepThroughShards } from '../operations/bulk-step.ts'
import { operationLimits, type OperationStep } from '../operations/operation-runner.ts'
import { startOperation } from '../operations/operation-service.ts'
import type { ServiceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { assertFeatureEnabled, buildWriteRequest } from '../request/shard-calls.ts'
import { checkPolicyChange, encodePolicyChange, readPolicyChange } from './policy-change.ts'
import { buildCopy, deriveCopyKey, operationLabel, originalLabel } from './rerun-copy.ts'
import { estimateCommandBytes } from './task-calls.ts'
import { TaskQuotas } from './task-quotas.ts'
import { listTasks, readTasks, resolveBulkSelection } from './task-steps.ts'
import { usageReader } from './usage-reader.ts'

interface Copy {
  readonly original: TaskRecord
  readonly command: Extract<Command, { type: 'CreateTask' }>
}

const what = 'runs finished tasks again'
/** Somebody decided that cancelled and expired tasks should not run, so they must be asked for. */
const defaultStates = ['COMPLETED', 'FAILED'] as const
const copiedStates = /_(?:COMPLETED|FAILED|CANCELLED|EXPIRED)$/
/** An operation checks a full quota again after this long. */
const quotaWaitMs = 1_000

export const rerunMethods: Methods<'OperationService'> = {
  async BulkRerunTasks(context, request, call) {
    assertFeatureEnabled(context, 'reruns', 'BulkRerunTasks')
    const v = new Violations()
    checkPolicyChange(v, '', request)
    if (request.filter?.states.some((state) => !copiedStates.test(state))) {
      v.add('filter.states', 'may name only COMPLETED, FAILED, CANCELLED and EXPIRED')
    }
    const { filter: given, ...selected } = await resolveBulkSelection(context, v, request, call)
    const nowMs = context.clock.latestMs?.() ?? context.clock.wallMs()
    const untilMs = Math.min(given.endTime?.untilMs ?? Infinity, nowMs + 1)
    const endTime = { ...given.endTime, untilMs }
    const filter: TaskFilter = { states: defaultStates, ...given, endTime, keepsKeyOrder: true }
    const details = { filter, ...encodePolicyChange(request) }
    const kind = 'OPERATION_KIND_RERUN_TASKS'
    return await startOperation(
      context,
      { ...selected, kind, what, details },
      request.options,
      call,
    )
  },
}

export function rerunStep(context: ServiceContext): OperationStep {
  const quotas = new TaskQuotas(context, usageReader(context))
  return stepThroughShards(context, (page) =>
    page.begun ? finishInterruptedPage(context, page, page.begun) : copyPage(context, quotas, page),
  )
}

async function copyPage(
  context: ServiceContext,
  quotas: TaskQuotas,
  page: BulkPage,
): Promise<string | null> {
  const { tally } = page
  const { records, nextAfterId = null } = await listTasks(context, page)
  const originals = await dropDerivedTasks(context, page, records)
  const copies = planCopies(context, page, originals)
  if (page.onlyCounts) {
    tally.succeeded = copies.length
    // The runner keeps no failures while it counts, so a dry run names one in its description.
    const [{ resourceId, error } = {}] = tally.failures
    if (error && page.request.dryRun) {
      tally.detail = `${what}, except for some such as ${resourceId}: ${error.message}`
    }
    return nextAfterId
  }
  const refusal = await findQuotaRefusal(quotas, page, copies)
  tally.detail = refusal === undefined ? what : `${what}; it is waiting, because ${refusal}`
  if (refusal !== undefined) {
    // The page will be listed and counted again. A whole page may never fit into a small quota.
    tally.failures = []
    tally.scanned &&= 0
    const limit = Math.floor(records.length / 2)
    if (limit > 0) return await copyPage(context, quotas, { ...page, limit })
    await pause(context.clock, quotaWaitMs)
    return page.afterId
  }
  tally.unchanged = records.length - originals.length
  if (copies.length === 0) return nextAfterId
  // Save numbers instead of versions. They tell an original from a later task with the same id.
  const numbers = originals.map(({ key, number }) => [key, number] as const)
  await page.begin?.({ records: numbers, unchanged: tally.unchanged, nextAfterId })
  await writeCopies(context, page, copies)
  return nextAfterId
}

/** Repeats a page whose write has an unknown outcome. The quotas have admitted it already. */
async function finishInterruptedPage(
  context: ServiceContext,
  page: BulkPage,
  begun: BegunPage,
): Promise<string | null> {
  const { tally, operationId = '' } = page
  const keys = begun.records.map(([key]) => key)
  const copyKeys = keys.map((key) => deriveCopyKey(key, operationId, context.shardCount()))
  const existing = await readTasks(context, page, copyKeys)
  const originals = await readTasks(context, page, keys)
  const left: TaskRecord[] = []
  for (const [at, [key, number]] of begun.records.entries()) {
    const original = originals[at]
    if (existing[at] !== undefined) tally.succeeded += 1
    else if (original?.number === number) left.push(original)
    else tally.failures.push(buildFailure(key, 'it was removed, and may not have been copied'))
  }
  tally.unchanged = begun.unchanged
  await writeCopies(context, page, planCopies(context, page, left))
  return begun.nextAfterId
}

/**
 * Leaves out the tasks whose work the copy of another task repeats: callbacks, and the earlier
 * copies and started children of a task that is selected too. Otherwise an operator who tries a
 * rerun for the second time would send everything twice.
 */
async function dropDerivedTasks(
  context: ServiceContext,
  page: BulkPage,
  tasks: readonly TaskRecord[],
): Promise<TaskRecord[]> {
  const matches = createTaskMatcher(page.request.details['filter'] as TaskFilter)
  const nowMs = context.clock.wallMs()
  const sourceKeys = [...new Set(tasks.flatMap((task) => findSourceKey(task) ?? []))]
  const sources = sourceKeys.length === 0 ? [] : await readTasks(context, page, sourceKeys)
  const selected = sources.filter((one) => one && matches(one, { state: one.state, nowMs }))
  const selectedKeys = new Set(selected.map((one) => one?.key))
  return tasks.filter((task) => {
    // The filter's end time does not suffice for RERUN-2, because the nodes' clocks may differ.
    const isOwnCopy = decodeSpec(task.definition.spec).labels[operationLabel] === page.operationId
    return !isOwnCopy && task.extra?.cause === undefined && !selectedKeys.has(findSourceKey(task))
  })
}

/** Finds the task whose handler started this one, or of which it is a copy. */
function findSourceKey({ key, definition, extra }: TaskRecord): string | undefined {
  const link = extra?.family?.link
  if (link?.stage === 'started') return link.parentKey
  const id = decodeSpec(definition.spec).labels[originalLabel]
  return id === undefined ? undefined : joinKey(namespaceOf(key), id)
}

/** Builds the commands, and counts the tasks that cannot be copied as failed. */
function planCopies(
  context: ServiceContext,
  page: BulkPage,
  originals: readonly TaskRecord[],
): Copy[] {
  const { request, tally, operationId = '' } = page
  const rerun = { operationId, policy: readPolicyChange(request), nowMs: context.clock.wallMs() }
  // A replacing creation is remembered apart from its task, which RERUN-1 needs. It finds nothing
  // to replace, because nobody else uses the id.
  const memory = {
    replaces: true,
    requestHash: hash53(operationId),
    memoryMs: operationLimits.keptMs,
  } as const
  return originals.flatMap((original): Copy[] => {
    const definition = findQueueProblem(context, original) ?? buildCopy(original, rerun)
    if (typeof definition === 'string') {
      tally.failures.push(buildFailure(original.key, definition))
      return []
    }
    const key = deriveCopyKey(original.key, operationId, context.shardCount())
    return [{ original, command: { type: 'CreateTask', key, definition, ...memory } }]
  })
}

function findQueueProblem({ view }: ServiceContext, task: TaskRecord): string | undefined {
  const id = task.definition.queue
  const queue = view.queue(namespaceOf(task.key), id)?.message
  if (queue === undefined) return `its queue ${id} no longer exists`
  const isClosed = queue.drain !== null || queue.state === 'QUEUE_STATE_DRAINING'
  return isClosed ? `its queue ${id} is draining and takes no new tasks` : undefined
}

async function findQuotaRefusal(
  quotas: TaskQuotas,
  { request: { namespace }, timeoutMs }: BulkPage,
  copies: readonly Copy[],
): Promise<string | undefined> {
  const tasks = copies.map(({ command: { definition } }) => ({
    namespace,
    queue: definition.queue,
    payloadBytes: readPayloadLength(definition.spec),
  }))
  try {
    await quotas.admit(tasks, { timeoutMs })
    return undefined
  } catch (error) {
    if (error instanceof SchedulerError && error.code === 'OVERLOADED') return error.message
    throw error
  }
}

async function writeCopies(
  { router }: ServiceContext,
  { shard, deadlineMs, tally }: BulkPage,
  copies: readonly Copy[],
): Promise<void> {
  if (copies.length === 0) return
  const commands = copies.map(({ command }) => command)
  const bytes = commands.reduce((sum, command) => sum + estimateCommandBytes(command), 0)
  const write = buildWriteRequest(commands, bytes)
  const { outcomes } = await router.call(shard, 'write', write, deadlineMs)
  for (const [at, { original }] of copies.entries()) {
    const outcome = outcomes[at]
    // A repeated creation is a success too, because the page is counted only once.
    if (outcome?.ok) tally.succeeded += 1
    else tally.failures.push(buildFailure(original.key, `it was refused: ${outcome?.code}`))
  }
}
