// Checks and converts the options that give existing tasks a new timeout or retry policy.

import type { MessageInputs } from '../../proto/index.ts'
import { wireDuration } from '../base/wire-values.ts'
import type { PolicyChange } from '../calls/client-types.ts'
import { checkRetryInput } from '../generated/checks.ts'
import { retryPolicyToWire } from '../generated/to-wire.ts'

export function toWirePolicy({
  attemptTimeoutMs,
  retry,
}: PolicyChange): Pick<MessageInputs['Task'], 'attemptTimeout' | 'retryPolicy'> | null {
  if ((attemptTimeoutMs ?? retry) === undefined) return null
  if (retry) checkRetryInput(retry, 'retry')
  return {
    attemptTimeout: wireDuration(attemptTimeoutMs, 'attemptTimeoutMs'),
    retryPolicy: retry ? retryPolicyToWire(retry, 'retry') : null,
  }
}
