// fast-check arbitraries for signals, which both tasks and the buffered runs of schedules hold.

import type * as fc from '#fast-check'
import type { Signal, SignalSender } from '#machine'
import { bytes, complete, natural, text } from './random-values.ts'

export const sender: fc.Arbitrary<SignalSender> = complete({ actor: text, requestHash: natural })

export const signal: fc.Arbitrary<Signal> = complete<Signal>({
  name: text,
  result: bytes,
  sender,
  arrivedAtMs: natural,
})
