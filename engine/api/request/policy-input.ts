// Validation of retry, rate, retention and dead-letter policies (sched/v1/policy.proto).
// It checks ranges and fills in no defaults: a task inherits unset fields one by one.

import type { Violations } from '#engine/kernel/violations'
import { durationMs, type WireTimestamp } from '#engine/kernel/wire-time'
import type { WireRetryPolicy, WireRetryRule } from '#engine/kernel/wire-types'
import { apiLimits, type MessageOutputs } from '#proto'

/** The path of a request field, without a trailing dot, and the collector of validation errors. */
export interface FieldPath {
  readonly v: Violations
  readonly field: string
}

export function subfield({ v, field }: FieldPath, name: string): FieldPath {
  return { v, field: `${field}.${name}` }
}

interface SpanLimits {
  readonly min: number
  readonly max: number
}

export function checkDuration(
  { v, field }: FieldPath,
  value: WireTimestamp | null | undefined,
  { min, max }: SpanLimits,
): void {
  const ms = durationMs(value)
  if (ms === undefined || (Number.isSafeInteger(ms) && ms >= min && ms <= max)) return
  v.add(field, `must be ${min / 1_000}s to ${max / 1_000}s`)
}

export function checkRange(
  { v, field }: FieldPath,
  value: number | string | undefined,
  { min, max }: SpanLimits,
): void {
  const number = Number(value ?? 0)
  if (Number.isFinite(number) && number >= min && number <= max) return
  v.add(field, `must be ${min} to ${max}`)
}

export function checkText({ v, field }: FieldPath, value: string | undefined, max: number): void {
  if ((value ?? '').length <= max && (value ?? '').isWellFormed()) return
  v.add(field, `must have at most ${max} characters`)
}

const hostCharsMax = 253
/** Matches a host name, or a wildcard such as `*.example.com`. */

/** A URL may also have an IPv6 address in brackets, a final dot, or the underscore of a container. */
const allowedHostPattern = /^(?:(?:\*\.)?\w[\w-]*(?:\.\w[\w-]*)*\.?|\[[\da-f:]+\])$/i

export function checkHosts({ v, field }: FieldPath, hosts: readonly string[], max: number): void {
  if (hosts.length > max) v.add(field, `has more than ${max} hosts`)
  for (const [position, host] of hosts.entries()) {
    if (host.length <= hostCharsMax && allowedHostPattern.test(host)) continue
    v.add(`${field}[${position}]`, `"${host}" is not a host, nor *. and a domain`)
  }
}

export function checkRateLimit(path: FieldPath, limit: MessageOutputs['RateLimit'] | null): void {
  if (limit === null) return
  const range = { min: 0, max: apiLimits.dispatchesPerSecondMax }
  checkRange(subfield(path, 'max_dispatches_per_second'), limit.maxDispatchesPerSecond, range)
  checkRange(subfield(path, 'max_burst_size'), limit.maxBurstSize, range)
  checkRange(subfield(path, 'max_concurrent_dispatches'), limit.maxConcurrentDispatches, range)
}

const retryRanges = {
  maxAge: { min: apiLimits.retryAgeMsMin, max: apiLimits.retryAgeMsMax },
  minBackoff: { min: apiLimits.minBackoffMsMin, max: apiLimits.minBackoffMsMax },
  maxBackoff: { min: apiLimits.minBackoffMsMin, max: apiLimits.maxBackoffMsMax },
  multiplier: { min: apiLimits.backoffMultiplierMin, max: apiLimits.backoffMultiplierMax },
  wait: { min: apiLimits.minBackoffMsMin, max: apiLimits.retryWaitMsMax },
  jitter: { min: 0, max: 1 },
  maxRetryAfter: { min: 0, max: apiLimits.maxRetryAfterMsMax },
  ruleBackoff: { min: 0, max: apiLimits.maxBackoffMsMax },
}

export function checkRetryPolicy(path: FieldPath, policy: WireRetryPolicy | null): void {
  if (policy === null) return
  const { v, field } = path
  const { maxAttempts = 0, backoffMultiplier = 0 } = policy
  const { attemptsUnlimited, attemptsMax } = apiLimits
  checkRules(policy.rules ?? [], subfield(path, 'rules'))
  checkDuration(subfield(path, 'max_retry_after'), policy.maxRetryAfter, retryRanges.maxRetryAfter)
  if (!Number.isInteger(maxAttempts) || maxAttempts < -1 || maxAttempts > attemptsMax) {
    const rule = `must be 1 to ${attemptsMax}, or -1 for no bound but max_age`
    v.add(`${field}.max_attempts`, `${rule} (the first try counts)`)
  }
  checkDuration(subfield(path, 'max_age'), policy.maxAge, retryRanges.maxAge)
  if (maxAttempts === attemptsUnlimited && !policy.maxAge) {
    v.add(`${field}.max_age`, 'is required when max_attempts is -1 (no limit)')
  }
  if (backoffMultiplier !== 0) {
    checkRange(subfield(path, 'backoff_multiplier'), backoffMultiplier, retryRanges.multiplier)
  }
  checkRange(subfield(path, 'jitter'), policy.jitter, retryRanges.jitter)
  checkDuration(subfield(path, 'min_backoff'), policy.minBackoff, retryRanges.minBackoff)
  checkDuration(subfield(path, 'max_backoff'), policy.maxBackoff, retryRanges.maxBackoff)
  checkWaits(path, policy)
}

