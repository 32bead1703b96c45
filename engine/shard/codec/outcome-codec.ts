// The layout of the lists in which a schedule keeps the outcomes of its removed runs.

import {
  endReasons,
  failureKinds,
  isSameSpec,
  type OccurrenceOutcome,
  type OutcomeError,
  type OutcomeList,
  type SkippedRange,
} from '#machine'
import { taskState } from './definition-codec.ts'
import {
  bytes,
  flag,
  listOf,
  number,
  oneOf,
  optional,
  packr,
  recordLayout,
  text,
} from './layout.ts'
import { skipReason, source } from './schedule-codec.ts'

const since = 17

const error = recordLayout<OutcomeError>(3, {
  kind: oneOf(failureKinds, 'failure kind'),
  status: number,
  type: text,
})

const range = recordLayout<SkippedRange>(3, {
  firstMs: number,
  count: number,
  times: optional(bytes, { since }),
})

const outcome = recordLayout<OccurrenceOutcome>(15, {
  nominalMs: number,
  state: taskState,
  endReason: oneOf(endReasons, 'end reason'),
  endedAtMs: number,
  source,
  attemptCount: number,
  isPassedOver: optional(flag, { since, bit: 1 }),
  isRerun: optional(flag, { since, bit: 2 }),
  hasLateSuccess: optional(flag, { since, bit: 4 }),
  skipReason: optional(skipReason, { since }),
  error: optional(error, { since }),
  range: optional(range, { since }),
  pauseReason: optional(text, { since }),
  missedCount: optional(number, { since }),
  listedTimes: optional(listOf(number), { since }),
})

export const outcomeList = recordLayout<OutcomeList>(4, {
  key: text,
  scheduleNumber: number,
  outcomes: listOf(outcome),
  forgottenUntilMs: number,
})

/**
 * Stands for the spec of the previous range. An hourly schedule that leaves out weekends has a
 * range for every week, and the spec is several times as large as the rest of an outcome.
 */
const repeatedSpec = new Uint8Array(0)

export function encodeOutcomeList(list: OutcomeList): Uint8Array {
  const outcomes = replaceSpecs(list.outcomes, (times, previous) =>
    isSameSpec(times, previous) ? repeatedSpec : times,
  )
  return packr.pack(outcomeList.encode({ ...list, outcomes }))
}

export function decodeOutcomeList(stored: Uint8Array): OutcomeList {
  const list = outcomeList.decode(packr.unpack(stored))
  list.outcomes = replaceSpecs(list.outcomes, (times, previous) =>
    times.length === 0 ? (previous ?? times) : times,
  )
  return list
}

/** Replaces the spec of each range. `previous` is the last spec before it that was not empty. */
function replaceSpecs(
  outcomes: readonly OccurrenceOutcome[],
  replace: (times: Uint8Array, previous: Uint8Array | undefined) => Uint8Array,
): OccurrenceOutcome[] {
  let previous: Uint8Array | undefined
  return outcomes.map((one) => {
    if (one.range?.times === undefined) return one
    const times = replace(one.range.times, previous)
    if (one.range.times.length > 0) previous = one.range.times
    return { ...one, range: { ...one.range, times } }
  })
}
