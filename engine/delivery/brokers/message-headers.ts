// What a message says of its attempt.
// Owns: the names, which are a webhook's, so that one receiver serves both.  Does not: know how a
// broker carries them (the drivers).
//   A user's header never replaces one of ours.

import type { MessageAttempt } from '../attempt.ts'
import { isReservedHeader } from '../webhook/request-headers.ts'

/** Without the content type: some brokers have a place of its own for it. */
export function messageHeaders(attempt: MessageAttempt): Record<string, string> {
  const { message, scheduleId } = attempt
  const headers: Record<string, string> = {
    'idempotency-key': attempt.taskId,
    'task-attempt': `${attempt.attempt}`,
    'task-fencing-token': `${attempt.token}`,
    'scheduled-time': new Date(attempt.scheduledMs).toISOString(),
  }
  if (scheduleId !== '') headers['schedule-id'] = scheduleId
  const { traceparent = '', tracestate = '' } = message.trace ?? {}
  if (traceparent !== '') headers['traceparent'] = traceparent
  if (tracestate !== '') headers['tracestate'] = tracestate
  for (const [name, value] of Object.entries(message.headers)) {
    if (!isReservedHeader(name.toLowerCase())) headers[name] = value
  }
  return headers
}
