// Implements BatchCreateSchedules. Each schedule gets the same validation, result and idempotency
// hash as in a separate CreateSchedule call. Schedules on the same shard are written together.

import { nextTurn } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { batchBytesMax } from '#engine/leader/proposer'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import { splitBySize } from '../request/entry-size.ts'
import type { RequestOf } from '../request/methods.ts'
import { deadlineOf, buildWriteRequest } from '../request/shard-calls.ts'
import { checkNamespace, checkRequestId, tooMany } from '../request/validate.ts'
import { dedupeWarnings, type Warning } from '../request/warnings.ts'
import { failedItem } from '../tasks/calls/task-calls.ts'
import { sha256Hex } from '../tasks/input/task-extras.ts'
import {
  estimateCommandBytes,
  type ScheduleContext,
  type ScheduleMethods,
} from './schedule-calls.ts'
import {
  createScheduleQuotaCheck,
  type Creation,
  buildCreationReply,
  planCreation,
  checkAlreadyExisted,
} from './schedule-creation.ts'

/** The number of schedules to validate before yielding to the event loop. */
const checksPerTurn = 50

type Request = RequestOf<'BatchCreateSchedules'>
type Result = Output<'BatchCreateSchedulesResult'>

interface Item {
  readonly position: number
  readonly creation: Creation
}

export const scheduleBatchMethods: ScheduleMethods = {
  async BatchCreateSchedules(context, request, call) {
    const namespace = checkBatch(request)
    const results = Array.from<Result>({ length: request.schedules.length })
    const admit = createScheduleQuotaCheck(context, namespace, call)
    const items: Item[] = []
    for (let from = 0; from < results.length; from += checksPerTurn) {
      if (from > 0) await nextTurn(context.clock)
      const checks = request.schedules.slice(from, from + checksPerTurn).map(async (given, at) => {
        const position = from + at
        try {
          const creation = await planCreation(
            context,
            toSingleRequest(request, namespace, position),
            call,
          )
          await admit(creation)
          return [{ position, creation }]
        } catch (error) {
          results[position] = buildFailedResult(given.scheduleId, error, position)
          return []
        }
      })
      items.push(...(await Promise.all(checks)).flat())
    }
    const batch = { context, request, call, results }
    const byShard = Map.groupBy(items, ({ creation }) => creation.name.shard)
    await Promise.all(
      [...byShard.values()].map(async (ofShard) => {
        for (const some of splitIntoEntries(ofShard)) await write(batch, some)
      }),
    )
    const created = items.filter(({ position }) => results[position]?.error === null)
    const warnings = created.flatMap(warningsOf)
    return {
      results,
      succeededCount: created.length,
      warnings: request.returnSchedules ? warnings : dedupeWarnings(warnings),
    }
  },
}

/** Validates the batch's own fields, and returns its namespace. */
function checkBatch({ namespace, schedules, requestId, requestIds: ids }: Request): string {
  const v = new Violations()
  const { batchCountMax } = apiLimits
  const checked = checkNamespace(v, 'namespace', namespace)
  checkRequestId(v, requestId)
  if (schedules.length === 0) v.add('schedules', 'is required: give 1 to 1,000 schedules')
  if (schedules.length > batchCountMax) v.add('schedules', tooMany(schedules, batchCountMax))
  if (ids.length > 0 && ids.length !== schedules.length) {
    const counts = `has ${ids.length} for ${schedules.length} schedules`
    v.add('request_ids', `${counts}: give one for each, or none`)
  }
  v.check()
  return checked
}

function toSingleRequest(
  batch: Request,
  namespace: string,
  position: number,
): RequestOf<'CreateSchedule'> {
  const { schedules, requestIds, requestId: batchId, allowExisting } = batch
  const given = schedules[position] as Request['schedules'][number]
  if (given.namespace !== '' && given.namespace !== namespace) {
    const remedy = 'send a batch for each namespace'
    throw invalid('schedule.namespace', `is not the batch's, ${namespace}; ${remedy}`)
  }
  const requestId = requestIds[position] || (batchId && sha256Hex(`${batchId}\n${position}`))
  const schedule = { ...given, namespace: given.namespace || batch.namespace }
  return { schedule, requestId, validateOnly: false, allowExisting, hasRunBefore: false }
}

function splitIntoEntries(items: readonly Item[]): Iterable<Item[]> {
  return splitBySize(items, batchBytesMax, ({ creation }) => estimateCommandBytes(creation.command))
}

interface Batch {
  readonly context: ScheduleContext
  readonly request: Request
  readonly call: CallContext
  readonly results: Result[]
}

/** Writes schedules of one shard, and fills in their results. */
async function write({ context, request, call, results }: Batch, items: Item[]): Promise<void> {
  const { returnSchedules, allowExisting } = request
  const commands = items.map(({ creation }) => creation.command)
  const bytes = commands.reduce((sum, command) => sum + estimateCommandBytes(command), 0)
  const keys = returnSchedules || allowExisting ? commands.map(({ key }) => key) : []
  const { shard } = (items[0] as Item).creation.name
  const proposal = { ...buildWriteRequest(commands, bytes), returnSchedules: keys }
  const answer = context.router.call(shard, 'write', proposal, deadlineOf(context, call))
  const replies = items.map(async ({ position, creation }, at) => {
    const { name } = creation
    try {
      const { outcomes, schedules, clockMs } = await answer
      const written = { ...name, outcome: outcomes[at], schedule: schedules[at], clockMs }
      const existing = checkAlreadyExisted(creation, written, allowExisting)
      const schedule = returnSchedules
        ? await buildCreationReply(context, creation, written, call)
        : null
      results[position] = { scheduleId: name.id, error: null, existing, schedule }
    } catch (error) {
      results[position] = buildFailedResult(name.id, error, position)
    }
  })
  await Promise.all(replies)
}

function warningsOf({ creation, position }: Item): Warning[] {
  return creation.warnings.map((one) => ({ ...one, field: toBatchField(one.field, position) }))
}

function buildFailedResult(scheduleId: string, cause: unknown, position: number): Result {
  // Any other exception is a bug. Rethrow it so that the server logs it.
  if (!(cause instanceof SchedulerError)) throw cause
  const v = new Violations()
  for (const violation of cause.violations) {
    v.addViolation({ ...violation, field: toBatchField(violation.field, position) })
  }
  const { error } = failedItem(scheduleId, v.any ? v.toError() : cause)
  return { scheduleId, error, existing: false, schedule: null }
}

/** Converts a field path such as `schedule.spec` to its batch form, `schedules[3].spec`. */
function toBatchField(field: string, position: number): string {
  return field.replace(/^(?:schedule|request_id)\b/, `$&s[${position}]`)
}
