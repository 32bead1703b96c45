// Gives an existing task a new timeout or retry policy. Redrives, reruns and bulk updates share
// these rules.

import type { OperationRequest } from '#engine/catalog/operation-record'
import { Violations } from '#engine/kernel/violations'
import { durationMs } from '#engine/kernel/wire-time'
import type { WireRetryPolicy } from '#engine/kernel/wire-types'
import { decodeSpec, encodeSpec, specToWire, withSpec } from '#engine/shard/codec/task-spec'
import { retryToWire } from '#engine/shard/task-output'
import type { TaskDefinition } from '#machine'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import { checkDuration, hasBackoff } from '#engine/api/request/policy-input'
import { parseRetryPolicy, unsetDerivedDefaults } from '#engine/api/request/retry-input'

export type PolicyChange = Pick<MessageOutputs['Task'], 'attemptTimeout' | 'retryPolicy'>

const timeoutRange = {
  min: apiLimits.attemptTimeoutMsMin,
  max: apiLimits.attemptTimeoutWorkerMsMax,
}

export function changesPolicy({ attemptTimeout, retryPolicy }: PolicyChange): boolean {
  return Boolean(attemptTimeout ?? retryPolicy)
}

export function checkPolicyChange(v: Violations, path: string, change: PolicyChange): void {
  checkDuration({ v, field: `${path}attempt_timeout` }, change.attemptTimeout, timeoutRange)
  parseRetryPolicy(change.retryPolicy, { violations: v, path, nowMs: 0 })
}

/**
 * Says why the new timeout does not suit a task, if it does not. The limit depends on the kind of
 * target, so a request for many tasks cannot be checked for it in advance.
 */
export function findTimeoutProblem(
  { extra }: TaskDefinition,
  change: PolicyChange,
): string | undefined {
  const maxMs = apiLimits.attemptTimeoutPushMsMax
  if (extra?.handler !== undefined || (durationMs(change.attemptTimeout) ?? 0) <= maxMs)
    return undefined
  return `the timeout of a webhook or a broker message can be at most ${maxMs / 60_000} minutes`
}

/** Encodes a change for storage in the details of a long-running operation. */
export function encodePolicyChange({ attemptTimeout, retryPolicy }: PolicyChange): {
  policy: Uint8Array
} {
  return { policy: apiCodec('Task').encode({ attemptTimeout, retryPolicy }) }
}

export function readPolicyChange({ details }: OperationRequest): PolicyChange {
  return apiCodec('Task').decode(details['policy'] as Uint8Array)
}

/** Applies a change that has already been validated. The settings that it leaves unset stay. */
export function withPolicy(definition: TaskDefinition, change: PolicyChange): TaskDefinition {
  const attemptTimeoutMs = durationMs(change.attemptTimeout) ?? definition.attemptTimeoutMs
  if (!change.retryPolicy) return { ...definition, attemptTimeoutMs }
  const current = retryToWire(definition, specToWire(definition.spec).retryPolicy) ?? {}
  const merged = unsetDerivedDefaults(editRetryPolicy(current, change.retryPolicy), current)
  const retryPolicy = reconcileBackoffs(merged, change.retryPolicy)
  const retry = parseRetryPolicy(retryPolicy, { violations: new Violations(), path: '', nowMs: 0 })
  // The spec holds the parts of the policy that the state machine does not read, such as its rules.
  const spec = encodeSpec({ ...decodeSpec(definition.spec), retryPolicy: null }, { retryPolicy })
  return { ...withSpec(definition, decodeSpec(spec)), attemptTimeoutMs, retry }
}

/**
 * Replaces the fields that are given. As in UpdateTask, a backoff removes a list of waits and keeps
 * the limits, whereas a new list describes all retries, including how many there are.
 */
function editRetryPolicy(current: WireRetryPolicy, given: WireRetryPolicy): WireRetryPolicy {
  const timing = given.waits?.length ? { waits: given.waits } : current
  const jitter = given.jitter ?? timing.jitter
  const edited: Required<Omit<WireRetryPolicy, 'jitter' | '_jitter'>> = {
    maxAttempts: given.maxAttempts || (timing.maxAttempts ?? 0),
    maxAge: given.maxAge ?? timing.maxAge ?? null,
    minBackoff: given.minBackoff ?? timing.minBackoff ?? null,
    maxBackoff: given.maxBackoff ?? timing.maxBackoff ?? null,
    backoffMultiplier: given.backoffMultiplier || (timing.backoffMultiplier ?? 0),
    waits: hasBackoff(given) ? [] : (timing.waits ?? []),
    ignoreRetryAfter: given.ignoreRetryAfter === true || current.ignoreRetryAfter === true,
    maxRetryAfter: given.maxRetryAfter ?? current.maxRetryAfter ?? null,
    rules: given.rules?.length ? given.rules : (current.rules ?? []),
  }
  return jitter === undefined ? edited : { ...edited, jitter }
}

/** If a new bound of the backoff crosses the task's other bound, that one moves along. */
function reconcileBackoffs(merged: WireRetryPolicy, given: WireRetryPolicy): WireRetryPolicy {
  const [minMs = 0, maxMs = Infinity] = [merged.minBackoff, merged.maxBackoff].map(durationMs)
  const bound = given.minBackoff ?? given.maxBackoff ?? null
  return minMs <= maxMs ? merged : { ...merged, minBackoff: bound, maxBackoff: bound }
}
