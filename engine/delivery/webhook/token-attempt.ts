// An attempt whose request carries a token of an OAuth 2 server.
// Owns: the second request after the receiver refused a token, which may have been withdrawn before
// its end.  Does not: fetch tokens (oauth-tokens.ts), send (webhook.ts).

import type { AttemptReport, RunningAttempt, WebhookAttempt } from '../attempt.ts'
import { lineWaitMsMax } from './delivery.ts'

/** Less time than this is not worth another request. */
const secondMsMin = 100

type Done = (report: AttemptReport) => void

export interface TokenRequest extends RunningAttempt {
  /** What it was sent with. */
  readonly token: string
}

/**
 * Sends it, and once more with a new token after an answer 401. Both together end when one alone
 * would have: the lease does not last longer.
 */
export function sendWithToken(
  attempt: WebhookAttempt,
  done: Done,
  parts: {
    readonly monotonicMs: () => number
    readonly send: (attempt: WebhookAttempt, done: Done) => TokenRequest
    readonly refused: (token: string) => void
  },
): RunningAttempt {
  const endMs = parts.monotonicMs() + attempt.timeoutMs + lineWaitMsMax
  let running = parts.send(attempt, (report) => {
    if (report.status === 401) parts.refused(running.token)
    // It may wait for a connection as long as for its answer.
    const timeoutMs = Math.floor((endMs - parts.monotonicMs()) / 2)
    if (report.status !== 401 || timeoutMs < secondMsMin) done(report)
    else running = parts.send({ ...attempt, timeoutMs }, done)
  })
  return { cut: (why) => running.cut(why) }
}
