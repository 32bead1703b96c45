// The bank of mutants: what one is, and how it gets into a text.
// Owns: looking one up, and the rule that its place is found exactly once.
//   MUTANT-1. There is no switch in the code itself: a bug lives only in a process that asked for
//       it.
//   MUTANT-2. A bug whose place is not found exactly once is stale, and everything fails until it
//       fits.

import { apiMutants } from './api-mutants.ts'
import { catalogMutants } from './catalog-mutants.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { codecMutants } from './codec-mutants.ts'
import { creationIndexMutants } from './creation-index-mutants.ts'
import { deliveryMutants } from './delivery-mutants.ts'
import { machineCommandMutants } from './machine-command-mutants.ts'
import { machineMutants } from './machine-mutants.ts'
import { machineTimeMutants } from './machine-time-mutants.ts'
import type { Mutant } from './mutant.ts'
import { nodeMutants } from './node-mutants.ts'
import { raftCoreMutants } from './raft-core-mutants.ts'
import { raftHostMutants } from './raft-host-mutants.ts'
import { scheduleMutants } from './schedule-mutants.ts'
import { schedulerMutants } from './scheduler-mutants.ts'
import { sdkMutants } from './sdk-mutants.ts'
import { shardMutants } from './shard-mutants.ts'
import { stateFormatMutants } from './state-format-mutants.ts'
import { storageMutants } from './storage-mutants.ts'
import { taskApiMutants } from './task-api-mutants.ts'

export const mutants: readonly Mutant[] = [
  ...apiMutants,
  ...catalogMutants,
  ...clusterMutants,
  ...codecMutants,
  ...creationIndexMutants,
  ...deliveryMutants,
  ...machineCommandMutants,
  ...machineMutants,
  ...machineTimeMutants,
  ...nodeMutants,
  ...raftCoreMutants,
  ...raftHostMutants,
  ...scheduleMutants,
  ...schedulerMutants,
  ...sdkMutants,
  ...shardMutants,
  ...stateFormatMutants,
  ...storageMutants,
  ...taskApiMutants,
]

export function findMutant(id: string): Mutant {
  const found = mutants.find((mutant) => mutant.id === id)
  if (found === undefined) throw new Error(`no mutant is called ${id}`)
  return found
}

export function plant({ id, file, find, replace }: Mutant, text: string): string {
  const parts = text.split(find)
  if (parts.length !== 2) {
    throw new Error(`mutant ${id} is stale: its text stands ${parts.length - 1} times in ${file}`)
  }
  return parts.join(replace)
}
