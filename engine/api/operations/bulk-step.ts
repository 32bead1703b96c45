// The common part of bulk operations on tasks and schedules: the walk over the shards, one page per
// step, and the tally of the commands' outcomes.

import type { GroupId } from '#base/brand'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import type { WriteAnswer } from '#engine/scheduler/local-shard'
import type { Command } from '#machine'
import { apiLimits } from '#proto'
import type { ShardContext } from '../request/context.ts'
import { deadlineOf, writeOf } from '../request/shard-calls.ts'
import type { OperationStep, PageOptions, PageResult } from './operation-runner.ts'

/** One page of one shard. */
export interface BulkPage extends PageOptions {
  readonly request: OperationRequest
  readonly shard: GroupId
  readonly afterId: string
  readonly deadlineMs: number
  readonly tally: { succeeded: number; unchanged: number; failures: PageResult['failures'] }
}

/**
 * The command that changes a record; undefined if it needs no change. A page may run twice
 * (OPERATION-2), so the command must be refused or change nothing the second time.
 */
export type CommandFor<R> = (
  record: R,
  request: OperationRequest,
  nowMs: number,
) => KeyedCommand | undefined

type KeyedCommand = Extract<Command, { readonly key: string }>

export const unconditional = { expectedVersion: 0, requestHash: 0 } as const
/** How long a shard recognises a repeated deletion (OPERATION-2). */
export const deletionMemory = { memoryMs: 60_000, creationMemoryMs: apiLimits.creationMemoryMs }

const bulkCommandBytes = 256
/** Tries of a write whose reply was lost, and the time that each retry gets. */
const writesPerPageMax = 5
const repetitionMs = 5_000

/** Refusals that mean that the record is gone, or in a state that needs no change. */
const harmless: readonly ErrorCode[] = [
  'TASK_ENDED',
  'TASK_NOT_FOUND',
  'TASK_NOT_ENDED',
  'TASK_NOT_FAILED',
  'SCHEDULE_NOT_FOUND',
]

/** `visit` returns the id to continue after, or undefined at the end of the shard. */
export function bulkStep(
  context: ShardContext,
  visit: (page: BulkPage) => Promise<string | undefined>,
): OperationStep {
  return async (request, cursor, options) => {
    // The stored cursor is `shard afterId`, or '' at the start.
    const space = cursor.indexOf(' ')
    const shard = (cursor === '' ? 1 : Number(cursor.slice(0, space))) as GroupId
    const tally = { succeeded: 0, unchanged: 0, failures: [] }
    if (shard > context.shardCount()) return { ...tally, cursor: undefined }
    const deadlineMs = deadlineOf(context, options)
    const afterId = cursor.slice(space + 1)
    const nextAfterId = await visit({ ...options, request, shard, afterId, deadlineMs, tally })
    if (nextAfterId !== undefined) return { ...tally, cursor: `${shard} ${nextAfterId}` }
    return { ...tally, cursor: shard < context.shardCount() ? `${shard + 1} ` : undefined }
  }
}

/** Changes the records and tallies the outcomes, except version conflicts: returns their keys. */
export async function changeRecords<R>(
  context: ShardContext,
  page: BulkPage,
  records: readonly R[],
  commandFor: CommandFor<R>,
): Promise<string[]> {
  const { tally, request } = page
  const nowMs = context.clock.wallMs()
  const commands = records.flatMap((record) => commandFor(record, request, nowMs) ?? [])
  tally.unchanged += records.length - commands.length
  if (page.onlyCounts || commands.length === 0) {
    tally.succeeded += commands.length
    return []
  }
  const { outcomes } = await writeUntilKnown(context, page, commands)
  const conflicts: string[] = []
  for (const [i, { key }] of commands.entries()) {
    const outcome = outcomes[i]
    if (outcome === undefined) throw new SchedulerError('INTERNAL', 'a command has no outcome')
    if (outcome.ok && !outcome.repeated) tally.succeeded += 1
    else if (outcome.ok || harmless.includes(outcome.code)) tally.unchanged += 1
    else if (outcome.code === 'VERSION_MISMATCH') conflicts.push(key)
    else tally.failures.push(failureOf(key, `it was refused: ${outcome.code}`))
  }
  return conflicts
}

/**
 * Resends a write of unknown outcome unchanged, so that the shard recognises the repetition.
 * Listing the page again would miss the deleted records, and the operation would not count them.
 */
async function writeUntilKnown(
  { router, clock }: ShardContext,
  { shard, deadlineMs }: BulkPage,
  commands: readonly Command[],
): Promise<WriteAnswer> {
  const write = writeOf(commands, commands.length * bulkCommandBytes)
  for (let triesLeft = writesPerPageMax; ; triesLeft -= 1) {
    try {
      return await router.call(shard, 'write', write, deadlineMs)
    } catch (error) {
      const isUnknown = error instanceof SchedulerError && error.code === 'OUTCOME_UNKNOWN'
      if (!isUnknown || triesLeft <= 1) throw error
      // The page's own time has usually run out by now.
      deadlineMs = Math.max(deadlineMs, clock.monotonicMs() + repetitionMs)
    }
  }
}

export function failureOf(resourceId: string, message: string): PageResult['failures'][number] {
  return { resourceId, error: { code: 9, message, details: [] } }
}

export function reasonOf({ details }: OperationRequest): string {
  return typeof details['reason'] === 'string' ? details['reason'] : ''
}
