// Lists all mutants. A mutant is a deliberate bug that some test must detect.

import { apiMutants } from './api-mutants.ts'
import { archiveMutants } from './archive-mutants.ts'
import { backgroundMutants } from './background-mutants.ts'
import { backlogMutants } from './backlog-mutants.ts'
import { catalogMutants } from './catalog-mutants.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { codecMutants } from './codec-mutants.ts'
import { connectionLimitMutants } from './connection-limit-mutants.ts'
import { contentMutants } from './content-mutants.ts'
import { countingMutants } from './counting-mutants.ts'
import { creationIndexMutants } from './creation-index-mutants.ts'
import { deliveryMutants } from './delivery-mutants.ts'
import { dispatchGatewayMutants } from './dispatch-gateway-mutants.ts'
import { dispatchMatcherMutants } from './dispatch-matcher-mutants.ts'
import { dispatchPassMutants } from './dispatch-pass-mutants.ts'
import { dispatchOrderMutants } from './dispatch-order-mutants.ts'
import { dispatchPermitMutants } from './dispatch-permit-mutants.ts'
import { dispatchTakerMutants } from './dispatch-taker-mutants.ts'
import { dispatchExecutorMutants } from './dispatch-executor-mutants.ts'
import { dispatchHostMutants } from './dispatch-host-mutants.ts'
import { dispatchSlotMutants } from './dispatch-slot-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { jobProcessMutants } from './job-process-mutants.ts'
import { leaseMutants } from './lease-mutants.ts'
import { limitMutants } from './limit-mutants.ts'
import { machineCommandMutants } from './machine-command-mutants.ts'
import { machineMutants } from './machine-mutants.ts'
import { machineTimeMutants } from './machine-time-mutants.ts'
import type { Mutant } from './mutant.ts'
import { nodeMutants } from './node-mutants.ts'
import { pairMutants } from './pair-mutants.ts'
import { peakMutants } from './peak-mutants.ts'
import { raftCoreMutants } from './raft-core-mutants.ts'
import { raftHostMutants } from './raft-host-mutants.ts'
import { repairMutants } from './repair-mutants.ts'
import { rewindMutants } from './rewind-mutants.ts'
import { scheduleMutants } from './schedule-mutants.ts'
import { scheduleRunMutants } from './schedule-run-mutants.ts'
import { schedulerMutants } from './scheduler-mutants.ts'
import { sdkMutants } from './sdk-mutants.ts'
import { shardMutants } from './shard-mutants.ts'
import { stallMutants } from './stall-mutants.ts'
import { stateFormatMutants } from './state-format-mutants.ts'
import { stepMutants } from './step-mutants.ts'
import { storageMutants } from './storage-mutants.ts'
import { taskApiMutants } from './task-api-mutants.ts'

export const mutants: readonly Mutant[] = [
  ...apiMutants,
  ...archiveMutants,
  ...catalogMutants,
  ...clusterMutants,
  ...codecMutants,
  ...connectionLimitMutants,
  ...contentMutants,
  ...repairMutants,
  ...rewindMutants,
  ...stepMutants,
  ...countingMutants,
  ...creationIndexMutants,
  ...deliveryMutants,
  ...dispatchPassMutants,
  ...dispatchGatewayMutants,
  ...dispatchMatcherMutants,
  ...dispatchTakerMutants,
  ...dispatchExecutorMutants,
  ...dispatchHostMutants,
  ...dispatchSlotMutants,
  ...groupMutants,
  ...jobProcessMutants,
  ...leaseMutants,
  ...limitMutants,
  ...dispatchOrderMutants,
  ...dispatchPermitMutants,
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
