// The names of the options that many calls share, for `checkOptions`. Each list follows a type of
// client-types.ts.

import { quoteInput } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import { onlyNames, toggle } from '../base/option-names.ts'
import { type Check, elsewhere, type Fields } from '../base/shape.ts'
import { taskFilterFields } from '../generated/names.ts'
import type {
  ChangeOptions,
  ListTasksOptions,
  NamespaceOptions,
  PageOptions,
  PolicyChange,
  ReadOptions,
  RedriveOptions,
} from './client-types.ts'
import type { CallOptions } from './options.ts'

const callFields: Fields<CallOptions> = onlyNames('deadlineMs', 'signal', 'requestId')
export const namespaceFields: Fields<NamespaceOptions> = { namespace: elsewhere, ...callFields }
export const readFields: Fields<ReadOptions> = { stale: toggle, ...namespaceFields }
export const changeFields: Fields<ChangeOptions> = { etag: elsewhere, ...namespaceFields }
export const pageFields: Fields<PageOptions> = {
  ...onlyNames('pageSize', 'pageToken'),
  ...readFields,
}

/**
 * The options of a call that has no `namespace` option. A program may pass one object to all its
 * calls, so the client's own namespace is accepted, since nothing is dropped then.
 */
export function buildCallFields(ownNamespace: string): Fields<NamespaceOptions> {
  const namespace: Check = (value, field) => {
    if (value === ownNamespace) return
    const advice = 'give it in the input if that has one, or use a client for it'
    throw invalidArgument(field, `this call cannot switch to ${quoteInput(value)}: ${advice}`)
  }
  return { ...callFields, namespace }
}

export const listTasksFields: Fields<ListTasksOptions> = {
  ...taskFilterFields,
  full: toggle,
  orderBy: elsewhere,
  ...pageFields,
}

/** The fields that a redrive, a trigger or a backfill can replace in its tasks. */
export const overrideFields = onlyNames(
  'payload',
  'contentType',
  'labels',
  'metadata',
  'queue',
  'priority',
  'webhook',
  'message',
)

export const policyFields: Fields<PolicyChange> = onlyNames('attemptTimeoutMs', 'retry')

export const redriveFields: Fields<RedriveOptions> = {
  ...overrideFields,
  ...policyFields,
  at: elsewhere,
  force: toggle,
  newIdempotencyKey: toggle,
  ...changeFields,
}
