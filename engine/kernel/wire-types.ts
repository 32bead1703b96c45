// Variants of the API's generated message types: a strict one for the responses that the server
// builds, and a loose one for task definitions that have not been validated yet.

import type { StateRetention } from '#machine'
import type { MessageOutputs } from '#proto'
import type { WireTimestamp } from './wire-time.ts'

/**
 * A message that the server builds. Every field is required, even at its default value. TypeScript
 * accepts unknown keys in many places, so this is what catches a misspelt field: the correct one is
 * then missing.
 */
export type Output<Name extends keyof MessageOutputs> = Written<MessageOutputs[Name]>

type Written<T> = T extends Uint8Array
  ? Uint8Array
  : T extends object
    ? { readonly [Field in keyof T]: Written<T[Field]> }
    : T

/** Unvalidated input. Every field is optional, and an enum may hold any string. */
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
  /** The retention per final state from the task's queue and namespace. It is not an API field. */
  inheritedRetentions?: readonly StateRetention[]
  /**
   * The task as its creator sent it. It is present only if the task belongs to a declared job,
   * whose policy the other fields then include. It is not an API field either.
   */
  asGiven?: WireTask
  /** A warning, if several applications declare the task's job and disagree about its policy. */
  jobDispute?: string | undefined
}
