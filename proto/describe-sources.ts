// Extracts comments and protoc-compatible file descriptors from the public .proto files, because
// the run-time schema has neither. Only generate.ts runs this.
//
// The descriptors of protobufjs are unsuitable: they merge a package's files into one, omit
// imports, and rename fields. buf makes exact ones, but a production install does not have it.

import { createRequire } from 'node:module'
import { relative } from 'node:path'
import protobuf from 'protobufjs'
import type { ApiFiles } from './descriptions.ts'

type Definition = protobuf.Type | protobuf.Enum | protobuf.Service
type Plain = Record<string, unknown>

const require = createRequire(import.meta.url)
const healthProto = require.resolve('grpc-health-check/proto/health/v1/health.proto')

/** Field numbers in descriptor.proto; a comment's location is a path of them. */
const at = { message: 4, enum: 5, service: 6, member: 2, nestedMessage: 3, nestedEnum: 4 }

/** Loads and describes the files at `paths`. `root` must be empty, and able to resolve them. */
export function describeSources(
  root: protobuf.Root,
  paths: readonly string[],
): { readonly comments: Record<string, string>; readonly files: ApiFiles } {
  root.loadSync([...paths, healthProto], { keepCase: true, alternateCommentMode: true })
  root.resolveAll()
  const packages = ['sched.v1', 'google.rpc', 'grpc.health.v1']
  const definitions = [
    ...packages.flatMap((name) => (root.lookup(name) as protobuf.Namespace).nestedArray),
    ...['Any', 'Duration', 'FieldMask', 'Timestamp'].map((name) =>
      root.lookupType(`google.protobuf.${name}`),
    ),
  ] as Definition[]
  const descriptor = protobuf.Root.fromJSON(
    require('protobufjs/google/protobuf/descriptor.json') as protobuf.INamespace,
  ).lookupType('google.protobuf.FileDescriptorProto')
  const files = [...Map.groupBy(definitions, findSourceFile)].map(([name, own]) => {
    const file = fileDescriptor(name, own)
    const bytes = descriptor.encode(descriptor.fromObject(file)).finish()
    const symbols = own.flatMap(withMembers).map(nameOf)
    return {
      name,
      imports: file.dependency,
      symbols,
      base64: Buffer.from(bytes).toString('base64'),
    }
  })
  return { comments: collectComments(definitions.flatMap(withMembers)), files }
}

const nameOf = ({ fullName }: protobuf.ReflectionObject): string => fullName.slice(1)

/** Maps full names to comments. Field names are in lowerCamelCase, as in the run-time schema. */
function collectComments(objects: readonly protobuf.ReflectionObject[]): Record<string, string> {
  const entries = objects.flatMap((object) => {
    const isField = object instanceof protobuf.Field
    const name = isField ? protobuf.util.camelCase(nameOf(object)) : nameOf(object)
    const values = object instanceof protobuf.Enum ? Object.entries(object.comments) : []
    return [[name, object.comment], ...values.map(([value, text]) => [`${name}.${value}`, text])]
  })
  return Object.fromEntries(entries.filter(([, text]) => text)) as Record<string, string>
}

function withMembers(object: protobuf.ReflectionObject): protobuf.ReflectionObject[] {
  if (object instanceof protobuf.Service) return [object, ...object.methodsArray]
  if (!(object instanceof protobuf.Type)) return [object]
  return [object, ...object.fieldsArray, ...object.nestedArray.flatMap(withMembers)]
}

function findSourceFile({ filename, fullName, name }: protobuf.ReflectionObject): string {
  // protobufjs has the well-known types built in, without files.
  if (fullName.startsWith('.google.protobuf.')) {
    return `google/protobuf/${name.replace(/\B[A-Z]/g, '_$&').toLowerCase()}.proto`
  }
  if (filename === healthProto) return 'grpc/health/v1/health.proto'
  return relative(import.meta.dirname, filename ?? '').replaceAll('\\', '/')
}

const messagesIn = (all: readonly object[]) => all.filter((one) => one instanceof protobuf.Type)
const enumsIn = (all: readonly object[]) => all.filter((one) => one instanceof protobuf.Enum)

/** Builds a file's descriptor, without the `google.api` options, which callers do not need. */
function fileDescriptor(name: string, own: readonly Definition[]) {
  const services = own.filter((one) => one instanceof protobuf.Service)
  const used = own.flatMap(withMembers).flatMap((member) => {
    if (member instanceof protobuf.Field) return [member.resolvedType]
    if (!(member instanceof protobuf.Method)) return []
    return [member.resolvedRequestType, member.resolvedResponseType]
  })
  const imports = new Set(used.filter((type) => type !== null).map(findSourceFile))
  const location = [
    ...messagesIn(own).flatMap((one, index) => buildLocations(one, [at.message, index])),
    ...enumsIn(own).flatMap((one, index) => buildLocations(one, [at.enum, index])),
    ...services.flatMap((one, index) => buildLocations(one, [at.service, index])),
  ]
  return {
    name,
    package: own[0]?.parent?.fullName.slice(1),
    dependency: [...imports].filter((file) => file !== name).sort(),
    messageType: messagesIn(own).map(messageDescriptor),
    enumType: enumsIn(own).map(enumDescriptor),
    service: services.map(serviceDescriptor),
    // The line numbers are made up. Tools use them only to order the definitions.
    sourceCodeInfo: { location: location.map((one, line) => ({ ...one, span: [line, 0, 0] })) },
    syntax: 'proto3',
  }
}

