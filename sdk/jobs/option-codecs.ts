// Checks the value of a job's option, and converts it to what the plain client takes. For example,
// '90s' becomes 90000 and 'buffer-one' becomes 'BUFFER_ONE'. The tables in generated-options.ts
// assign one of these codecs to each option.

import { isTemporalDuration } from '../../proto/index.ts'
import type { Catchup, RetryInput } from '../generated/types.ts'
import { type Check, type Fields, flag, listOf, oneOf, shape } from '../base/shape.ts'
import { explainBullmqOptions } from './bullmq-names.ts'
import { type Duration, parseDurationOption } from './durations.ts'
import { toPlainStyle, toUpperCaseChoice } from './job-style.ts'

export interface Codec {
  readonly check: Check
  /** Converts a value that has passed `check`. */
  readonly convert: (value: never, name: string) => unknown
}

/** For each of the `Options`, the field of the plain client's `Input` that it sets. */
export type OptionTable<Options, Input> = {
  readonly [Name in keyof Options]-?: { readonly field: keyof Input; readonly codec: Codec }
}

export function collectChecks<Options, Input>(table: OptionTable<Options, Input>): Fields<Options> {
  const rows = Object.entries<{ readonly codec: Codec }>(table)
  return Object.fromEntries(rows.map(([name, { codec }]) => [name, codec.check])) as Fields<Options>
}

/** Converts the options that are both in the table and set, and ignores all other properties. */
export function convertOptions<Options, Input>(
  table: OptionTable<Options, Input>,
  options: NoInfer<Options>,
): Input {
  const input: Partial<Record<keyof Input, unknown>> = {}
  for (const name in table) {
    const { field, codec } = table[name]
    if (options[name] !== undefined) input[field] = codec.convert(options[name] as never, name)
  }
  return input as Input
}

export const unchanged = (check: Check): Codec => ({ check, convert: (value) => value })

/** Accepts an object that `plain` checks, in the spelling of jobs or of the plain client. */
export const nested = (plain: Check): Codec => ({
  check: (value, name) => plain(toPlainStyle(value, plain, name), name),
  convert: (value, name) => toPlainStyle(value, plain, name),
})

/** Accepts a whole jitter, or only its maximum. */
export function jitter(plain: Check): Codec {
  const { check, convert } = nested(plain)
  const expand = (value: unknown) =>
    typeof value === 'object' && !isTemporalDuration(value) ? value : { max: value }
  return {
    check: (value, name) => check(expand(value), name),
    convert: (value, name) => convert(expand(value) as never, name),
  }
}

export const duration: Codec = {
  check: (value, name) => void parseDurationOption(value as Duration, name),
  convert: parseDurationOption,
}

export const durations: Codec = {
  check: listOf(duration.check),
  convert: (values: readonly Duration[], name) =>
    values.map((value) => parseDurationOption(value, name)),
}

export const interval: Codec = {
  check: duration.check,
  convert: (value: Duration, name) => [{ everyMs: parseDurationOption(value, name) }],
}

export const choice = (...words: readonly string[]): Codec => ({
  check: oneOf(...words),
  convert: toUpperCaseChoice,
})

/** False is sent explicitly, or the server would take the guarantee from the job's declaration. */
export const atMostOnce: Codec = {
  check: flag,
  convert: (isSet: boolean) => (isSet ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE'),
}

export function retry<Options extends object>(table: OptionTable<Options, RetryInput>): Codec {
  return {
    check: explainBullmqOptions(shape<Options>(collectChecks(table))),
    convert(options: Options): RetryInput {
      const policy = convertOptions(table, options)
      // An empty list of waits means "no retries". The server cannot distinguish it from an unset
      // list, and would apply the queue's retries.
      return policy.waitsMs?.length === 0 ? { maxAttempts: 1, ...policy } : policy
    },
  }
}

/** Accepts a whole catch-up policy, or only its mode. */
export function catchup(table: OptionTable<{ readonly mode?: unknown }, Catchup>): Codec {
  const checkPolicy = shape(collectChecks(table))
  return {
    check: (value, name) =>
      (typeof value === 'string' ? table.mode.codec.check : checkPolicy)(value, name),
    convert: (value: string | object) =>
      convertOptions(table, typeof value === 'string' ? { mode: value } : value),
  }
}
