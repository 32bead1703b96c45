// Raises a shard's feature level when the upgrade that brings it is finalized (APPLY-2).

import { latestLevel, type Machine } from '#machine'
import { planOf, type WorkPlan } from './work-plan.ts'

export function planLevel(machine: Machine, isAllowed?: () => boolean): WorkPlan | undefined {
  if (machine.level >= latestLevel || isAllowed?.() !== true) return undefined
  return planOf([{ type: 'RaiseLevel', level: latestLevel }])
}
