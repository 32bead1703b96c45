// Writes the records of an application's declarations (catalog/declaration-record.ts), and derives
// from them what a declaration must not delete.
//   RESOURCE-10. An older revision never deletes what a newer one has just declared. The producers
//       of the newer one often run before its first worker does.
//
// Old instances keep declaring their own revision during a deploy, so the newest declaration is not
// always the wanted one. Each revision has its own record, and the connected workers choose.

import {
  buildDeclarationKey,
  type DeclarationFacts,
  type DeclarationStatus,
  type DeclareRequest,
  decodeDeclaration,
  encodeAsReplaced,
  encodeDeclaration,
  isRollingOut,
  isWaiting,
  listDeclarations,
  outlineOf,
  rolloutMsMax,
  type StoredDeclaration,
} from '#engine/catalog/declaration-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { buildRemovals, type ResourceChange, resourceLimits } from '#engine/catalog/resource-table'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { commitChanges } from '../request/resource-calls.ts'
import { tryChange } from '../service/leader-job.ts'

/** The maximum number of stored declarations of one application. */
const perApplicationMax = 8
/** Instances that start together declare together. Within this time only the first one writes. */
const rewriteAfterMs = 60_000

/** One call of DeclareApplication. */
export interface Declaring<Context extends ServiceContext = ServiceContext> {
  readonly context: Context
  readonly request: DeclareRequest
  readonly facts: DeclarationFacts
  readonly call: CallContext
}

/** Returns whether the declaration waits already, and storing it again would add nothing. */
export function isStoredAsWaiting({ context, facts }: Declaring): boolean {
  const record = context.store.table.get('declaration', buildDeclarationKey(facts))
  if (record === undefined || !isWaiting(decodeDeclaration(record))) return false
  const isFresh = context.clock.wallMs() < record.updatedMs + rewriteAfterMs
  return !facts.isAhead || (decodeDeclaration(record).isAhead && isFresh)
}

export async function storeAsWaiting(declaring: Declaring, deferredCount: number): Promise<void> {
  const { context, call } = declaring
  await commitChanges(context, { call, requestId: '', method: 'DeclareApplication' }, () => {
    const { own, others } = readHistory(declaring)
    const since = own !== undefined && isWaiting(own) ? own.waitingSinceMs : undefined
    const status = { waitingSinceMs: since ?? context.clock.wallMs(), deferredCount }
    return [planWrite(declaring, status), ...buildDeclarationRemovals(findSurplus(others))]
  })
}

/**
 * Records that the declaration has been applied in full, which replaces some others. If another
 * call has changed one of the records meanwhile, this is left to the next declaration.
 */
export async function storeAsCurrent(declaring: Declaring, spared: SparedResources): Promise<void> {
  const { context, call } = declaring
  const history = readHistory(declaring)
  const { own, others } = history
  const ended = others.filter((one) => one.state !== 'replaced' && !outlives(one, history))
  const finishAtMs = spared.untilMs
  if (own?.state === 'current' && own.finishAtMs === finishAtMs && ended.length === 0) return
  const change = async (changes: readonly ResourceChange[]): Promise<boolean> =>
    changes.length === 0 || (await tryChange(context, changes, call.timeoutMs)).ok
  // Half of the records are left for declarations that wait, since those would be lost without one.
  const { table } = context.store
  const count = table.countOf('declaration') + (own === undefined ? 1 : 0)
  const isHalfFull = count > resourceLimits.declarationsMax / 2
  const surplus = findSurplus(others)
  if (isHalfFull && surplus.length === 0) {
    const evicted = findOldestReplaced(table, own) ?? ended.at(-1)
    if (evicted !== undefined) surplus.push(evicted)
  }
  const hasRoom = !isHalfFull || own !== undefined || surplus.length > 0
  if (hasRoom) {
    const replaced = ended.filter((one) => !surplus.includes(one)).map(planReplacement)
    const write = planWrite(declaring, { state: 'current', finishAtMs })
    if (await change([write, ...replaced, ...buildDeclarationRemovals(surplus)])) return
  }
  // A catalog that has no room for the record must not keep an applied declaration waiting.
  await change(buildDeclarationRemovals([...(own && isWaiting(own) ? [own] : []), ...ended]))
}

export interface SparedResources {
  readonly queue: ReadonlySet<string>
  readonly schedule: ReadonlySet<string>
  readonly job: ReadonlySet<string>
  /** When the declaration has to be applied again, because it stops sparing jobs and schedules. */
  readonly untilMs: number | undefined
}

