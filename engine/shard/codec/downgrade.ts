// Rolling upgrades: fits commands to the cluster's feature level. An older node would ignore a
// field that it does not know, and its replicas would diverge (TOPOLOGY-17). The levels of commands
// and fields stand in their layouts.

import { SchedulerError } from '#engine/kernel/errors'
import {
  type CommandFields,
  commandFromFields,
  commandLayouts,
  commandToFields,
} from './command-codec.ts'
import { filterFields, newestLevelIn } from './field-levels.ts'

const newestLevel = newestLevelIn(Object.values(commandLayouts))

/**
 * The commands without the fields that came after `level`. If one of those must not be dropped, or
 * a command itself came later, the refusal of them all.
 */
export function downgrade(
  commands: readonly CommandFields[],
  level: number,
): readonly CommandFields[] | SchedulerError {
  if (level >= newestLevel) return commands
  let tooNew: string | undefined
  const known = commands.map((fields) => {
    const command = commandFromFields(fields)
    const layout = commandLayouts[command.type]
    if (layout.since > level) tooNew ??= command.type
    const kept = filterFields(layout.shape, command, ({ since, isDroppable }, name) => {
      if (since > level && !isDroppable) tooNew ??= `${name} in ${command.type}`
      return since <= level
    })
    return kept === command ? fields : commandToFields(kept)
  })
  if (tooNew === undefined) return known
  const remedy = 'upgrade all nodes, then run "schedctl cluster finalize"'
  return new SchedulerError('UPGRADE_NOT_FINALIZED', `${tooNew} is new in this version: ${remedy}`)
}
