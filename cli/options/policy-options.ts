// The options that give existing tasks a new timeout or retry policy.

import type { Task } from '#proto'
import { offeredFields } from '#proto/fields'
import { type FieldOptions, parseFieldOptions } from './field-options.ts'
import { tableOptions } from './table-options.ts'

export const policyOptions: FieldOptions = tableOptions(
  offeredFields('Task').filter(({ path }) => /^(?:attemptTimeout|retryPolicy)/.test(path)),
)

/** Returns only the fields whose options were given. */
export function parsePolicyChange(options: object): Pick<Task, 'attemptTimeout' | 'retryPolicy'> {
  return parseFieldOptions(policyOptions, options).message
}
