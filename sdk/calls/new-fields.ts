// Keeps requests from servers that would misread them. Over gRPC, an older node drops the fields
// that it does not know. Without its condition on the payload, a bulk cancel of one customer's
// tasks would cancel everybody's.

import type { ScheduleSpec, TaskFilter, TaskOverrides } from '../../proto/index.ts'
import { SchedulerError } from '../base/errors.ts'

/** A cluster reaches a version's feature level only once all its nodes know its fields. */
const levelOfVersion = { '0.9.0': 13, '0.10.0': 14, '0.11.0': 15 } as const

const previousDay = 'CALENDAR_MODE_PREVIOUS_DAY'
const retryingKinds = 'filter.retrying_kinds'

/** The version that each field needs, if that is later than 0.9.0. */
const versionOfField: Readonly<Record<string, keyof typeof levelOfVersion>> = {
  only_settled: '0.10.0',
  [previousDay]: '0.10.0',
  [retryingKinds]: '0.11.0',
  'filter.awaited_signal': '0.11.0',
  skip_compensated: '0.11.0',
}

/** A request, or a part of one, that can contain a schedule's times. */
interface SpecHolder {
  readonly spec?: ScheduleSpec | null
  readonly schedule?: SpecHolder | null
  readonly schedules?: readonly SpecHolder[]
  readonly resources?: readonly SpecHolder[]
}

/** An older node accepts a mode that it does not know, and then does not move the runs. */
function hasPreviousDay({ spec, schedule, schedules, resources }: SpecHolder): boolean {
  if (spec?.calendars?.some(({ mode }) => mode === previousDay)) return true
  return schedule
    ? hasPreviousDay(schedule)
    : (schedules ?? resources)?.some(hasPreviousDay) === true
}

interface Request extends SpecHolder {
  readonly filter?: TaskFilter | null
  readonly overrides?: TaskOverrides | null
  readonly newIdempotencyKey?: boolean
  readonly onlySettled?: boolean
  readonly skipCompensated?: boolean
}

/** Returns the name of a field in the request that an older node must not get, if there is one. */
export function findNewField(request: Request): string | undefined {
  const { filter, overrides, newIdempotencyKey, onlySettled } = request
  if (filter?.retryingKinds?.length) return retryingKinds
  if (filter?.awaitedSignal) return 'filter.awaited_signal'
  if (request.skipCompensated) return 'skip_compensated'
  if (hasPreviousDay(request)) return previousDay
  if (onlySettled) return 'only_settled'
  if (filter?.payload) return 'filter.payload'
  if (newIdempotencyKey || overrides?.newIdempotencyKey) return 'new_idempotency_key'
  if (overrides?.attemptTimeout) return 'overrides.attempt_timeout'
  return overrides?.retryPolicy ? 'overrides.retry_policy' : undefined
}

export function assertFieldIsKnown(field: string, featureLevel: number): void {
  const version = versionOfField[field] ?? '0.9.0'
  if (featureLevel >= levelOfVersion[version]) return
  const remedy = 'upgrade all nodes, then run "schedctl cluster finalize"'
  const message = `${field} needs schedd ${version}: ${remedy}`
  throw new SchedulerError('UPGRADE_NOT_FINALIZED', message, { tryAgain: 'no' })
}
