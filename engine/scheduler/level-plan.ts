// Raises a shard's feature level to the level that is in force in the cluster (APPLY-2). That is
// below this build's level until the upgrade is finalized.

import { latestLevel, type Machine } from '#machine'
import { planOf, type WorkPlan } from './work-plan.ts'

/** Nodes below this level do not know the command `RaiseLevel`. */
const raisedSince = 10

export function planLevel(machine: Machine, clusterLevel?: () => number): WorkPlan | undefined {
  if (machine.level >= latestLevel || clusterLevel === undefined) return undefined
  const level = Math.min(clusterLevel(), latestLevel)
  if (level < raisedSince || level <= machine.level) return undefined
  return planOf([{ type: 'RaiseLevel', level }])
}
