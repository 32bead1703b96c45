// Adapts commands to the cluster's feature level during a rolling upgrade. An older node would
// ignore a field that it does not know, and its replicas would diverge (TOPOLOGY-17). Each command
// and field declares the level that introduced it in its layout.

import { latestLevel } from '#base/feature-levels'
import { SchedulerError } from '#engine/kernel/errors'
import {
  type CommandFields,
  commandFromFields,
  commandLayouts,
  commandToFields,
  levelsIn,
} from './command-codec.ts'
import type { Field, Introduction, Shape } from './layout.ts'

/**
 * Removes the fields that are newer than `level` from the commands. If such a field must not be
 * dropped, or a command itself is too new, it returns an error that refuses the whole batch.
 */
export function downgrade(
  commands: readonly CommandFields[],
  level: number,
): readonly CommandFields[] | SchedulerError {
  if (level >= latestLevel) return commands
  const highest = 31 - Math.clz32(levelsIn(commands))
  if (highest <= level) return commands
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

type Keeps = (field: Introduction, name: string) => boolean
type Properties = Readonly<Record<string, unknown>>

/**
 * Copies a value without the optional fields that `keeps` rejects, at any depth. If nothing is
 * removed, the value itself is returned.
 */
function filterFields<T>(shape: Shape, value: T, keeps: Keeps): T {
  if (value === undefined) return value
  if (shape.type === 'orNone') return filterFields(shape.item.shape, value, keeps)
  if (shape.type === 'union') {
    const member = shape.byType[(value as Properties)['type'] as string] as Field
    return filterFields(member.shape, value, keeps)
  }
  if (shape.type === 'list') {
    const items = value as readonly unknown[]
    const kept = items.map((item) => filterFields(shape.item.shape, item, keeps))
    return kept.every((item, at) => Object.is(item, items[at])) ? value : (kept as T)
  }
  if (shape.type !== 'record') return value
  let result = value
  for (const name in shape.fields) {
    const field = shape.fields[name] as Field
    const own = (value as Properties)[name]
    if (own === undefined) continue
    const isKept = field.optional === undefined || keeps(field.optional, name)
    const kept = isKept ? filterFields(field.shape, own, keeps) : undefined
    if (!Object.is(kept, own)) result = { ...result, [name]: kept }
  }
  return result
}
