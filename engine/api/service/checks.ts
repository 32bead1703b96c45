// Request checks that the resource and cluster services share.

import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { checkText } from '../request/policy-input.ts'
import { checkNamespace } from '../request/validate.ts'

/** Runs checks, and throws INVALID_ARGUMENT with all their violations. */
export function runValidation<T>(checks: (v: Violations) => T): T {
  const v = new Violations()
  const value = checks(v)
  v.check()
  return value
}

/** Returns a required message. Throws at once if it is absent or `v` already has violations. */
export function required<M>(v: Violations, field: string, message: M | null): M {
  if (message === null) v.add(field, 'is required')
  v.check()
  return message as M
}

/** Validates a namespace, and also accepts '-', which means all namespaces. */
export function checkNamespaceOrAll(v: Violations, namespace: string): string {
  return namespace === '-' ? '-' : checkNamespace(v, 'namespace', namespace)
}

export function checkResourceId(v: Violations, field: string, id: string): void {
  if (!namePatterns.resourceId.test(id)) v.add(field, 'must be 1 to 100 of [A-Za-z0-9_.-]')
}

type PauseInfo = MessageOutputs['PauseInfo']

/** Validates a request to pause or drain, and returns the record to store. */
export function checkPause(v: Violations, request: Partial<PauseInfo>, nowMs: number): PauseInfo {
  const { reason = '', until = null } = request
  checkText({ v, field: 'reason' }, reason, apiLimits.reasonCharsMax)
  if ((timestampMs(until) ?? Infinity) <= nowMs) {
    v.add('until', 'must be in the future; leave it unset to pause until somebody resumes')
  }
  return { reason, until, pausedBy: '', pauseTime: toTimestamp(nowMs) }
}
