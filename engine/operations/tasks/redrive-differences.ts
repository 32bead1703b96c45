// Guards a bulk redrive (a retry of many failed tasks) against overrides that would replace
// different targets, hosts or payloads with a single one. One customer's server would get another's
// invoice with that customer's token, and the old values would be lost. The same scan finds tasks
// whose new content a receiver may drop as a repeat.
//   HAZARD-2. Unless it may overwrite, a bulk redrive replaces only values that are the same in all
//       its tasks. It is refused if they differ, and leaves out a differing task that fails later.

import type { RaftGroupId } from '#base/brand'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import { decodeSpec, type Spec } from '#engine/shard/codec/task-spec'
import type { DeadCursor } from '#engine/shard/query/dead-letters'
import { toPathPattern, targetOf } from '#engine/shard/query/failure-cause'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { hasSameContent, idOf, isKnownDone, mayKeyBeUsed, type TaskRecord } from '#machine'
import type { CallContext, ShardContext } from '#engine/api/request/context'
import type { RequestOf } from '#engine/api/request/methods'
import { onEveryShard } from '#engine/api/request/shard-calls'
import type { Warning } from '#engine/api/request/warnings'
import { scanLimitPerShard } from '#engine/api/tasks/reads/newest-order'
import { buildUsedKeyWarning } from '#engine/api/tasks/input/content-warnings'
import { type Overrides, withOverrides } from '#engine/api/tasks/input/task-overrides'

/** The number of dead letters to request per call. A shard returns fewer if payloads are large. */
const pageSize = 500
/** A comparison goes on for this long, or for half of the call's time if that is less. */
const compareMsMax = 20_000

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
}

const paths: Aspect = {
  field: 'overrides.target',
  valueOf: (spec) =>
    spec.target.webhook ? toPathPattern(spec.target.webhook.url) : targetOf(spec),
  describe: (examples) =>
    `sends tasks for different endpoints (${examples}) to one; a new host would keep each path`,
}

const urls: Aspect = {
  field: 'overrides.target',
  valueOf: ({ target }) => target.webhook?.url ?? '',
  describe: () =>
    'overwrites URLs that differ in host, ids or query; a new host would keep the rest',
}

const destinations: Aspect = {
  field: 'overrides.target',
  valueOf: nameDestination,
  describe: () => 'is one target for tasks that have different ones',
}

/** Leaves out the settings that a new destination keeps, such as the key of a Kafka message. */
function nameDestination(spec: Spec): string {
  const { webhook, queue } = spec.target
  const { rabbitmq, nats, redisStream, kafka, sqs } = queue ?? {}
  const places = [nats?.subject, redisStream?.key, kafka?.topic, sqs?.queueUrl, webhook?.url]
  return JSON.stringify([targetOf(spec), rabbitmq?.exchange, rabbitmq?.routingKey, ...places])
}

const hosts: Aspect = {
  field: 'overrides.host',
  valueOf: targetOf,
  describe: (examples) => `is one host for the tasks of different receivers (${examples})`,
}

const payloads: Aspect = {
  field: 'overrides.payload',
  valueOf: ({ payload }) => Buffer.from(payload).toString('latin1'),
  describe: () => 'overwrites payloads that differ from task to task',
}

function listAspects({ target, host, overridePayload }: Overrides): Aspect[] {
  const ofTarget = target?.webhook ? [paths, urls, destinations] : [destinations]
  return [
    ...(target === null ? [] : ofTarget),
    ...(host === '' ? [] : [hosts]),
    ...(overridePayload ? [payloads] : []),
  ]
}

function hashAspects(aspects: readonly Aspect[], spec: Spec): number {
  return hash53(JSON.stringify(aspects.map(({ valueOf }) => valueOf(spec))))
}

/** A bulk redrive never writes to these tasks, so their values do not matter. */
function isNeverRedriven(task: TaskRecord): boolean {
  return task.endReason === 'DEPENDENCY_FAILED' || isKnownDone(task)
}

interface Comparison {
  readonly warnings?: Warning[]
  /** The hash of the values that all tasks share, or 0 if there was no task. */
  readonly comparedHash?: number | undefined
}

