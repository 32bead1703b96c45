// Builds sample measurements of a task in the queue `shop/mail`, for tests of metrics and
// statistics.

import type { AttemptOutcome, Measurement } from '#machine'
import { encodeSpec } from '../codec/task-spec.ts'

const task = { key: 'shop/t', queue: 'mail' }

export function started(delayMs: number): Measurement {
  return { ...task, type: 'started', delayMs }
}

export function attempted(
  url: string,
  durationMs = 1,
  outcome: AttemptOutcome = 'SUCCEEDED',
): Measurement & { type: 'attempted' } {
  const target = { webhook: { url, method: 1, headers: {} } }
  const content = { payload: new Uint8Array(), contentType: '', labels: {}, metadata: {} }
  const definition = { spec: encodeSpec({ target, ...content }) }
  const result = { outcome, durationMs, endedAtMs: 0, error: '', isRetried: false }
  return { ...task, ...result, type: 'attempted', definition }
}
