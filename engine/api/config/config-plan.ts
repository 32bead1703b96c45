// Plans the changes that bring one resource to its desired state, by a dry run against an in-memory
// copy of the cluster's resources.

import type { ResourceReader } from '#engine/catalog/resource-store'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { isMessage } from '../access/request-scope.ts'
import {
  type ApplyScope,
  applySteps,
  type GivenResource,
  readExisting,
  upsert,
} from './config-calls.ts'
import { diffDefinitions } from './config-diff.ts'
import { mapFields, type Message, getStringField } from './config-kinds.ts'
import { restoreSecrets } from './config-secrets.ts'
import { listConfiguredKeys, planStateSteps } from './config-states.ts'

export interface Plan {
  readonly given: GivenResource
  readonly action: 'NONE' | 'CREATE' | 'UPDATE'
  /** The existing resource, if any. */
  readonly before: Message | undefined
  /** True if the definition itself differs, and not only pauses, drains or key limits. */
  readonly redefines: boolean
  /** True if the resource is a schedule that is, or becomes, COMPLETED. */
  readonly isOver: boolean
  readonly fields: readonly MessageOutputs['FieldChange'][]
  readonly warnings: readonly string[]
}

const completed = 'SCHEDULE_STATE_COMPLETED'

export async function planResource(
  copy: ApplyScope & { readonly table: ResourceReader },
  asGiven: GivenResource,
): Promise<Plan> {
  const { kind, id } = asGiven
  const before = await readExisting(copy, asGiven)
  const v = new Violations()
  const message = restoreSecrets(asGiven.message, before, { v, path: kind.field })
  v.check()
  const given = { ...asGiven, message }
  const etag = getStringField(before, 'etag')
  checkEtag(given, etag)
  const isGivenOver = kind.field === 'schedule' && getStringField(message, 'state') === completed
  const action = before === undefined ? 'CREATE' : 'UPDATE'
  const { made, warnings: ofService } = await upsert(copy, {
    given,
    isNew: before === undefined,
    etag: '',
    requestId: '',
    // Schedules are stored in the shards and are not part of the copy, so they are only validated.
    validateOnly: kind.field === 'schedule',
    isOver: kind.field === 'schedule',
  })
  const isOver = kind.field === 'schedule' && hasNoFutureRuns(made)
  const warnings = [
    ...ofService,
    ...new Set(findMissingReferences(copy.table, copy.namespace, message)),
  ]
  if (kind.field === 'rule') warnings.push(...(made['warnings'] as readonly string[]))
  if (isOver && !isGivenOver && before === undefined) {
    // This is a warning rather than an error, because a file may be applied again long after a
    // one-off time in it has passed.
    warnings.unshift(noFutureRunsWarning)
    return { given, action: 'NONE', before, redefines: false, isOver, fields: [], warnings }
  }
  const wasOver = getStringField(before, 'state') === completed
  const fields = diffDefinitions(kind, before, made)
  if (isOver && !isGivenOver && !wasOver && fields.length > 0) {
    // Refuse the change, because it would silently stop an active schedule.
    throw invalid(
      'schedule.spec',
      'has no time in the future: it runs now, and would never run again',
    )
  }
  if (isGivenOver && !isOver) warnings.push(completedEarlyWarning)
  if (isGivenOver && !wasOver) fields.push(describeCompletion(before))
  const redefines = fields.length > 0
  const queueId = id
  const { namespace, nowMs } = copy
  const keys =
    kind.field === 'queue' ? listConfiguredKeys(copy.table, { namespace, queueId }, nowMs) : []
  const now = { message: before ?? (isGivenOver ? { state: completed } : made), keys }
  const steps = isGivenOver ? [] : planStateSteps(kind, given, now, nowMs)
  if (kind.field === 'queue')
    await applySteps(copy, given, { steps, etag: getStringField(made, 'etag') })
  for (const { change } of steps) fields.push(change)
  return {
    given,
    action: before !== undefined && fields.length === 0 ? 'NONE' : action,
    before,
    redefines: redefines || before === undefined,
    isOver: isGivenOver || (isOver && wasOver),
    fields,
    warnings,
  }
}

function checkEtag({ kind, id, message, path }: GivenResource, etag: string): void {
  const wanted = getStringField(message, 'etag')
  if (wanted === '' || wanted === etag) return
  throw new SchedulerError(
    'VERSION_MISMATCH',
    `${path}: etag ${wanted} is not the one of ${kind.field} ${id} now (${etag || 'none'})`,
    { metadata: { kind: kind.field, id, etag } },
  )
}

/**
 * Returns whether the schedule has no future runs. An interval that counts from the previous run's
 * completion always has one, even if its time is not known yet.
 */
function hasNoFutureRuns(draft: Message): boolean {
  const { spec, nextTimes } = draft as unknown as MessageOutputs['Schedule']
  const follows = spec?.intervals.some(({ anchor }) => anchor === 'INTERVAL_ANCHOR_COMPLETION')
  return nextTimes.length === 0 && follows !== true
}

const noFutureRunsWarning =
  'has no future runs, so it is not created; set "state: SCHEDULE_STATE_COMPLETED" to create it'
const completedEarlyWarning =
  'is COMPLETED although it has future runs; leave out "state" for it to run'

function describeCompletion(before: Message | undefined): MessageOutputs['FieldChange'] {
  const state = getStringField(before, 'state')
  return { path: 'state', oldValue: state && `"${state}"`, newValue: `"${completed}"` }
}

const references = { credential: 'credential', signingSecret: 'secret' } as const

/**
 * Returns a warning for each secret or credential that a definition names but that does not exist.
 * Exports never include them, so they have to be created separately.
 */
function findMissingReferences(table: ResourceReader, namespace: string, part: Message): string[] {
  return Object.entries(part).flatMap(([field, value]) => {
    if (mapFields.has(field)) return []
    if (isMessage(value)) return findMissingReferences(table, namespace, value)
    if (typeof value !== 'string' || value === '' || !(field in references)) return []
    const kind = references[field as keyof typeof references]
    if (table.get(kind, joinKey(namespace, value)) !== undefined) return []
    const remedy = `make it with "schedctl ${kind} create"`
    return [`names the ${kind} "${value}", which is not there: ${remedy}`]
  })
}
