// Bulk operations: their options, and the count that is printed before one starts.
// There is no confirmation prompt, because scripts have no terminal: `--dry-run` only counts, and
// `--max` caps the change. A filter or `--all` is required, so a forgotten option never selects
// everything.

import { randomUUID } from 'node:crypto'
import { Option } from 'commander'
import type { TaskFilter } from '#proto'
import type { TaskState } from '#sdk'
import type { Options } from '../session/command.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { flags } from './request-options.ts'
import { Session } from '../session/session.ts'
import { parseCountLimit, parseOperationRate } from './limits.ts'
import { cancellableStates, liveStates } from './task-filter.ts'

export const bulkLimitOptions = {
  '--dry-run': 'count the matches without changing anything',
  '--max <count>': 'refuse if more than this many match',
  '--rate <per second>': 'maximum changes per second',
  ...flags.wait,
  ...flags.requestId,
}

export const bulkOptions = { ...bulkLimitOptions, ...flags.reason }

export function parseBulkOptions(options: Options<typeof bulkOptions>) {
  return {
    dryRun: options.dryRun === true,
    maxAffected: parseCountLimit(options.max, '--max'),
    maxPerSecond: parseOperationRate(options.rate),
    reason: options.reason ?? '',
    requestId: options.requestId ?? randomUUID(),
  }
}

/**
 * Whether `options` has one of `filters`. Throws unless either ids or a filter were given, and if an
 * option would have no effect with that kind of selection.
 */
export function isByFilter(
  ids: readonly string[],
  options: object,
  { noun, filters, hint = '' }: { noun: string; filters: object; hint?: string },
): boolean {
  const given = [...Object.keys(filters), '--all']
    .map((text) => new Option(text))
    .filter((option) => option.attributeName() in options)
    .map(({ long }) => long)
  if (ids.length === 0 && given.length === 0) {
    const settled = 'settled' in options ? '; --settled only narrows a selection, so add --all' : ''
    throw new UsageError(
      `no ${noun}s selected`,
      'neither ids nor a filter were given',
      `give ids or a filter such as --queue mail; --all means every ${noun}${settled}`,
    )
  }
  if (ids.length === 0 || given.length === 0) {
    refuseUnusedOptions(options, ids.length === 0 ? 'filter' : 'ids')
    // Refuse a wrong limit before the command announces what it will change.
    parseBulkOptions(options)
    return ids.length === 0
  }
  throw new UsageError(
    `give ids or ${given.join(', ')}, not both`,
    `ids select individual ${noun}s, and a filter selects all that match`,
    `drop one of them${hint}`,
  )
}

/** The options that a bulk operation cannot honour, and those that only it can. */
const unusedWith = { filter: ['etag', 'at', 'in'], ids: ['max', 'rate'] } as const

function refuseUnusedOptions(options: object, selection: keyof typeof unusedWith): void {
  const name = unusedWith[selection].find((one) => one in options)
  if (name === undefined) return
  const [needed, why] =
    selection === 'ids'
      ? ['a filter', 'ids are changed one by one, at once']
      : ['ids', 'a bulk operation would change every match without it']
  throw new UsageError(`--${name} needs ${needed}`, why, `drop --${name}, or select by ${needed}`)
}

/** Counts the tasks that match `filter` and are in one of the states that the operation changes. */
export async function announceTasks(
  session: Session,
  filter: TaskFilter,
  { verb, noun = 'task', states }: { verb: string; noun?: string; states: readonly TaskState[] },
): Promise<void> {
  await announce(session, { verb, noun }, () => countTasks(session, filter, states))
}

export interface Count {
  count: number
  lowerBound: boolean
}

export async function countTasks(
  session: Session,
  filter: TaskFilter,
  states: readonly TaskState[],
): Promise<Count> {
  const { namespace } = session
  const { byState, lowerBound } = await session.call('CountTasks', { namespace, filter })
  const changed = byState.filter(({ state }) => states.some((one) => state.endsWith(`_${one}`)))
  return { count: changed.reduce((sum, each) => sum + Number(each.count), 0), lowerBound }
}

/**
 * Counts what a bulk cancel would change. If the filter names a schedule, that includes its
 * buffered runs. They are not tasks yet, so only a dry run of the operation finds them.
 */
export async function countCancellable(session: Session, filter: TaskFilter): Promise<Count> {
  const namesFailed =
    filter.states?.includes('TASK_STATE_FAILED') || (filter.deadLetterReasons?.length ?? 0) > 0
  const states = namesFailed ? cancellableStates : liveStates
  if (!filter.scheduleId) return await countTasks(session, filter, states)
  const request = {
    namespace: session.namespace,
    filter,
    options: parseBulkOptions({ dryRun: true }),
  }
  const { operation } = await session.call('BulkCancelTasks', request)
  const lowerBound = operation?.state !== 'OPERATION_STATE_SUCCEEDED'
  return { count: Number(operation?.totalCount ?? 0), lowerBound }
}

/** Prints, for example, "this cancels 12 tasks". */
export async function announce(
  { out, given, checkNamespace }: Session,
  { verb, dryVerb, noun }: { verb: string; dryVerb?: string; noun: string },
  countMatches: () => Promise<{ count: number | string; lowerBound?: boolean }>,
): Promise<void> {
  // Most dry runs report the count themselves; the others have a `dryVerb`.
  const action = given.dryRun ? dryVerb : verb
  if (action === undefined) return
  // The operation does not depend on the count: it either runs or reports its own error.
  const found = await countMatches().catch((error: unknown) =>
    out.verbose(`not counted: ${errorMessage(error)}`),
  )
  if (found === undefined) return
  const count = Number(found.count)
  if (count === 0) await checkNamespace()
  const amount = found.lowerBound ? `at least ${count}` : count
  out.note(`this ${action} ${amount} ${noun}${count === 1 ? '' : 's'}`)
}
