// Raises a shard's feature level when the upgrade that brings it is finalized (APPLY-2).

import { commandToFields } from '#engine/shard/codec/command-codec'
import { latestLevel, type Machine } from '#machine'
import { itemBytes, type WorkPlan } from './work-plan.ts'

export function planLevel(machine: Machine, isAllowed?: () => boolean): WorkPlan | undefined {
  if (machine.level >= latestLevel || isAllowed?.() !== true) return undefined
  const commands = [commandToFields({ type: 'RaiseLevel', level: latestLevel })]
  return { commands, bytes: itemBytes, settle: () => {} }
}
