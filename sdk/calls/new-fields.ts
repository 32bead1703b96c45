// Keeps requests from servers that would misread them. Over gRPC, a node silently drops the fields
// that it does not know. Without its condition on the payload, a bulk cancel of one customer's
// tasks would cancel everybody's.

import type { ScheduleSpec, TaskFilter } from '../../proto/index.ts'
import { SchedulerError } from '../base/errors.ts'
import { replaceEndDates } from './end-dates.ts'

interface Request {
  readonly filter?: TaskFilter | null
  readonly onlySettled?: boolean
  readonly skipCompensated?: boolean
  readonly spec?: ScheduleSpec | null
  readonly schedule?: Request | null
  readonly schedules?: readonly Request[]
  readonly resources?: readonly Request[]
}

interface Requirement {
  readonly version: string
  /** A cluster reaches this level only once all its nodes run `version` or a later one. */
  readonly featureLevel: number
  /** Tells for each guarded field, by its name, whether a request sets it. */
  readonly fields: Readonly<Record<string, (request: Request) => unknown>>
}

/**
 * The guarded fields, newest version first. A field belongs here if a node that drops it would do
 * harm instead of failing. Each request that sets one costs a further call.
 */
const requirements: readonly Requirement[] = [
  {
    // Without these fields, a schedule would run after its end or on an excluded day.
    version: '0.13.0',
    featureLevel: 17,
    fields: {
      'spec.end_date': (request) => someSpec(request, ({ endDate }) => endDate),
      'spec.exclude_dates': (request) => someSpec(request, (spec) => spec.excludeDates?.length),
    },
  },
  {
    // The oldest version that this client supports. These fields narrow what an operation changes.
    version: '0.12.0',
    featureLevel: 16,
    fields: {
      'filter.payload': ({ filter }) => filter?.payload,
      'filter.retrying_kinds': ({ filter }) => filter?.retryingKinds?.length,
      'filter.awaited_signal': ({ filter }) => filter?.awaitedSignal,
      only_settled: ({ onlySettled }) => onlySettled,
      skip_compensated: ({ skipCompensated }) => skipCompensated,
    },
  },
]

/** Returns whether any schedule of a request has a spec that passes the test. */
function someSpec(request: Request, test: (spec: ScheduleSpec) => unknown): boolean {
  const { spec, schedule } = request
  if (spec) return Boolean(test(spec))
  if (schedule) return someSpec(schedule, test)
  return (request.schedules ?? request.resources)?.some((one) => someSpec(one, test)) ?? false
}

interface NewField extends Omit<Requirement, 'fields'> {
  readonly name: string
}

/** Returns the guarded field of the request that needs the newest version, if there is one. */
export function findNewField(request: object): NewField | undefined {
  for (const { version, featureLevel, fields } of requirements) {
    for (const name in fields) if (fields[name]?.(request)) return { name, version, featureLevel }
  }
  return undefined
}

/** What a caller can write instead of a field while the cluster does not know it. */
const alternatives: Readonly<Record<string, string>> = {
  'spec.end_date': 'write a valid zone and a time, such as 2029-03-10T23:59:59+01:00',
  'spec.exclude_dates': "exclude each of that day's times, or use a calendar",
}

/** Returns the request in a form that the cluster understands, and throws if there is none. */
export function adaptToLevel<R extends object>(
  request: R,
  clusterLevel: number,
  storedZone?: string,
): R {
  const needed = findNewField(request)
  if (needed === undefined || clusterLevel >= needed.featureLevel) return request
  const adapted = replaceEndDates(request, storedZone)
  const field = findNewField(adapted)
  if (field === undefined || clusterLevel >= field.featureLevel) return adapted
  const remedy = 'upgrade all nodes, then run "schedctl cluster finalize"'
  const meanwhile = field.name in alternatives ? `; until then, ${alternatives[field.name]}` : ''
  const message = `${field.name} needs schedd ${field.version}: ${remedy}${meanwhile}`
  throw new SchedulerError('UPGRADE_NOT_FINALIZED', message, { tryAgain: 'no' })
}
