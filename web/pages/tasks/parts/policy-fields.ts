// The form fields that give existing tasks a new timeout or retry policy.

import type { Field, Values } from '#web/controls/form'
import { parseLimitField } from '#web/controls/form-input'
import type { CommandOptions } from '#web/text/schedctl'

const look = { hint: 'unchanged', isHalf: true }

export const policyFields: readonly Field[] = [
  { name: 'attemptTimeout', label: 'Timeout of an attempt', hint: 'unchanged, or such as 2m' },
  { name: 'maxAttempts', label: 'Attempts at most', ...look },
  { name: 'maxAge', label: 'Give up after', ...look },
  { name: 'minBackoff', label: 'First backoff', ...look },
  { name: 'maxBackoff', label: 'Longest backoff', ...look },
]

/** Returns the fields that are filled in. They have the names of schedctl's options. */
export function readPolicyOptions(values: Values): CommandOptions & Values {
  const entries = policyFields.map(({ name }) => [name, values[name]?.trim() ?? ''] as const)
  return Object.fromEntries(entries.filter(([, text]) => text !== ''))
}

/** Builds the fields of a request, or returns undefined if the form changes no policy. */
export function buildPolicyChange(values: Values): object | undefined {
  const { attemptTimeout, ...retry } = readPolicyOptions(values)
  if (Object.keys(retry).length === 0) return attemptTimeout ? { attemptTimeout } : undefined
  const maxAttempts = parseLimitField('maxAttempts', values['maxAttempts'])
  return { attemptTimeout, retryPolicy: { ...retry, maxAttempts } }
}
