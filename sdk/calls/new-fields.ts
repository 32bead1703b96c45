// Keeps requests from servers that would misread them. Over gRPC, an older node drops the fields
// that it does not know. Without its condition on the payload, a bulk cancel of one customer's
// tasks would cancel everybody's.

import type { TaskFilter, TaskOverrides } from '../../proto/index.ts'
import { SchedulerError } from '../base/errors.ts'

/** A cluster reaches a version's feature level only once all its nodes know its fields. */
const levelOfVersion = { '0.9.0': 13, '0.10.0': 14 } as const

interface Request {
  readonly filter?: TaskFilter | null
  readonly overrides?: TaskOverrides | null
  readonly newIdempotencyKey?: boolean
  readonly onlySettled?: boolean
}

/** Returns the name of a field in the request that an older node must not get, if there is one. */
export function findNewField({
  filter,
  overrides,
  newIdempotencyKey,
  onlySettled,
}: Request): string | undefined {
  if (onlySettled) return 'only_settled'
  if (filter?.payload) return 'filter.payload'
  if (newIdempotencyKey || overrides?.newIdempotencyKey) return 'new_idempotency_key'
  if (overrides?.attemptTimeout) return 'overrides.attempt_timeout'
  return overrides?.retryPolicy ? 'overrides.retry_policy' : undefined
}

export function assertFieldIsKnown(field: string, featureLevel: number): void {
  const version = field === 'only_settled' ? '0.10.0' : '0.9.0'
  if (featureLevel >= levelOfVersion[version]) return
  const remedy = 'upgrade all nodes, then run "schedctl cluster finalize"'
  const message = `${field} needs schedd ${version}: ${remedy}`
  throw new SchedulerError('UPGRADE_NOT_FINALIZED', message, { tryAgain: 'no' })
}
