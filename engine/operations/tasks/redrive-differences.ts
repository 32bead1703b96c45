// Guards a bulk redrive (a retry of many failed tasks) against overrides that would replace
// different URLs, hosts or payloads with a single one. The old values would be lost, and the
// mistake might go unnoticed: a refund that is sent to the invoice endpoint may well succeed. The
// same scan finds tasks whose new content a receiver may drop as a repeat.

import type { RaftGroupId } from '#base/brand'
import { Violations } from '#engine/kernel/violations'
import { decodeSpec, type Spec } from '#engine/shard/codec/task-spec'
import type { DeadCursor } from '#engine/shard/query/dead-letters'
import { toPathPattern, targetOf } from '#engine/shard/query/failure-cause'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { hasSameContent, idOf, mayKeyBeUsed, type TaskRecord } from '#machine'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import type { RequestOf } from '#engine/api/request/methods'
import { onEveryShard } from '#engine/api/request/shard-calls'
import type { Warning } from '#engine/api/request/warnings'
import { scanLimitPerShard } from '#engine/api/tasks/reads/newest-order'
import { buildUsedKeyWarning } from '#engine/api/tasks/input/content-warnings'
import { type Overrides, withOverrides } from '#engine/api/tasks/input/task-overrides'

/** The number of dead letters to request per call. A shard returns fewer if payloads are large. */
const pageSize = 500

interface Redrive {
  readonly namespace: string
  readonly filter: TaskFilter
  readonly overrides: Overrides
  readonly onDifference: RequestOf<'RedriveDeadLetters'>['onDifference'] | undefined
}

/** A property of a task that an override would overwrite. */
interface Aspect {
  readonly field: string
  readonly valueOf: (spec: Spec) => string
  readonly describe: (examples: string) => string
  /** If true, a difference is an error by default. Otherwise it is only a warning by default. */
  readonly isRefusedByDefault?: boolean
}

const paths: Aspect = {
  field: 'overrides.target',
  valueOf: (spec) =>
    spec.target.webhook ? toPathPattern(spec.target.webhook.url) : targetOf(spec),
  describe: (examples) =>
    `sends tasks for different endpoints (${examples}) to one; a new host would keep each path`,
  isRefusedByDefault: true,
}

const urls: Aspect = {
  field: 'overrides.target',
  valueOf: ({ target }) => target.webhook?.url ?? '',
  describe: () =>
    'overwrites URLs that differ in host, ids or query; a new host would keep the rest',
}

const hosts: Aspect = {
  field: 'overrides.host',
  valueOf: targetOf,
  describe: (examples) => `is one host for the tasks of different receivers (${examples})`,
  isRefusedByDefault: true,
}

const payloads: Aspect = {
  field: 'overrides.payload',
  valueOf: ({ payload }) => Buffer.from(payload).toString('latin1'),
  describe: () => 'overwrites payloads that differ from task to task',
}

/** Compares the selected tasks. Throws for a forbidden difference, and warns of other ones. */
export async function checkDifferences(
  context: ShardContext,
  redrive: Redrive,
  call: CallContext,
): Promise<Warning[]> {
  const { overrides, onDifference } = redrive
  const aspects = [
    ...(overrides.target?.webhook ? [paths, urls] : []),
    ...(overrides.host === '' ? [] : [hosts]),
    ...(overrides.overridePayload ? [payloads] : []),
  ].filter(() => onDifference !== 'ON_DIFFERENCE_OVERWRITE')
  const changesContent = overrides.overridePayload || overrides.host !== '' || !!overrides.target
  const reusesKeys = changesContent && !overrides.newIdempotencyKey
  if (aspects.length === 0 && !reusesKeys) return []
  let doubtful: TaskRecord | undefined
  // Keep at most two values per aspect, which is enough to prove a difference.
  const seen = new Map(aspects.map((aspect) => [aspect, new Set<string>()]))
  const note = (task: TaskRecord): void => {
    if (reusesKeys && doubtful === undefined && wouldBeInDoubt(task, overrides)) doubtful = task
    const spec = decodeSpec(task.definition.spec)
    for (const [{ valueOf }, values] of seen) if (values.size < 2) values.add(valueOf(spec))
  }
  const areWhole = await onEveryShard(context, call, (shard, deadlineMs) =>
    scanDeadLetters(context, redrive, { shard, deadlineMs }, note),
  )
  const v = new Violations()
  const warnings = new Map<string, Warning>()
  for (const [{ field, describe, isRefusedByDefault }, values] of seen) {
    if (values.size < 2 || warnings.has(field)) continue
    const message = describe([...values].sort().join(', '))
    warnings.set(field, { code: 'OVERWRITES_DIFFERENCES', field, message })
    if (isRefusedByDefault === true || onDifference === 'ON_DIFFERENCE_REFUSE') {
      v.add(field, `${message}. Narrow the filter, or allow overwriting (--overwrite)`)
    }
  }
  v.check()
  if (doubtful) warnings.set('key', buildUsedKeyWarning('overrides.payload', idOf(doubtful.key)))
  if (aspects[0] === undefined || areWhole.every(Boolean)) return [...warnings.values()]
  const message = 'overwrites older tasks that were not compared: only the newest were'
  return [...warnings.values(), { code: 'NOT_ALL_COMPARED', field: aspects[0].field, message }]
}

function wouldBeInDoubt(task: TaskRecord, overrides: Overrides): boolean {
  const { definition } = task
  return mayKeyBeUsed(task) && !hasSameContent(definition, withOverrides(definition, overrides))
}

/** Scans the shard's matching dead letters up to a limit, and returns whether it saw them all. */
async function scanDeadLetters(
  context: ShardContext,
  { namespace, filter }: Redrive,
  { shard, deadlineMs }: { readonly shard: RaftGroupId; readonly deadlineMs: number },
  note: (task: TaskRecord) => void,
): Promise<boolean> {
  const queue = filter.queues?.length === 1 ? (filter.queues[0] ?? '') : ''
  const query = { namespace, queue, filter, limit: pageSize, scanMax: pageSize, stale: false }
  let from: DeadCursor | undefined
  for (let left = scanLimitPerShard(context.shardCount()); left > 0; left -= pageSize) {
    const page = await context.router.call(shard, 'deadLetters', { ...query, from }, deadlineMs)
    for (const task of page.tasks) note(task)
    if (page.next === undefined) return true
    from = page.next
  }
  return false
}
