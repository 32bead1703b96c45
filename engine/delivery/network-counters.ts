// Counts connections and lookups for the metrics. They happen on several threads, so the counters
// are in shared memory, which a thread inherits from the one that starts it.

import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const events = [
  'plainConnection',
  'tlsConnection',
  'nameFound',
  'nameUnknown',
  'lookupFailed',
  'systemLookup',
] as const
type NetworkEvent = (typeof events)[number]

const key = 'schedd network counters'
const inherited = getEnvironmentData(key) as SharedArrayBuffer | undefined
const counts = new BigInt64Array(inherited ?? new SharedArrayBuffer(8 * events.length))
setEnvironmentData(key, counts.buffer)

export function countNetworkEvent(event: NetworkEvent): void {
  Atomics.add(counts, events.indexOf(event), 1n)
}

export function readNetworkCount(event: NetworkEvent): number {
  return Number(Atomics.load(counts, events.indexOf(event)))
}
