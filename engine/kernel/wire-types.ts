// Messages of the API as the server writes them, and those that define a task as its parser accepts
// them. Both are derived from the generated types.

import type { StateRetention } from '#machine'
import type { MessageOutputs } from '#proto'
import type { WireTimestamp } from './wire-time.ts'

/**
 * A message that the server writes. It has every field, even one at its default: TypeScript lets
 * an unknown key pass in many places, and a misspelt field is then noticed as a missing one.
 */
export type Output<Name extends keyof MessageOutputs> = Written<MessageOutputs[Name]>

type Written<T> = T extends Uint8Array
  ? Uint8Array
  : T extends object
    ? { readonly [Field in keyof T]: Written<T[Field]> }
    : T

/** Every field is optional, and an enum may hold any name, so the parser must check both. */
type Unchecked<T> = T extends string
  ? string
  : T extends Uint8Array
    ? Uint8Array
    : T extends { seconds: string; nanos: number }
      ? WireTimestamp
      : T extends readonly (infer Item)[]
        ? readonly Unchecked<Item>[]
        : string extends keyof T
          ? T
          : { [Field in keyof T]?: Unchecked<T[Field]> }

export type WireTarget = Unchecked<MessageOutputs['Target']>
export type WireWebhook = NonNullable<WireTarget['webhook']>
export type WireMessage = NonNullable<WireTarget['queue']>
export type WireRetryPolicy = Unchecked<MessageOutputs['RetryPolicy']>
export type WireRetryRule = Unchecked<MessageOutputs['RetryRule']>
export type WireJitter = Unchecked<MessageOutputs['Jitter']>

export interface WireTask extends Unchecked<MessageOutputs['Task']> {
  /** From the task's queue and namespace, by state. Not a field of the API. */
  inheritedRetentions?: readonly StateRetention[]
}
