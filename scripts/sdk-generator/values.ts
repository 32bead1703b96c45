// Generates the SDK's source text for one proto field: its TypeScript type, its run-time check, and
// its conversions to and from the wire format.

import {
  type Choice,
  resolveChoice,
  type Direction,
  isDuration,
  isTime,
  type Member,
  nestedShape,
  ownMembers,
  type Shape,
} from './model.ts'

/**
 * For each scalar proto type: the TypeScript type, the check, and the value sent when it is unset.
 */
const scalars: Readonly<Record<string, readonly [type: string, check: string, zero: string]>> = {
  string: ['string', 'text', "''"],
  bytes: ['Uint8Array', 'elsewhere', 'noBytes'],
  bool: ['boolean', 'flag', 'false'],
  double: ['number', 'number', '0'],
  int32: ['number', 'whole', '0'],
  uint32: ['number', 'whole', '0'],
  int64: ['number', 'whole', '0'],
  uint64: ['number', 'whole', '0'],
}

const isSpan = ({ field }: Member): boolean => isTime(field) || isDuration(field)
const lowerFirst = (name: string): string => name.replace(/^./, (first) => first.toLowerCase())

export const isMessage = (member: Member): boolean =>
  !(member.field.type in scalars) && !isSpan(member) && resolveChoice(member) === undefined

export const nameWriter = ({ key }: Shape): string => `${lowerFirst(key)}ToWire`
export const nameReader = ({ key }: Shape): string => `${lowerFirst(key)}Of`
export const namePathTable = ({ key }: Shape): string => `${lowerFirst(key)}Paths`

export function generateType(member: Member, direction: Direction): string {
  const { field } = member
  if (member.type !== undefined) return member.type
  if (field.map) return 'Readonly<Record<string, string>>'
  let type = scalars[field.type]?.[0] ?? resolveChoice(member)?.name ?? 'number'
  if (isTime(field)) type = direction === 'input' ? 'TimeInput' : 'Date'
  if (isMessage(member)) {
    const shape = nestedShape(member)
    type = shape[direction] + (direction === 'input' && shape.shorthand ? ' | string' : '')
  }
  return field.repeated ? `readonly (${type})[]` : type
}

/** Whether the field can be undefined in a result. */
export function mayBeUnset(member: Member): boolean {
  const { field } = member
  if (member.or !== undefined) return member.or === 'undefined'
  if (member.always || field.repeated || field.map) return false
  return field.partOf !== null || (field.resolvedType !== null && !resolveChoice(member)?.fallback)
}

export function generateCheck(member: Member): string {
  const { field } = member
  if (member.check !== undefined) return member.check
  if (field.map) return 'texts'
  const choice = resolveChoice(member)
  let check = scalars[field.type]?.[1] ?? 'elsewhere'
  if (choice !== undefined)
    check = `oneOf(${[...choice.values.keys()].map((v) => `'${v}'`).join()})`
  if (isMessage(member)) check = `check${nestedShape(member).input}`
  return field.repeated ? `listOf(${check})` : check
}

/**
 * Whether the shape's conversion function needs the path of its input as a parameter, so that an
 * error about an invalid time or duration can name the field.
 */
export function needsPlace(shape: Shape): boolean {
  const needs = (member: Member): boolean =>
    isSpan(member) || (isMessage(member) && needsPlace(nestedShape(member)))
  return !shape.isArgument && ownMembers(shape, 'input').some(needs)
}

/**
 * Generates the expression that converts an input field to its wire value. `place` is the field's
 * path for error messages, written as the contents of a template literal.
 */
export function generateWrite(member: Member, place: string): string {
  const { field } = member
  const value = `input.${member.name}`
  const quoted = (text: string): string => (text.includes('$') ? `\`${text}\`` : `'${text}'`)
  const plural = field.repeated ? 's' : ''
  const isGiven = field.partOf !== null
  const choice = resolveChoice(member)
  if (member.code !== undefined) return member.code.replaceAll('VALUE', value)
  if (field.map) return `${value} ?? noTexts`
  if (isSpan(member)) {
    return `wire${isTime(field) ? 'Time' : 'Duration'}${plural}(${value}, ${quoted(place)})`
  }
  if (choice !== undefined) {
    const fallback = member.sendsDefault ? ` ?? '${choice.fallback}'` : ''
    return `wireEnum${plural}('${choice.prefix}', ${value}${fallback})`
  }
  if (!isMessage(member)) {
    if (field.repeated) return `[...(${value} ?? [])]`
    return isGiven ? value : `${value} ?? ${scalars[field.type]?.[2]}`
  }
  const shape = nestedShape(member)
  const call = (one: string, at: string): string =>
    `${nameWriter(shape)}(${one}${needsPlace(shape) ? `, ${quoted(at)}` : ''})`
  if (isGiven) return call(value, place)
  if (!field.repeated) return `${value} ? ${call(value, place)} : null`
  const each = needsPlace(shape)
    ? `(one, i) => ${call('one', `${place}[\${i}]`)}`
    : nameWriter(shape)
  return `${value}?.map(${each}) ?? []`
}

/** Generates the expression that converts a wire field to its value in the SDK. */
export function generateRead(member: Member): string {
  const { field } = member
  const value = `wire.${field.name}`
  const choice = resolveChoice(member)
  if (member.code !== undefined) return member.code.replaceAll('VALUE', value)
  if (choice !== undefined) return readChoice(member, choice, value)
  if (isSpan(member)) {
    const [one, many, zero] = isTime(field)
      ? ['dateOf', 'datesOf', 'new Date(0)']
      : ['msOf', 'durationsOf', '0']
    return field.repeated
      ? `${many}(${value})`
      : `${one}(${value})${member.always ? `?? ${zero}` : ''}`
  }
  if (isMessage(member)) {
    const shape = nestedShape(member)
    const read = nameReader(shape)
    if (field.repeated) return `${value}.map(${read})`
    if (member.always || member.flat) return `${read}(${value} ?? unset('${shape.type.name}'))`
    return `${value} ? ${read}(${value}) : undefined`
  }
  // Bytes are copied, because a view would keep the whole network frame in memory.
  const read = { bytes: 'new Uint8Array', int64: 'Number', uint64: 'Number' }[field.type]
  if (read === undefined) return member.or === undefined ? value : `${value} || ${member.or}`
  if (field.repeated) return `${value}.map((one) => ${read}(one))`
  return `${field.partOf === null ? '' : `${value} === undefined ? undefined : `}${read}(${value})`
}

function readChoice(member: Member, { prefix, fallback }: Choice, value: string): string {
  if (member.field.repeated) {
    const part = member.as === undefined ? '' : ` as ${member.as}`
    return `${value}.map((one) => shortName('${prefix}', one)${part})`
  }
  if (member.always) return `shortName('${prefix}', ${value})`
  return `optionalName('${prefix}', ${value})${fallback === undefined ? '' : ` ?? '${fallback}'`}`
}
