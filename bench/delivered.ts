// Checks the webhook receiver's records of a benchmark run for lost, early and unexpected
// deliveries.

import type { ReceiverStats } from '../test-cluster/rig/receiver/receiver.ts'
import type { Exactness } from './id-bitmap.ts'
import { describeFaults } from './scenario.ts'
import type { Sink } from './sink.ts'
import type { Refusal } from './subject.ts'

export interface DueIds {
  readonly prefix: string
  readonly count: number
  readonly suffixes?: readonly string[]
  /**
   * The tasks whose creation was not acknowledged. They do not count as lost if they never arrive.
   */
  readonly refused?: readonly Refusal[]
}

export interface Delivered {
  readonly stats: ReceiverStats
  readonly exactness: Exactness
  /** Descriptions of lost, early or unexpected deliveries. Any of these makes the run invalid. */
  readonly faults: readonly string[]
}

const namedMax = 5

export async function checkDeliveries(sink: Sink, ids: DueIds): Promise<Delivered> {
  const { prefix, count, suffixes = [''], refused = [] } = ids
  const stats = await sink.stats()
  const options = { suffixes, namedMax: refused.length + namedMax }
  const found = await sink.exactness(prefix, count, options)
  const unconfirmed = new Set(refused.map(({ taskId }) => taskId))
  const named = found.firstLost.filter((taskId) => !unconfirmed.has(taskId))
  const missing = found.firstLost.length - named.length
  const exactness = { ...found, lost: found.lost - missing, firstLost: named.slice(0, namedMax) }
  const early = stats.early > 0 ? [`${stats.early} deliveries were early`] : []
  return { stats, exactness, faults: [...describeFaults(exactness), ...early] }
}
