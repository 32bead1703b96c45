// Writes gen/field-types.ts: what the schema says about the fields that a caller can set.
// It is small enough for the browser and for the start of schedctl.

import protobuf from 'protobufjs'
import { rootMessageNames } from './resources.ts'

export function fieldTypesSource(root: protobuf.Root): string {
  const messages = new Set(rootMessageNames.map((name) => root.lookupType(`sched.v1.${name}`)))
  const lines: string[] = []
  // The loop also visits the messages that it adds.
  for (const message of messages) {
    lines.push(`  ${message.name}: {`)
    for (const field of message.fieldsArray.filter((one) => !hasBehavior(one, 'OUTPUT_ONLY'))) {
      const type = field.resolvedType
      if (type instanceof protobuf.Type && type.parent === message.parent) messages.add(type)
      lines.push(`    ${field.name}: ${JSON.stringify(describeFieldType(field))},`)
    }
    lines.push('  },')
  }
  return ['export const fieldTypes = {', ...lines, '} as const', ''].join('\n')
}

const hasBehavior = (field: protobuf.Field, behavior: string): boolean =>
  field.options?.['(google.api.field_behavior)'] === behavior

/** Describes a field in the form of `FieldType` in field-list.ts. */
function describeFieldType(field: protobuf.Field): object {
  const { resolvedType } = field
  const type = {
    type: field.map ? 'map' : (resolvedType?.name ?? field.type),
    isList: field.repeated || undefined,
    isInOneof: (field.partOf?.oneof.length ?? 0) > 1 || undefined,
    isImmutable: hasBehavior(field, 'IMMUTABLE') || hasBehavior(field, 'INPUT_ONLY') || undefined,
  }
  if (!(resolvedType instanceof protobuf.Enum)) return type
  const [unspecified = '', ...names] = Object.keys(resolvedType.values)
  const prefix = unspecified.replace(/UNSPECIFIED$/, '')
  return { ...type, type: 'enum', prefix, values: names.map((name) => name.slice(prefix.length)) }
}
