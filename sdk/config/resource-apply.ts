// Applies a declarative set of resources of any size. If they do not fit into one API call, they
// are split into parts. All parts are validated first, then applied in order, and finally
// undeclared resources are pruned.
//   CLIENT-16. Nothing changes until everything has passed a dry run. The reported changes come
//       from that dry run, because a retried call cannot know what its first attempt did.

import { apiLimits, type MessageOutputs } from '../../proto/index.ts'
import { pages } from '../calls/calls.ts'
import { invalidArgument, SchedulerError } from '../base/errors.ts'
import { KeySlices } from './key-slices.ts'
import type { MethodName, RequestOf, ResponseOf } from '../calls/methods.ts'
import { formatResourceName, type Part, splitIntoParts, type Resource } from './resource-parts.ts'

export type Change = MessageOutputs['ResourceChange']

/** A function that calls an API method. */
type Call = <M extends MethodName>(
  method: M,
  request: RequestOf<M>,
  options?: { readonly requestId?: string },
) => Promise<ResponseOf<M>>

export interface ApplyRequest {
  readonly namespace: string
  readonly resources: readonly Resource[]
  readonly dryRun: boolean
  /** A label selector: undeclared resources of the declared kinds that match it are deleted. */
  readonly prune: string
  /** Kinds that count as declared for pruning, even if `resources` contains none of that kind. */
  readonly declaredKinds?: readonly Change['kind'][]
  /** The maximum number of resources to prune. 0 selects the default, which is 10. */
  readonly maxDeletions: number
  readonly requestId?: string
}

/**
 * Applies the resources. Returns one change for each resource, in order, followed by the deletions.
 */
export async function applyResources(call: Call, all: ApplyRequest): Promise<Change[]> {
  rejectDuplicates(all.resources)
  const slices = new KeySlices(all.resources)
  const { resources } = slices
  const parts = splitIntoParts(resources)
  if (parts.length === 1) return await applyInOneCall(call, all)
  return await applyInParts(call, { ...all, resources, slices }, parts)
}

function rejectDuplicates(resources: readonly Resource[]): void {
  const known = new Set<string>()
  for (const [position, resource] of resources.entries()) {
    const name = formatResourceName(resource)
    if (name === undefined) continue
    const at = name.indexOf('/')
    const [kind, id] = [name.slice(0, at), name.slice(at + 1)]
    const field = `resources[${position}].${kind}`
    if (known.has(name)) throw invalidArgument(field, `${kind} ${id} is given twice`)
    known.add(name)
  }
}

const isNone = (change: Change | undefined): boolean => change?.action === 'CHANGE_ACTION_NONE'

async function applyInOneCall(call: Call, all: ApplyRequest): Promise<Change[]> {
  const { namespace, prune: pruneLabelSelector, maxDeletions, dryRun, requestId } = all
  const resources = [...all.resources]
  const declaredKinds = [...(all.declaredKinds ?? [])]
  const request = { namespace, resources, pruneLabelSelector, maxDeletions, declaredKinds }
  const { changes: planned } = await call('ApplyResources', { ...request, dryRun: true })
  if (dryRun || planned.every(isNone)) return planned
  const { changes: made } = await call('ApplyResources', request, requestId ? { requestId } : {})
  const nameOfChange = ({ kind, resourceId }: Change): string => `${kind} ${resourceId}`
  const errors = new Map(made.map((change) => [nameOfChange(change), change.error]))
  const known = new Set(planned.map(nameOfChange))
  const more = made.filter((change) => !known.has(nameOfChange(change)))
  return [
    ...planned.map((change) => ({ ...change, error: errors.get(nameOfChange(change)) ?? null })),
    ...more,
  ]
}

// ---------------------------------------------------------------------------------------- in parts

type Sliced = ApplyRequest & { readonly slices: KeySlices }

