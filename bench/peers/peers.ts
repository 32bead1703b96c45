// Lists the other schedulers (peers) that the benchmarks can compare with schedd.

import { bullMq, replicatedBullMq } from './bullmq.ts'
import { graphileWorker } from './graphile-worker.ts'
import type { Peer } from './peer.ts'

export const peers: readonly Peer[] = [
  bullMq('always'),
  bullMq('everysec'),
  replicatedBullMq,
  graphileWorker,
]
