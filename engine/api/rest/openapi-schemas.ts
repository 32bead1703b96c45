// Builds the JSON Schemas of protobuf messages for the OpenAPI document. They describe the JSON
// that proto/json.ts writes and proto/json-input.ts reads. The schemas allow additional properties,
// so that a client can read the responses of a later version.

import protobuf from 'protobufjs'
import { behaviorOf, readApiComments } from '#proto'

export type Schema = Readonly<Record<string, unknown>>

export const schemaNamed = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` })

const unsigned32 = { type: 'integer', format: 'int64', minimum: 0, maximum: 0xffff_ffff }

/** The schemas of scalars, and of the well-known messages that appear as strings in JSON. */
const plain: Readonly<Record<string, Schema>> = {
  string: { type: 'string' },
  bool: { type: 'boolean' },
  bytes: { type: 'string', format: 'byte', contentEncoding: 'base64' },
  double: { type: 'number', format: 'double' },
  int32: { type: 'integer', format: 'int32' },
  uint32: unsigned32,
  fixed32: unsigned32,
  int64: { type: 'string', format: 'int64', pattern: '^-?[0-9]+$' },
  uint64: { type: 'string', format: 'uint64', pattern: '^[0-9]+$' },
  '.google.protobuf.Timestamp': { type: 'string', format: 'date-time' },
  '.google.protobuf.Duration': { type: 'string', examples: ['90s', '1.5s'] },
  '.google.protobuf.FieldMask': { type: 'string', examples: ['priority,labels.team'] },
}

/** Returns the field's message type if it appears as an object in JSON. */
export function objectTypeOf({ resolvedType }: protobuf.Field): protobuf.Type | undefined {
  const isObject = resolvedType instanceof protobuf.Type && !(resolvedType.fullName in plain)
  return isObject ? resolvedType : undefined
}

const behaviors: Readonly<Record<string, Schema>> = {
  OUTPUT_ONLY: { readOnly: true },
  INPUT_ONLY: { writeOnly: true },
}

/** Collects the schemas that the document refers to. */
export class Schemas {
  readonly byName: Record<string, Schema> = {}
  private readonly comments = readApiComments()

  /**
   * Returns the .proto comment of a type or field as Markdown. `<` is escaped outside code spans,
   * since a renderer would hide `<name>` as an HTML tag.
   */
  commentOf(fullName: string): string {
    const comment = this.comments[fullName.slice(1)] ?? ''
    return comment.replace(/`[^`]*`|</g, (found) => (found === '<' ? '\\<' : found))
  }

  /** Registers the schema of a message or an enum, and returns a reference to it. */
  registerType(type: protobuf.Type | protobuf.Enum): Schema {
    // An Any occurs only among the details of an error.
    if (type.fullName === '.google.protobuf.Any') return schemaNamed('ErrorDetail')
    const name = type.fullName === '.google.rpc.Status' ? 'RpcStatus' : type.name
    if (!(name in this.byName)) {
      // Reserve the name first, so that a recursive message does not cause endless recursion.
      this.byName[name] = {}
      this.byName[name] =
        type instanceof protobuf.Enum
          ? this.buildEnumSchema(type)
          : this.buildObjectSchema(type, type.fieldsArray)
    }
    return schemaNamed(name)
  }

  /**
   * Registers the schema of a request body, and returns a reference to it. `fields` are the
   * request's fields that are not in the URL path.
   */
  registerBody(type: protobuf.Type, fields: readonly protobuf.Field[], required: string[]): Schema {
    const schema = this.buildObjectSchema(type, fields)
    this.byName[type.name] = required.length === 0 ? schema : { ...schema, required }
    return schemaNamed(type.name)
  }

  /** Builds the schema of a field's value, without a description. */
  buildValueSchema(field: protobuf.Field): Schema {
    const { resolvedType, type } = field
    const one =
      plain[resolvedType?.fullName ?? type] ?? (resolvedType && this.registerType(resolvedType))
    if (one === null) throw new Error(`${field.fullName}: ${type} has no JSON Schema`)
    if (field.map) return { type: 'object', additionalProperties: one }
    return field.repeated ? { type: 'array', items: one } : one
  }

  describeField(field: protobuf.Field): string {
    const rivals = (field.partOf?.oneof ?? []).filter((name) => name !== field.name)
    const notes = [
      behaviorOf(field) === 'REQUIRED' ? 'Required.' : '',
      this.commentOf(field.fullName),
      behaviorOf(field) === 'IMMUTABLE' ? 'Cannot be changed later.' : '',
      rivals.length > 0 ? `Not together with \`${rivals.join('`, `')}\`.` : '',
    ]
    return notes.filter(Boolean).join(' ')
  }

  private buildObjectSchema(type: protobuf.Type, fields: readonly protobuf.Field[]): Schema {
    const properties = fields.flatMap((field) => {
      const description = this.describeField(field)
      const schema = {
        ...this.buildValueSchema(field),
        description,
        ...behaviors[String(behaviorOf(field))],
      }
      return [[field.name, schema] as const, ...buildBytesShorthands(field)]
    })
    const description = this.commentOf(type.fullName)
    return { type: 'object', description, properties: Object.fromEntries(properties) }
  }

  private buildEnumSchema({ fullName, values }: protobuf.Enum): Schema {
    const names = Object.keys(values)
    const items = names.map((name) => `- \`${name}\`: ${this.commentOf(`${fullName}.${name}`)}`)
    const description = `${this.commentOf(fullName)}\n\n${items.join('\n')}`
    return { type: 'string', description, enum: names }
  }
}

function buildBytesShorthands({
  name,
  type,
  repeated,
}: protobuf.Field): (readonly [string, Schema])[] {
  if (type !== 'bytes' || repeated) return []
  const instead = (what: string): Schema => ({
    description: `Instead of \`${name}\`: ${what}. It also sets an empty \`contentType\`.`,
    writeOnly: true,
  })
  return [
    [`${name}Text`, { type: 'string', ...instead('text, stored as UTF-8') }],
    [`${name}Json`, instead('any JSON value, stored as its text')],
  ]
}
