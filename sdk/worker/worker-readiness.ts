// Explains why a worker takes no tasks. The Python and Go clients use the same sentences.

import type { SchedulerError } from '../base/errors.ts'
import type { WorkerHealth } from './worker-types.ts'

/** Adds the reason to an unready worker's health. `failure` is its last failure to reach a node. */
export function addReason(health: WorkerHealth, failure: SchedulerError | undefined): WorkerHealth {
  const { status } = health
  return status === 'ready' ? health : { ...health, reason: explain(status, failure) }
}

function explain(status: WorkerHealth['status'], failure: SchedulerError | undefined): string {
  if (status === 'stopping') return 'the worker is stopping, and takes no new tasks'
  if (status === 'stuck') return 'handlers that ignore their abort hold all slots of a pool'
  if (failure === undefined) return 'the worker is waiting for its first answer from a node'
  return `no node accepts the worker: ${failure.code}: ${failure.message}`
}
