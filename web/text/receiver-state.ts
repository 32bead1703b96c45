// Derives the state that the dashboard shows for a receiver, which is a webhook host or a broker.

import { formatEnum } from './format.ts'
import type { Message } from '../messages.ts'

/**
 * The API reports a receiver as ok until most attempts fail. The dashboard shows it as "flaky"
 * instead of green once this share of attempts has failed.
 */
const flakyShareMin = 0.1
const flakyFailuresMin = 3

export function receiverState({ state, attemptCount, failureCount }: Message<'Receiver'>): string {
  const name = formatEnum(state, 'RECEIVER_STATE')
  const failuresMin = Math.max(flakyFailuresMin, flakyShareMin * Number(attemptCount ?? 0))
  return name === 'ok' && Number(failureCount ?? 0) >= failuresMin ? 'flaky' : name
}