/** Lists what a declaration leaves alone although it does not declare it (RESOURCE-10). */
export function findSparedResources(declaring: Declaring): SparedResources {
  const history = readHistory(declaring)
  const nowMs = declaring.context.clock.wallMs()
  const isNewer = ({ order = Infinity }: StoredDeclaration): boolean => order > history.order
  const arriving = history.others.filter(
    (one) => isRollingOut(one, nowMs) && outlives(one, history),
  )
  // An unused queue does no harm, whereas an enqueue into a missing one fails. So a queue also
  // stays if its deploy is slow, is a rollback, or was applied because no worker was running.
  const recent = history.others.filter(
    (one) => isNewer(one) && (outlives(one, history) || nowMs < (one.firstMs ?? 0) + rolloutMsMax),
  )
  // If an older revision comes back, that is either a rollback, or its workers have restarted
  // before the new ones. Only time tells which. A worker declares before it connects, so its first
  // call looks just like the deploy step of a rollback.
  const endMs = ({ firstMs = 0 }: StoredDeclaration): number => firstMs + rolloutMsMax
  const overtaken = recent.filter((one) => nowMs < endMs(one))
  const newer = [...arriving.filter(isNewer), ...overtaken].map(outlineOf)
  return {
    queue: new Set([...arriving, ...recent].flatMap((one) => [...outlineOf(one).queues])),
    schedule: new Set(newer.flatMap(({ schedules }) => [...schedules])),
    job: new Set(newer.flatMap(({ jobs }) => [...jobs.keys()])),
    untilMs: overtaken.length === 0 ? undefined : Math.max(...overtaken.map(endMs)),
  }
}

/** The stored declarations of an application, as one caller sees them. */
interface History {
  readonly own: StoredDeclaration | undefined
  /** The most recently written one comes first. */
  readonly others: readonly StoredDeclaration[]
  readonly isAhead: boolean
  /** The place of the caller's revision among the deploys. */
  readonly order: number
}

function readHistory({ context, facts }: Declaring): History {
  const { namespace, application, revision, isAhead } = facts
  const all = listDeclarations(context.store.table, namespace, application)
  const own = all.find((one) => one.revision === revision)
  // If nothing has been applied since these records began, a revision that runs is older than they.
  const isNew = (own?.isAhead ?? isAhead) || !all.every(isWaiting)
  const order = own?.order ?? (isNew ? 1 + Math.max(0, ...all.map((one) => one.order ?? 0)) : 0)
  return { own, others: all.filter((one) => one !== own), isAhead, order }
}

/**
 * Returns whether another declaration keeps waiting when the caller's is applied. That of a deploy
 * step must outlive the repeated ones of the running instances, even if these restart, because its
 * own workers have yet to start. Only a later deploy replaces it.
 */
function outlives(other: StoredDeclaration, { own, isAhead }: History): boolean {
  if (!isWaiting(other) || !other.isAhead) return false
  if (own?.state === 'current') return true
  const hasWaited = own !== undefined && isWaiting(own) && own.isAhead
  return hasWaited ? other.record.version > own.record.version : !isAhead
}

function planWrite(declaring: Declaring, status: DeclarationStatus): ResourceChange {
  const { context, facts, request } = declaring
  const { own, order } = readHistory(declaring)
  const firstMs = own?.firstMs ?? context.clock.wallMs()
  const value = encodeDeclaration({ ...facts, ...status, order, firstMs }, request)
  const expected = own?.record.version ?? 'absent'
  return { kind: 'declaration', key: buildDeclarationKey(facts), expected, value }
}

function planReplacement(declaration: StoredDeclaration): ResourceChange {
  const { key, version } = declaration.record
  return { kind: 'declaration', key, expected: version, value: encodeAsReplaced(declaration) }
}

/** Chooses the records to drop so that one more fits. The oldest replaced ones go first. */
function findSurplus(others: readonly StoredDeclaration[]): StoredDeclaration[] {
  const rank = ({ state }: StoredDeclaration): number => Number(state === 'replaced')
  return others.toSorted((a, b) => rank(a) - rank(b)).slice(perApplicationMax - 1)
}

/** Finds the record, of any application, that was replaced longest ago. */
function findOldestReplaced(
  table: ResourceReader,
  except: StoredDeclaration | undefined,
): StoredDeclaration | undefined {
  const all = table.list('declaration').map(decodeDeclaration)
  const replaced = all.filter((one) => one.state === 'replaced' && one !== except)
  return replaced.sort((a, b) => a.record.version - b.record.version)[0]
}

function buildDeclarationRemovals(declarations: readonly StoredDeclaration[]): ResourceChange[] {
  return buildRemovals(declarations.map(({ record }) => record))
}
