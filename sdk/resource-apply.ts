// Any number of resources made to be as they are given: all are checked first, then made.
// Owns: the calls, their order, and one answer for all of them.  Does not: split
// (resource-parts.ts), compare (the server does).
//   CLIENT-7. Nothing is changed before everything was found right. What came of a resource is told
//       by that check: a call that had to be repeated would not know what its first try did.

import { invalidArgument, SchedulerError } from './errors.ts'
import type { ApplyRequest, Ask, Change } from './resource-changes.ts'
import { nameOf, type Part, partsOf, type Resource } from './resource-parts.ts'
import { deleteSurplus, surplusOf } from './resource-surplus.ts'

/** One change for each resource, in their order, then the deletions. */
export async function applyResources(ask: Ask, all: ApplyRequest): Promise<Change[]> {
  refuseTwice(all.resources)
  const parts = partsOf(all.resources)
  return parts.length === 1 ? await inOneCall(ask, all) : await inParts(ask, all, parts)
}

function refuseTwice(resources: readonly Resource[]): void {
  const known = new Set<string>()
  for (const [position, resource] of resources.entries()) {
    const name = nameOf(resource)
    if (name === undefined) continue
    const at = name.indexOf('/')
    const [kind, id] = [name.slice(0, at), name.slice(at + 1)]
    const field = `resources[${position}].${kind}`
    if (known.has(name)) throw invalidArgument(field, `${kind} ${id} is given twice`)
    known.add(name)
  }
}

const isNone = (change: Change | undefined): boolean => change?.action === 'CHANGE_ACTION_NONE'

async function inOneCall(ask: Ask, all: ApplyRequest): Promise<Change[]> {
  const { namespace, prune: pruneLabelSelector, maxDeletions, dryRun, requestId } = all
  const resources = [...all.resources]
  const request = { namespace, resources, pruneLabelSelector, maxDeletions }
  const { changes: planned } = await ask('ApplyResources', { ...request, dryRun: true })
  if (dryRun || planned.every(isNone)) return planned
  const { changes: made } = await ask('ApplyResources', request, requestId ? { requestId } : {})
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

async function inParts(ask: Ask, all: ApplyRequest, parts: readonly Part[]): Promise<Change[]> {
  const planned = await checked(ask, all, parts)
  const surplus = all.prune === '' ? [] : await surplusOf(ask, all)
  if (all.dryRun) return [...planned, ...surplus.map(({ change }) => change)]
  const made = await makeParts(ask, all, { parts, planned })
  const isWhole = made.every(({ error }) => error === null)
  return [...made, ...(await deleteSurplus(ask, { all, surplus, isWhole }))]
}

/** Throws everything that is wrong in any part, at once. */
async function checked(ask: Ask, all: ApplyRequest, parts: readonly Part[]): Promise<Change[]> {
  const { namespace } = all
  const planned: Change[] = []
  const wrong = new Map<string, SchedulerError['violations'][number]>()
  for (const { own, used } of parts) {
    const sent = [...own, ...used]
    const request = { namespace, resources: resourcesAt(all, sent), dryRun: true }
    try {
      const { changes } = await ask('ApplyResources', request)
      for (const [position, at] of own.entries()) planned[at] = changes[position] as Change
    } catch (error) {
      const violations = error instanceof SchedulerError ? error.violations : []
      if (violations.length === 0) throw error
      for (const { field, description } of violations) {
        const place = inAll(field, sent)
        wrong.set(`${place} ${description}`, { field: place, description })
      }
    }
  }
  if (wrong.size === 0) return planned
  const violations = [...wrong.values()]
  const message = violations.map(({ field, description }) => `${field}: ${description}`).join('; ')
  throw new SchedulerError('INVALID_ARGUMENT', message, { tryAgain: 'no', violations })
}

/** A call that fails after others have made something is told of each resource that it was for. */
async function makeParts(
  ask: Ask,
  all: ApplyRequest,
  { parts, planned }: { readonly parts: readonly Part[]; readonly planned: readonly Change[] },
): Promise<Change[]> {
  const outcome = [...planned]
  let hasMade = false
  let failure: SchedulerError | undefined
  for (const { own } of parts) {
    const sent = own.filter((at) => !isNone(planned[at]))
    if (sent.length === 0) continue
    const made = failure ?? (await makePart(ask, all, sent))
    if (made instanceof SchedulerError) {
      if (!hasMade) throw made
      failure = made
    }
    hasMade = true
    for (const [position, at] of sent.entries()) {
      const error = made instanceof SchedulerError ? notMade(made, sent) : made[position]?.error
      outcome[at] = { ...(planned[at] as Change), error: error ?? null }
    }
  }
  return outcome
}

async function makePart(
  ask: Ask,
  all: ApplyRequest,
  sent: readonly number[],
): Promise<readonly Change[] | SchedulerError> {
  const { namespace, requestId } = all
  const request = { namespace, resources: resourcesAt(all, sent) }
  try {
    return (await ask('ApplyResources', request, requestId ? { requestId } : {})).changes
  } catch (error) {
    if (error instanceof SchedulerError) return error
    throw error
  }
}

function notMade({ message }: SchedulerError, sent: readonly number[]): Change['error'] {
  return { code: 10, message: `its part failed: ${inAll(message, sent)}`, details: [] }
}

const resourcesAt = ({ resources }: ApplyRequest, at: readonly number[]): Resource[] =>
  at.map((each) => resources[each] as Resource)

/** Places in a part as places among all. */
function inAll(text: string, sent: readonly number[]): string {
  return text.replaceAll(
    /\bresources\[(\d+)\]/g,
    (_, at: string) => `resources[${sent[Number(at)]}]`,
  )
}