async function applyInParts(call: Call, all: Sliced, parts: readonly Part[]): Promise<Change[]> {
  const planned = await dryRunParts(call, all, parts)
  const prunable = all.prune === '' ? [] : await findPrunable(call, all)
  if (all.dryRun) return [...all.slices.join(planned), ...prunable.map(({ change }) => change)]
  const changes = all.slices.join(await applyChangedParts(call, all, { parts, planned }))
  // Prune only if everything was applied, because a failed resource may be a pruned one's
  // replacement.
  const isWhole = changes.every(({ error }) => error === null)
  for (const one of prunable) {
    changes.push({ ...one.change, error: isWhole ? await prune(call, all, one) : notPruned })
  }
  return changes
}

/** Dry-runs every part, and throws the violations of all parts at once. */
async function dryRunParts(call: Call, all: Sliced, parts: readonly Part[]): Promise<Change[]> {
  const { namespace } = all
  const planned: Change[] = []
  const wrong = new Map<string, SchedulerError['violations'][number]>()
  for (const { own, used } of parts) {
    const sent = [...own, ...used]
    const request = { namespace, resources: resourcesAt(all, sent), dryRun: true }
    try {
      const { changes } = await call('ApplyResources', request)
      for (const [position, at] of own.entries()) planned[at] = changes[position] as Change
    } catch (error) {
      const violations = error instanceof SchedulerError ? error.violations : []
      if (violations.length === 0) throw error
      for (const { field, description } of violations) {
        const path = toRequestPaths(all, field, sent)
        wrong.set(`${path} ${description}`, { field: path, description })
      }
    }
  }
  if (wrong.size === 0) return planned
  const violations = [...wrong.values()]
  const message = violations.map(({ field, description }) => `${field}: ${description}`).join('; ')
  throw new SchedulerError('INVALID_ARGUMENT', message, { tryAgain: 'no', violations })
}

/**
 * Applies the parts that have changes. Once one part has been applied, a failed call is reported in
 * the changes of its resources instead of being thrown.
 */
async function applyChangedParts(
  call: Call,
  all: Sliced,
  { parts, planned }: { readonly parts: readonly Part[]; readonly planned: readonly Change[] },
): Promise<Change[]> {
  const outcome = [...planned]
  let hasMade = false
  let failure: SchedulerError | undefined
  // A queue with many keys is split into slices, of which the first carries the etag. Send that
  // slice if any of them has changes.
  const joined = all.slices.join(planned)
  for (const { own } of parts) {
    const sent = own.filter((at) => !isNone(joined[at] ?? planned[at]))
    if (sent.length === 0) continue
    const made = failure ?? (await applyPart(call, all, sent))
    if (made instanceof SchedulerError) {
      if (!hasMade) throw made
      failure = made
    }
    hasMade = true
    for (const [position, at] of sent.entries()) {
      const error =
        made instanceof SchedulerError ? createPartError(all, made, sent) : made[position]?.error
      outcome[at] = { ...(planned[at] as Change), error: error ?? null }
    }
  }
  return outcome
}

async function applyPart(
  call: Call,
  all: ApplyRequest,
  sent: readonly number[],
): Promise<readonly Change[] | SchedulerError> {
  const { namespace, requestId } = all
  const request = { namespace, resources: resourcesAt(all, sent) }
  try {
    return (await call('ApplyResources', request, requestId ? { requestId } : {})).changes
  } catch (error) {
    if (error instanceof SchedulerError) return error
    throw error
  }
}

function createPartError(
  all: Sliced,
  { message }: SchedulerError,
  sent: readonly number[],
): Change['error'] {
  return {
    code: 10,
    message: `a batch of the apply failed: ${toRequestPaths(all, message, sent)}`,
    details: [],
  }
}

const resourcesAt = ({ resources }: ApplyRequest, at: readonly number[]): Resource[] =>
  at.map((each) => resources[each] as Resource)

/** Rewrites indexes within a part to indexes within the whole request. */
function toRequestPaths({ slices }: Sliced, text: string, sent: readonly number[]): string {
  const inSliced = text.replaceAll(
    /\bresources\[(\d+)\]/g,
    (_, at: string) => `resources[${sent[Number(at)]}]`,
  )
  return slices.toCallerPaths(inSliced)
}

