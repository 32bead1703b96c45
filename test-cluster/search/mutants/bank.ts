// Lists all mutants. A mutant is a deliberate bug that some test must detect. Each is an exact patch
// that a refactoring has to update, so we keep them only where a missed bug would lose a task or
// fire it early: in Raft, storage, the state machine and the clock quorum.

import { clockQuorumMutants } from './clock-quorum-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { leaseMutants } from './lease-mutants.ts'
import { machineMutants } from './machine-mutants.ts'
import { machineCommandMutants } from './machine-command-mutants.ts'
import { machineTimeMutants } from './machine-time-mutants.ts'
import type { Mutant } from './mutant.ts'
import { raftCoreMutants } from './raft-core-mutants.ts'
import { raftHostMutants } from './raft-host-mutants.ts'
import { scheduleRunMutants } from './schedule-run-mutants.ts'
import { stepMutants } from './step-mutants.ts'
import { storageMutants } from './storage-mutants.ts'

export const mutants: readonly Mutant[] = [
  ...clockQuorumMutants,
  ...groupMutants,
  ...leaseMutants,
  ...machineMutants,
  ...machineCommandMutants,
  ...machineTimeMutants,
  ...raftCoreMutants,
  ...raftHostMutants,
  ...scheduleRunMutants,
  ...stepMutants,
  ...storageMutants,
]

export function findMutant(id: string): Mutant {
  const found = mutants.find((mutant) => mutant.id === id)
  if (found === undefined) throw new Error(`no mutant is called ${id}`)
  return found
}
