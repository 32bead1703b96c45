// JSON Schemas of messages, in the forms that proto/json.ts writes and proto/json-input.ts reads.
// Objects stay open to other properties: a client must be able to read a later version's answers.

import protobuf from 'protobufjs'
import { behaviorOf, readApiComments } from '#proto'

export type Schema = Readonly<Record<string, unknown>>

export const schemaNamed = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` })

const unsigned32 = { type: 'integer', format: 'int64', minimum: 0, maximum: 0xffff_ffff }

/** Scalars, and the messages that JSON writes as strings. */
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

/** The field's message, if JSON writes it as an object. */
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

  /** In Markdown, which would take `<name>` outside of code for an HTML tag and hide it. */
  commentOf(fullName: string): string {
    const comment = this.comments[fullName.slice(1)] ?? ''
    return comment.replace(/`[^`]*`|</g, (found) => (found === '<' ? '\\<' : found))
  }

  /** A reference to the schema of a message or an enum. */
  of(type: protobuf.Type | protobuf.Enum): Schema {
    // An Any occurs only among the details of an error.
    if (type.fullName === '.google.protobuf.Any') return schemaNamed('ErrorDetail')
    const name = type.fullName === '.google.rpc.Status' ? 'RpcStatus' : type.name
    if (!(name in this.byName)) {
      // The name is taken first, since a message may contain itself.
      this.byName[name] = {}
      this.byName[name] =
        type instanceof protobuf.Enum ? this.enumOf(type) : this.objectOf(type, type.fieldsArray)
    }
    return schemaNamed(name)
  }

  /** A reference to the schema of a request's body, which lacks the fields of the path. */
  ofBody(type: protobuf.Type, fields: readonly protobuf.Field[], required: string[]): Schema {
    const schema = this.objectOf(type, fields)
    this.byName[type.name] = required.length === 0 ? schema : { ...schema, required }
    return schemaNamed(type.name)
  }

  /** The type of a field, without its description. */
  ofValue(field: protobuf.Field): Schema {
    const { resolvedType, type } = field
    const one = plain[resolvedType?.fullName ?? type] ?? (resolvedType && this.of(resolvedType))
    if (one === null) throw new Error(`${field.fullName}: ${type} has no JSON Schema`)
    if (field.map) return { type: 'object', additionalProperties: one }
    return field.repeated ? { type: 'array', items: one } : one
  }

  descriptionOf(field: protobuf.Field): string {
    const rivals = (field.partOf?.oneof ?? []).filter((name) => name !== field.name)
    const notes = [
      behaviorOf(field) === 'REQUIRED' ? 'Required.' : '',
      this.commentOf(field.fullName),
      behaviorOf(field) === 'IMMUTABLE' ? 'Cannot be changed later.' : '',
      rivals.length > 0 ? `Not together with \`${rivals.join('`, `')}\`.` : '',
    ]
    return notes.filter(Boolean).join(' ')
  }

  private objectOf(type: protobuf.Type, fields: readonly protobuf.Field[]): Schema {
    const properties = fields.flatMap((field) => {
      const description = this.descriptionOf(field)
      const schema = {
        ...this.ofValue(field),
        description,
        ...behaviors[String(behaviorOf(field))],
      }
      return [[field.name, schema] as const, ...shorthandsOf(field)]
    })
    const description = this.commentOf(type.fullName)
    return { type: 'object', description, properties: Object.fromEntries(properties) }
  }

  private enumOf({ fullName, values }: protobuf.Enum): Schema {
    const names = Object.keys(values)
    const items = names.map((name) => `- \`${name}\`: ${this.commentOf(`${fullName}.${name}`)}`)
    const description = `${this.commentOf(fullName)}\n\n${items.join('\n')}`
    return { type: 'string', description, enum: names }
  }
}

function shorthandsOf({ name, type, repeated }: protobuf.Field): (readonly [string, Schema])[] {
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
