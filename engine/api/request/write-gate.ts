// Refuses writes during a cutover, in which the cluster's last backup becomes a new cluster.
//   CUTOVER-1. A node that has applied a pause which refuses writes acknowledges no write. A backup
//       that begins after every node has confirmed that pause holds all that was acknowledged.
//
// The shards go on with their own work, such as creating the runs of schedules. Nobody was promised
// that work, and the new cluster does it again.

import { refusesWrites } from '#engine/catalog/cluster-pause'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { SchedulerError } from '#engine/kernel/errors'
import { propertiesOf } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'

/** Runs a write, unless the cluster refuses writes. */
export type WriteGate = <Result>(write: () => Promise<Result>) => Promise<Result>

export function createWriteGate(store: { readonly table: ResourceReader }): WriteGate {
  // A write that was in flight when the pause arrived may have committed after its shard's backup.
  const acknowledge = <Result>(result: Result): Result => {
    if (!refusesWrites(store.table)) return result
    const message =
      'the cluster began to refuse writes during this one: repeat it with the same request_id'
    throw new SchedulerError('OUTCOME_UNKNOWN', message)
  }
  return (write) =>
    refusesWrites(store.table) ? Promise.reject(buildRefusal()) : write().then(acknowledge)
}

export function withWriteGate(handlers: Handlers, gate: WriteGate): Handlers {
  const entries = Object.entries(handlers).map(([path, handler]): [string, Handler] => [
    path,
    propertiesOf(path).isGated ? (request, call) => gate(() => handler(request, call)) : handler,
  ])
  return Object.fromEntries(entries)
}

/** The code is OVERLOADED, because every released client waits and retries after that one. */
function buildRefusal(): SchedulerError {
  const message = 'an operator has paused the cluster, and it refuses writes: try again later'
  const metadata = { limit: 'writes_refused' }
  return new SchedulerError('OVERLOADED', message, { metadata, retryAfterMs: 1_000 })
}