// The client prunes only when the resources span several calls. Otherwise the server does it.

interface Prunable {
  readonly change: Change
  readonly etag: string
}

/** Lists the resources to prune, dependents first. Throws if there are more than `maxDeletions`. */
async function findPrunable(call: Call, all: ApplyRequest): Promise<Prunable[]> {
  const { namespace, prune: labelSelector, resources, declaredKinds = [] } = all
  const given = new Set(resources.map(formatResourceName))
  const isGiven = (kind: string): boolean =>
    declaredKinds.some((declared) => declared === `RESOURCE_KIND_${kind.toUpperCase()}`) ||
    [...given].some((name) => name?.startsWith(`${kind}/`))
  const found: Prunable[] = []
  const add = (kind: 'QUEUE' | 'SCHEDULE' | 'RULE', resourceId: string, etag: string): void => {
    // The implicit queue `default` has no etag.
    if (etag === '' || given.has(`${kind.toLowerCase() as 'queue'}/${resourceId}`)) return
    const change = { kind: `RESOURCE_KIND_${kind}`, action: 'CHANGE_ACTION_DELETE' } as const
    found.push({ change: { ...change, resourceId, fields: [], error: null, warnings: [] }, etag })
  }
  const request = { namespace, pageSize: apiLimits.pageSizeMax, filter: { labelSelector } }
  if (isGiven('rule')) {
    // Only the export filters rules by label, and only the list has their etags.
    const labelled = new Set<string>()
    const wanted: RequestOf<'ExportResources'> = {
      namespace,
      labelSelector,
      kinds: ['RESOURCE_KIND_RULE'],
    }
    for await (const page of pages((next) => call('ExportResources', { ...wanted, ...next }))) {
      for (const { rule } of page.resources) labelled.add(rule?.ruleId ?? '')
    }
    for await (const page of pages((next) =>
      call('ListNotificationRules', { namespace, ...next }),
    )) {
      const rules = page.rules.filter(({ ruleId }) => labelled.has(ruleId))
      for (const { ruleId, etag } of rules) add('RULE', ruleId, etag)
    }
  }
  if (isGiven('schedule')) {
    for await (const page of pages((next) => call('ListSchedules', { ...request, ...next }))) {
      for (const { scheduleId, etag } of page.schedules) add('SCHEDULE', scheduleId, etag)
    }
  }
  if (isGiven('queue')) {
    for await (const page of pages((next) => call('ListQueues', { ...request, ...next }))) {
      for (const { queueId, etag } of page.queues) add('QUEUE', queueId, etag)
    }
  }
  const max = all.maxDeletions || apiLimits.applyDeletionsDefault
  if (all.dryRun || found.length <= max) return found
  const message =
    `${found.length} resources would be deleted, more than max_deletions (${max}): nothing was ` +
    'changed; narrow the selector or raise the bound'
  throw new SchedulerError('RESOURCE_BUSY', message, { tryAgain: 'no' })
}

const notPruned = {
  code: 9,
  message: 'it was not deleted, because other changes failed',
  details: [],
}

async function prune(call: Call, all: ApplyRequest, one: Prunable): Promise<Change['error']> {
  const { kind, resourceId } = one.change
  const request = { namespace: all.namespace, etag: one.etag, allowMissing: true }
  try {
    if (kind === 'RESOURCE_KIND_QUEUE')
      await call('DeleteQueue', { ...request, queueId: resourceId })
    else if (kind === 'RESOURCE_KIND_RULE')
      await call('DeleteNotificationRule', { ...request, ruleId: resourceId })
    else await call('DeleteSchedule', { ...request, scheduleId: resourceId })
    return null
  } catch (error) {
    if (!(error instanceof SchedulerError)) throw error
    return { code: 2, message: error.message, details: [] }
  }
}
