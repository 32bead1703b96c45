// Plans the command that raises a shard's feature level to the cluster's. The level decides which
// rules the state machine follows, and raising it through the log makes all replicas switch at the
// same entry (APPLY-2). The cluster's level stays below this build's until an upgrade is finalized.
//   MIGRATION-4. A shard below `minimumLevel` gets no other command, and answers no call. That
//       holds for old data, for a restored backup, and for a new shard, which starts at level 0.

import { latestLevel, minimumLevel } from '#base/feature-levels'
import type { Machine } from '#machine'
import { createPlan, type WorkPlan } from '#engine/dispatch/pass/work-plan'

export function planLevel(machine: Machine, clusterLevel: () => number): WorkPlan | undefined {
  if (machine.level >= latestLevel) return undefined
  const level = Math.min(clusterLevel(), latestLevel)
  if (level < minimumLevel || level <= machine.level) return undefined
  return createPlan([{ type: 'RaiseLevel', level }])
}
