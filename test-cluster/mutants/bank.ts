// Lists all mutants. A mutant is a deliberate bug that some test must detect.

import { hash } from 'node:crypto'
import { apiMutants } from './api-mutants.ts'
import { archiveMutants } from './archive-mutants.ts'
import { backgroundMutants } from './background-mutants.ts'
import { backlogMutants } from './backlog-mutants.ts'
import { catalogMutants } from './catalog-mutants.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { codecMutants } from './codec-mutants.ts'
import { connectionLimitMutants } from './connection-limit-mutants.ts'
import { countingMutants } from './counting-mutants.ts'
import { creationIndexMutants } from './creation-index-mutants.ts'
import { deliveryMutants } from './delivery-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { leaseMutants } from './lease-mutants.ts'
import { machineCommandMutants } from './machine-command-mutants.ts'
import { machineMutants } from './machine-mutants.ts'
import { machineTimeMutants } from './machine-time-mutants.ts'
import type { Mutant } from './mutant.ts'
import { nodeMutants } from './node-mutants.ts'
import { pairMutants } from './pair-mutants.ts'
import { peakMutants } from './peak-mutants.ts'
import { raftCoreMutants } from './raft-core-mutants.ts'
import { raftHostMutants } from './raft-host-mutants.ts'
import { scheduleMutants } from './schedule-mutants.ts'
import { scheduleRunMutants } from './schedule-run-mutants.ts'
import { schedulerMutants } from './scheduler-mutants.ts'
import { sdkMutants } from './sdk-mutants.ts'
import { shardMutants } from './shard-mutants.ts'
import { stallMutants } from './stall-mutants.ts'
import { stateFormatMutants } from './state-format-mutants.ts'
import { storageMutants } from './storage-mutants.ts'
import { taskApiMutants } from './task-api-mutants.ts'

export const mutants: readonly Mutant[] = [
  ...apiMutants,
  ...archiveMutants,
  ...catalogMutants,
  ...clusterMutants,
  ...codecMutants,
  ...connectionLimitMutants,
  ...countingMutants,
  ...creationIndexMutants,
  ...deliveryMutants,
  ...groupMutants,
  ...leaseMutants,
  ...machineCommandMutants,
  ...machineMutants,
  ...machineTimeMutants,
  ...nodeMutants,
  ...pairMutants,
  ...backgroundMutants,
  ...peakMutants,
  ...backlogMutants,
  ...raftCoreMutants,
  ...raftHostMutants,
  ...scheduleMutants,
  ...scheduleRunMutants,
  ...schedulerMutants,
  ...sdkMutants,
  ...shardMutants,
  ...stallMutants,
  ...stateFormatMutants,
  ...storageMutants,
  ...taskApiMutants,
]

export function findMutant(id: string): Mutant {
  const found = mutants.find((mutant) => mutant.id === id)
  if (found === undefined) throw new Error(`no mutant is called ${id}`)
  return found
}

/**
 * Returns every nth mutant, starting at the kth, for a `part` of the form `k/n`. Sorting by a hash
 * of the id spreads the slow mutants over the parts.
 */
export function mutantsOfPart(part: string): readonly Mutant[] {
  const [k = 0, n = 0] = /^(\d+)\/(\d+)$/.exec(part)?.slice(1).map(Number) ?? []
  if (k < 1 || k > n) throw new Error(`PART is "${part}": give k/n with k from 1 to n, as in 3/16`)
  return mutants
    .map((mutant) => ({ mutant, key: hash('sha256', mutant.id) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .filter((_, at) => at % n === k - 1)
    .map(({ mutant }) => mutant)
}