function buildLocations(definition: Definition, path: readonly number[]): Plain[] {
  const buildLocation = (where: readonly number[], comment: string | null | undefined): Plain => ({
    path: where,
    leadingComments: comment ? `${comment.replace(/^(?=.)/gm, ' ')}\n` : undefined,
  })
  const members =
    definition instanceof protobuf.Enum
      ? Object.keys(definition.values).map((name) => definition.comments[name])
      : withMembers(definition)
          .filter((one) => one.parent === definition && !(one instanceof protobuf.Namespace))
          .filter((one) => !(one instanceof protobuf.Enum))
          .map(({ comment }) => comment)
  const nested = definition instanceof protobuf.Type ? definition.nestedArray : []
  return [
    buildLocation(path, definition.comment),
    ...members.map((comment, index) => buildLocation([...path, at.member, index], comment)),
    ...messagesIn(nested).flatMap((one, i) => buildLocations(one, [...path, at.nestedMessage, i])),
    ...enumsIn(nested).flatMap((one, i) => buildLocations(one, [...path, at.nestedEnum, i])),
  ]
}

const isOptional = (field: protobuf.Field | undefined): boolean =>
  field?.options?.['proto3_optional'] === true

function messageDescriptor(type: protobuf.Type): Plain {
  // Protobuf represents `optional` as a synthetic oneof, and those must follow the real ones.
  const rank = (oneof: protobuf.OneOf): number => Number(isOptional(oneof.fieldsArray[0]))
  const oneofs = type.oneofsArray.toSorted((a, b) => rank(a) - rank(b))
  const maps = type.fieldsArray.filter(({ map }) => map)
  return {
    name: type.name,
    field: type.fieldsArray.map((field) => ({
      ...fieldDescriptor(field),
      oneofIndex: field.partOf === null ? undefined : oneofs.indexOf(field.partOf),
      proto3Optional: isOptional(field) || undefined,
    })),
    nestedType: [...messagesIn(type.nestedArray).map(messageDescriptor), ...maps.map(mapEntry)],
    enumType: enumsIn(type.nestedArray).map(enumDescriptor),
    oneofDecl: oneofs.map(({ name }) => ({ name })),
  }
}

function fieldDescriptor(field: protobuf.Field): Plain {
  const { name, id, repeated, map, parent } = field
  const entry = { type: 'TYPE_MESSAGE', typeName: `${parent?.fullName}.${entryName(field)}` }
  return {
    name,
    number: id,
    label: repeated || map ? 'LABEL_REPEATED' : 'LABEL_OPTIONAL',
    ...(map ? entry : describeFieldType(field)),
    jsonName: protobuf.util.camelCase(name),
  }
}

function describeFieldType({ type, resolvedType }: protobuf.Field): Plain {
  if (resolvedType === null) return { type: `TYPE_${type.toUpperCase()}` }
  const kind = resolvedType instanceof protobuf.Enum ? 'TYPE_ENUM' : 'TYPE_MESSAGE'
  return { type: kind, typeName: resolvedType.fullName }
}

const entryName = ({ name }: protobuf.Field): string =>
  `${protobuf.util.ucFirst(protobuf.util.camelCase(name))}Entry`

/** Builds the entry message of a map field. All maps in this schema have string keys. */
function mapEntry(field: protobuf.Field): Plain {
  const label = 'LABEL_OPTIONAL'
  return {
    name: entryName(field),
    field: [
      { name: 'key', jsonName: 'key', number: 1, label, type: 'TYPE_STRING' },
      { name: 'value', jsonName: 'value', number: 2, label, ...describeFieldType(field) },
    ],
    options: { mapEntry: true },
  }
}

function enumDescriptor({ name, values }: protobuf.Enum): Plain {
  return { name, value: Object.entries(values).map(([key, number]) => ({ name: key, number })) }
}

function serviceDescriptor({ name, methodsArray }: protobuf.Service): Plain {
  const method = methodsArray.map((one) => ({
    name: one.name,
    inputType: one.resolvedRequestType?.fullName,
    outputType: one.resolvedResponseType?.fullName,
    clientStreaming: one.requestStream,
    serverStreaming: one.responseStream,
    options: { idempotencyLevel: one.options?.['idempotency_level'] as unknown },
  }))
  return { name, method }
}