/** Compares the selected tasks, and throws unless all of them are known to be alike. */
export async function checkDifferences(
  context: ShardContext,
  redrive: Redrive,
  call: CallContext,
): Promise<Comparison> {
  const { overrides, onDifference } = redrive
  const aspects = onDifference === 'ON_DIFFERENCE_OVERWRITE' ? [] : listAspects(overrides)
  const changesContent = overrides.overridePayload || overrides.host !== '' || !!overrides.target
  const reusesKeys = changesContent && !overrides.newIdempotencyKey
  if (aspects.length === 0 && !reusesKeys) return {}
  let doubtful: TaskRecord | undefined
  let sharedHash: number | undefined
  // Keep at most two values per aspect, which is enough to prove a difference.
  const seen = new Map(aspects.map((aspect) => [aspect, new Set<string>()]))
  const note = (task: TaskRecord): void => {
    if (isNeverRedriven(task)) return
    if (reusesKeys && doubtful === undefined && wouldBeInDoubt(task, overrides)) doubtful = task
    const spec = decodeSpec(task.definition.spec)
    sharedHash ??= hashAspects(aspects, spec)
    for (const [{ valueOf }, values] of seen) if (values.size < 2) values.add(valueOf(spec))
  }
  const untilMs = context.clock.monotonicMs() + Math.min(compareMsMax, call.timeoutMs / 2)
  const needsMore = (): boolean =>
    aspects.length > 0 &&
    seen.values().every(({ size }) => size < 2) &&
    context.clock.monotonicMs() < untilMs
  const areWhole = await onEveryShard(context, call, (shard, deadlineMs) =>
    scanDeadLetters(context, redrive, { shard, deadlineMs }, { note, needsMore }),
  )
  const problems = new Map<string, string>()
  for (const [{ field, describe }, values] of seen) {
    if (values.size > 1 && !problems.has(field))
      problems.set(field, describe([...values].sort().join(', ')))
  }
  if (problems.size === 0 && aspects[0] !== undefined && !areWhole.every(Boolean)) {
    const problem = 'may overwrite values that differ, since there are too many tasks to compare'
    problems.set(aspects[0].field, problem)
  }
  const v = new Violations()
  for (const [field, problem] of problems)
    v.add(field, `${problem}. Narrow the filter, or allow overwriting (--overwrite)`)
  if (v.any) throw v.toError({ overridden_by: 'overwrite' })
  return {
    warnings: doubtful ? [buildUsedKeyWarning('overrides.payload', idOf(doubtful.key))] : [],
    comparedHash: aspects.length === 0 ? undefined : (sharedHash ?? 0),
  }
}

/**
 * A redrive runs for minutes at its default rate, and also finds the tasks that fail meanwhile.
 * Those may belong to another customer than the ones that were compared (HAZARD-2).
 */
export function differsFromCompared(
  task: TaskRecord,
  redrive: { readonly request: OperationRequest; readonly overrides: Overrides | undefined },
): boolean {
  const { request, overrides } = redrive
  const comparedHash = request.details['comparedHash']
  if (comparedHash === undefined || overrides === undefined || isNeverRedriven(task)) return false
  return hashAspects(listAspects(overrides), decodeSpec(task.definition.spec)) !== comparedHash
}

function wouldBeInDoubt(task: TaskRecord, overrides: Overrides): boolean {
  const { definition } = task
  return mayKeyBeUsed(task) && !hasSameContent(definition, withOverrides(definition, overrides))
}

/**
 * Scans the shard's matching dead letters, and returns whether it saw them all. It goes beyond the
 * usual limit of a call only for as long as `needsMore` says so.
 */
async function scanDeadLetters(
  context: ShardContext,
  { namespace, filter }: Redrive,
  { shard, deadlineMs }: { readonly shard: RaftGroupId; readonly deadlineMs: number },
  {
    note,
    needsMore,
  }: { readonly note: (task: TaskRecord) => void; readonly needsMore: () => boolean },
): Promise<boolean> {
  const queue = filter.queues?.length === 1 ? (filter.queues[0] ?? '') : ''
  const query = { namespace, queue, filter, limit: pageSize, scanMax: pageSize, stale: false }
  let from: DeadCursor | undefined
  for (
    let left = scanLimitPerShard(context.shardCount());
    left > 0 || needsMore();
    left -= pageSize
  ) {
    const page = await context.router.call(shard, 'deadLetters', { ...query, from }, deadlineMs)
    for (const task of page.tasks) note(task)
    if (page.next === undefined) return true
    from = page.next
  }
  return false
}
