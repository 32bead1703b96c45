// What has to change for a resource to be as it is given.
// Owns: the comparison with what there is, on a copy that is changed instead of the cluster.
// Does not: change anything (config-apply.ts).

import type { ResourceReader } from '#engine/catalog/resource-store'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { MessageOutputs } from '#proto'
import { type GivenResource, make, type Place, read, take } from './config-calls.ts'
import { differences } from './config-diff.ts'
import { type Message, textOf } from './config-kinds.ts'
import { missingNames } from './config-references.ts'
import { withSecrets } from './config-secrets.ts'
import { heldKeysOf, type StateStep, stepsTo } from './config-states.ts'

export interface Plan {
  readonly given: GivenResource
  readonly action: 'NONE' | 'CREATE' | 'UPDATE'
  /** What there is; undefined: nothing. */
  readonly before: Message | undefined
  /** Not only what holds it back differs. */
  readonly redefines: boolean
  /** A schedule without a time to come, now or from now on. */
  readonly isOver: boolean
  readonly fields: readonly MessageOutputs['FieldChange'][]
  readonly warnings: readonly string[]
}

const completed = 'SCHEDULE_STATE_COMPLETED'

export async function planOf(
  copy: Place & { readonly table: ResourceReader },
  asGiven: GivenResource,
): Promise<Plan> {
  const { kind, id } = asGiven
  const before = await read(copy, asGiven)
  const v = new Violations()
  const message = withSecrets(asGiven.message, before, { v, path: kind.field })
  v.check()
  const given = { ...asGiven, message }
  const etag = textOf(before, 'etag')
  checkEtag(given, etag)
  const isSaidOver = kind.field === 'schedule' && textOf(message, 'state') === completed
  const action = before === undefined ? 'CREATE' : 'UPDATE'
  const made = await make(copy, {
    given,
    action,
    etag: '',
    requestId: '',
    // Schedules are in the shards: the copy has none.
    validateOnly: kind.field === 'schedule',
    isOver: kind.field === 'schedule',
  })
  const isOver = kind.field === 'schedule' && hasNoTime(made)
  const warnings = missingNames(copy.table, kind, { message, namespace: copy.namespace })
  if (isOver && !isSaidOver && before === undefined) return unmade(given, warnings)
  const wasOver = textOf(before, 'state') === completed
  const fields = differences(kind, before, made)
  if (isOver && !isSaidOver && !wasOver && fields.length > 0) throw endsNow()
  if (isSaidOver && !isOver) warnings.push(hasTimes)
  if (isSaidOver && !wasOver) fields.push({ path: 'state', ...endOf(before) })
  const redefines = fields.length > 0
  const queueId = id
  const { namespace, nowMs } = copy
  const keys = kind.field === 'queue' ? heldKeysOf(copy.table, { namespace, queueId }, nowMs) : []
  const now = { message: before ?? (isSaidOver ? { state: completed } : made), keys }
  const steps = isSaidOver ? [] : stepsTo(kind, given, now, nowMs)
  if (kind.field === 'queue') await takeAll(copy, given, { steps, etag: textOf(made, 'etag') })
  for (const { change } of steps) fields.push(change)
  return {
    given,
    action: before !== undefined && fields.length === 0 ? 'NONE' : action,
    before,
    redefines: redefines || before === undefined,
    isOver: isSaidOver || (isOver && wasOver),
    fields,
    warnings,
  }
}

/** Whatever holds it back now, until it is held back as it is to be. */
export async function takeAll(
  place: Place,
  given: GivenResource,
  to: { readonly steps: readonly StateStep[]; readonly etag: string; readonly requestId?: string },
): Promise<void> {
  let { etag } = to
  for (const [position, step] of to.steps.entries()) {
    const requestId = to.requestId ? `${to.requestId}-${position}` : ''
    const after = await take(place, given, { ...step, etag, requestId })
    if (after !== undefined) etag = textOf(after, 'etag')
  }
}

function checkEtag({ kind, id, message, path }: GivenResource, etag: string): void {
  const wanted = textOf(message, 'etag')
  if (wanted === '' || wanted === etag) return
  throw new SchedulerError(
    'VERSION_MISMATCH',
    `${path}: etag ${wanted} is not the one of ${kind.field} ${id} now (${etag || 'none'})`,
    { metadata: { kind: kind.field, id, etag } },
  )
}

/** One that is counted from the end of a run has times as long as runs end. */
function hasNoTime(draft: Message): boolean {
  const { spec, nextTimes } = draft as unknown as MessageOutputs['Schedule']
  const follows = spec?.intervals.some(({ anchor }) => anchor === 'INTERVAL_ANCHOR_COMPLETION')
  return nextTimes.length === 0 && follows !== true
}

/** A file is applied again long after a single time in it has passed. */
function unmade(given: GivenResource, warnings: readonly string[]): Plan {
  const over = 'has no time to come, so it is not made; "state: SCHEDULE_STATE_COMPLETED" makes it'
  return {
    given,
    action: 'NONE',
    before: undefined,
    redefines: false,
    isOver: true,
    fields: [],
    warnings: [over, ...warnings],
  }
}

const hasTimes = 'is COMPLETED though it has times to come; leave out "state" for it to run'

/** What runs now would stop without a word. */
function endsNow(): SchedulerError {
  const v = new Violations()
  v.add('schedule.spec', 'has no time in the future: it runs now, and would never run again')
  return v.toError()
}

function endOf(before: Message | undefined): {
  readonly oldValue: string
  readonly newValue: string
} {
  const state = textOf(before, 'state')
  return { oldValue: state && JSON.stringify(state), newValue: JSON.stringify(completed) }
}
