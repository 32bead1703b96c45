// Derives from the protos which fields each SDK type has, and under which names. A Shape describes
// a message, a Member one of its fields, and a Choice an enum. By default a field keeps its name in
// camelCase, and a Duration gets the suffix `Ms`. exceptions.ts lists the deviations.

import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { enumParts, views } from './exceptions.ts'
import { isLateField } from './late-fields.ts'
import type { Rule, View } from './view.ts'

export const projectRoot: string = join(import.meta.dirname, '../..')

/** Whether a type is passed to the SDK or returned by it. */
export type Direction = 'input' | 'output'

export interface Shape extends View {
  /** The shape's key in `views`, from which the names of its generated functions are derived. */
  readonly key: string
  readonly type: protobuf.Type
  readonly input: string
  readonly output: string
}

export interface Member extends Rule {
  readonly name: string
  readonly field: protobuf.Field
  /** The field's path in an update mask. */
  readonly path: string
}

export interface Choice {
  readonly name: string
  readonly comment: string
  readonly prefix: string
  /** Maps each value's name, without the enum's prefix, to its comment. */
  readonly values: ReadonlyMap<string, string>
  /** What the unspecified value means, if its comment names another value. */
  readonly fallback: string | undefined
}

export function readSchema(): protobuf.Root {
  const folders = ['proto', 'node_modules/protobufjs'].map((name) => join(projectRoot, name))
  const root = new protobuf.Root()
  root.resolvePath = (_origin, target) =>
    folders.map((folder) => join(folder, target)).find((path) => existsSync(path)) ?? target
  const files = globSync('sched/v1/*.proto', { cwd: join(projectRoot, 'proto') })
  root.loadSync(files, { alternateCommentMode: true }).resolveAll()
  return root
}

export function resolveShape(root: protobuf.Root, key: string): Shape {
  const view = views[key] ?? {}
  const type = root.lookupType(`sched.v1.${view.message ?? key}`)
  const unknown = Object.keys(view.fields ?? {}).find((name) => !(name in type.fields))
  if (unknown !== undefined) throw new Error(`exceptions.ts: ${type.name} has no field ${unknown}`)
  return { input: `${key}Input`, output: key, ...view, key, type }
}

export const nestedShape = ({ field, as }: Member): Shape =>
  resolveShape(field.root, as ?? field.resolvedType?.name ?? '')

export const isDuration = ({ type }: protobuf.Field): boolean => type.endsWith('.Duration')
export const isTime = ({ type }: protobuf.Field): boolean => type.endsWith('.Timestamp')
export const snakeCase = (name: string): string => name.replace(/\B[A-Z]/g, '_$&').toLowerCase()

/** Returns a member for each field of the message that the SDK exposes in this direction. */
export function ownMembers(shape: Shape, direction: Direction): Member[] {
  return shape.type.fieldsArray.flatMap((field) => {
    const given = shape.fields?.[field.name] ?? {}
    const rule = typeof given === 'string' ? { name: given } : given
    const behaviors = (field.parsedOptions ?? []).flatMap(Object.values)
    const isOtherWay =
      direction === 'input'
        ? behaviors.includes('OUTPUT_ONLY') || field.name === 'etag'
        : behaviors.includes('INPUT_ONLY')
    if ((isOtherWay && rule.omit !== false) || rule.omit === true || rule.omit === direction)
      return []
    return {
      name: field.name + (isDuration(field) ? 'Ms' : ''),
      path: snakeCase(field.name),
      required: behaviors.includes('REQUIRED'),
      fixed: behaviors.includes('IMMUTABLE'),
      ...(direction === 'output' && isLateField(field) && { optional: true }),
      ...rule,
      ...rule[direction],
      field,
    }
  })
}

/** Returns the name of the type in which the SDK returns the message. */
export function nameReturnedType(shape: Shape): string {
  const hasSubtype = ownMembers(shape, 'output').some((member) => member.returned)
  return hasSubtype ? `Returned${shape.output}` : shape.output
}

/** Returns all properties of the SDK type, including the fields of flattened nested messages. */
export function allMembers(shape: Shape, direction: Direction): Member[] {
  const members = ownMembers(shape, direction).flatMap((member) => {
    if (!member.flat) return member
    const inner = allMembers(nestedShape(member), direction)
    return inner.map((one) => ({ ...one, path: `${member.path}.${one.path}` }))
  })
  const order = shape.order?.split(/\s+/) ?? []
  const rank = ({ name }: Member): number => [...order, name].indexOf(name)
  return members.sort((a, b) => rank(a) - rank(b))
}

export function resolveChoice({ field, as }: Member): Choice | undefined {
  const type = field.resolvedType
  if (!(type instanceof protobuf.Enum)) return undefined
  const name = as ?? type.name
  const prefix = `${snakeCase(type.name).toUpperCase()}_`
  const all = Object.keys(type.values)
    .slice(1)
    .map((value) => [value.slice(prefix.length), type.comments[value] ?? ''] as const)
  const values = new Map(all.filter(([value]) => enumParts[name]?.(value) ?? true))
  const meant = type.comments[`${prefix}UNSPECIFIED`]?.replace(/\.$/, '') ?? ''
  const fallback = values.has(meant) ? meant : undefined
  return { name, comment: type.comment ?? '', prefix, values, fallback }
}

/** The field's comment, with the SDK's names for the fields that it mentions. */
export function buildFieldComment(member: Member, shape: Shape, direction: Direction): string {
  const { field } = member
  const isCopy = field.comment === 'As in Task.'
  const { comment } = (isCopy && field.root.lookupType('sched.v1.Task').fields[field.name]) || field
  const siblings = ownMembers(shape, direction)
  return (member.doc ?? comment ?? '').replace(/`([a-z]+(?:_[a-z]+)*)`/g, (whole, word: string) => {
    const sibling = siblings.find((one) => snakeCase(one.field.name) === word && !one.flat)
    return sibling === undefined ? whole : `\`${sibling.name}\``
  })
}
