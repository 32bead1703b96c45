// Builds the context for a test that calls a worker's handler directly, without a cluster. Unlike
// an object literal, such a test keeps working when the context gains a member.

import { randomUUID } from 'node:crypto'
import type { WorkerContext } from '#sdk'

const discard = (): void => {}

/**
 * Returns the context of a first attempt that is never aborted, and that has an idempotency key of
 * its own. It discards progress and log lines. `overrides` replaces any of its members.
 */
export function testWorkerContext(overrides: Partial<WorkerContext> = {}): WorkerContext {
  return {
    signal: new AbortController().signal,
    stopping: new AbortController().signal,
    attemptNumber: 1,
    lastAttempt: false,
    idempotencyKey: randomUUID(),
    fencingToken: overrides.attemptNumber ?? 1,
    heartbeat: discard,
    progress: discard,
    log: { debug: discard, info: discard, warning: discard, error: discard },
    ...overrides,
  }
}
