// A receiver's state as the dashboard names it. Pure.

import { word } from './format.ts'
import type { Message } from './messages.ts'

/** The API calls a receiver ok until most attempts fail. Green has to mean more than that. */
const flakyShareMin = 0.1
const flakyFailuresMin = 3

export function receiverState({ state, attemptCount, failureCount }: Message<'Receiver'>): string {
  const name = word(state, 'RECEIVER_STATE')
  const failuresMin = Math.max(flakyFailuresMin, flakyShareMin * Number(attemptCount ?? 0))
  return name === 'ok' && Number(failureCount ?? 0) >= failuresMin ? 'flaky' : name
}