function checkWaits(path: FieldPath, policy: WireRetryPolicy): void {
  const { waits = [] } = policy
  if (waits.length === 0) return
  const { v, field } = subfield(path, 'waits')
  const max = apiLimits.retryWaitCountMax
  if (waits.length > max) {
    v.add(
      field,
      `has ${waits.length} waits, at most ${max}; with more max_attempts the last repeats`,
    )
    return
  }
  for (const [at, wait] of waits.entries()) {
    checkDuration({ v, field: `${field}[${at}]` }, wait, retryRanges.wait)
  }
  if (hasBackoff(policy)) {
    v.add(field, 'replaces min_backoff, max_backoff and backoff_multiplier; give only one kind')
  }
}

/** Returns whether the policy sets exponential backoff, the alternative to a list of waits. */
export function hasBackoff(policy: WireRetryPolicy): boolean {
  return Boolean(policy.minBackoff ?? policy.maxBackoff ?? policy.backoffMultiplier)
}

export function checkRetention(
  path: FieldPath,
  retention: MessageOutputs['RetentionPolicy'] | null,
): void {
  if (retention === null) return
  const counts = { min: 0, max: apiLimits.keptCountMax }
  checkDuration(subfield(path, 'max_age'), retention.maxAge, ages)
  checkRange(subfield(path, 'max_count'), retention.maxCount, counts)
  const named = new Set<string>()
  for (const [i, { state, maxAge }] of retention.byState.entries()) {
    const at = subfield(path, `by_state[${i}]`)
    const field = `${at.field}.state`
    if (!endStates.includes(state)) path.v.add(field, `must be one of ${endStates.join(', ')}`)
    else if (named.has(state)) path.v.add(field, 'is a duplicate; name each state once')
    named.add(state)
    if (maxAge === null) path.v.add(`${at.field}.max_age`, 'is required')
    checkDuration(subfield(at, 'max_age'), maxAge, ages)
  }
}
const ages = { min: 0, max: apiLimits.retentionMsMax }
const endStates: readonly string[] = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED'].map(
  (state) => `TASK_STATE_${state}`,
)

export function checkDeadLetterPolicy(
  path: FieldPath,
  policy: MessageOutputs['DeadLetterPolicy'] | null,
): void {
  if (policy === null) return
  checkDuration(subfield(path, 'retention'), policy.retention, ages)
  const counts = { min: 0, max: apiLimits.deadLetterCountMax }
  checkRange(subfield(path, 'max_count'), policy.maxCount, counts)
}

function checkRules(rules: readonly WireRetryRule[], { v, field }: FieldPath): void {
  if (rules.length > apiLimits.retryRuleCountMax) {
    v.add(field, `has ${rules.length} rules, at most ${apiLimits.retryRuleCountMax} are allowed`)
    return
  }
  for (const [position, rule] of rules.entries())
    checkRule(rule, { v, field: `${field}[${position}]` })
}

function checkRule(rule: WireRetryRule, { v, field }: FieldPath): void {
  const { httpStatuses = [], kinds = [], errorTypes = [], action } = rule
  if (httpStatuses.length + kinds.length + errorTypes.length === 0) {
    v.add(field, 'matches nothing: give http_statuses, kinds or error_types')
  }
  for (const { first = 0, last = 0 } of httpStatuses) {
    const isRange = first >= 100 && first <= 599 && (last === 0 || (last >= first && last <= 599))
    if (!isRange) v.add(`${field}.http_statuses`, 'must be ranges within 100 to 599')
  }
  for (const kind of kinds) {
    const isKind = typeof kind === 'string' && kind !== 'FAILURE_KIND_UNSPECIFIED'
    if (!isKind) v.add(`${field}.kinds`, `${kind} is not a kind of failure`)
  }
  if (errorTypes.length > apiLimits.retryRuleErrorTypeCountMax) {
    v.add(`${field}.error_types`, `has more than ${apiLimits.retryRuleErrorTypeCountMax} entries`)
  }
  for (const type of errorTypes) {
    if (type === '' || type.length > apiLimits.errorTypeCharsMax) {
      v.add(`${field}.error_types`, `must have 1 to ${apiLimits.errorTypeCharsMax} characters`)
    }
  }
  if (typeof action === 'number') v.add(`${field}.action`, `${String(action)} is not an action`)
  checkDuration({ v, field: `${field}.backoff` }, rule.backoff, retryRanges.ruleBackoff)
}
