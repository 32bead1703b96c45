// Measures the signals that a task holds beside its steps, for limits, quotas and memory.

import type { TaskExtra } from './records.ts'

interface Holder {
  readonly extra?: Pick<TaskExtra, 'earlySignals'> | undefined
}

/** The approximate size of a signal without its texts. */
const signalBytes = 48

export function measureEarlyValues({ extra }: Holder): number {
  return extra?.earlySignals?.reduce((sum, { result }) => sum + result.length, 0) ?? 0
}

export function measureEarlySignals({ extra }: Holder): number {
  if (extra?.earlySignals === undefined) return 0
  return extra.earlySignals.reduce(
    (sum, { name, result, sender }) =>
      sum + signalBytes + name.length + result.length + sender.actor.length,
    0,
  )
}
