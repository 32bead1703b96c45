// The ProtoJSON form of the generated message types: times, durations and bytes are strings, and
// unset fields are omitted.

import type { MessageOutputs } from './gen/types.ts'

type Json<M> = M extends { readonly seconds: string; readonly nanos: number }
  ? string
  : M extends Uint8Array
    ? string
    : M extends readonly (infer Item)[]
      ? readonly Json<Item>[]
      : M extends object
        ? { readonly [Field in keyof M]?: Json<NonNullable<M[Field]>> }
        : M

export type Message<Name extends keyof MessageOutputs> = Json<MessageOutputs[Name]>
