// Finds the optional fields of a value, with the feature levels that their layouts declare.

import { type Field, type Introduction, partsOf, type Shape } from './layout.ts'

type Keeps = (field: Introduction, name: string) => boolean
type Properties = Readonly<Record<string, unknown>>

/** A copy without the optional fields that are not kept, at any depth; or the value itself. */
export function filterFields<T>(shape: Shape, value: T, keeps: Keeps): T {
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

/** The highest level of these commands, and of any field within them. */
export function newestLevelIn(commands: readonly (Field & Introduction)[]): number {
  const parts = new Set<Field>(commands)
  // The loop also visits what it adds.
  for (const { shape } of parts) for (const part of partsOf(shape)) parts.add(part)
  const levels = [...parts].map((part) => part.optional?.since ?? 0)
  return Math.max(...levels, ...commands.map(({ since }) => since))
}
