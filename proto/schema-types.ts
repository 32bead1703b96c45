// Reflects the types of gen/schema.json as they are first asked for. Reflecting all of them would
// be the largest part of a short program's start, and most programs use only a few.

import protobuf from 'protobufjs'
import { readSchemaText } from './schema-text.ts'

/** A package, service, message, enum or extension in the JSON form of the schema. */
export interface SchemaNode {
  nested?: Record<string, SchemaNode>
  readonly fields?: Readonly<Record<string, { readonly type: string }>>
  readonly methods?: Readonly<Record<string, protobuf.IMethod>>
}

/** A definition that stands directly in a package. It is reflected with its nested types. */
interface Definition {
  readonly packageName: string
  readonly name: string
  readonly node: SchemaNode
}

const root = new protobuf.Root()
let schemaJson: SchemaNode | undefined
/** The definitions that are not reflected yet, by their full names. */
let missing: Map<string, Definition> | undefined

export function readSchemaJson(): SchemaNode {
  return (schemaJson ??= JSON.parse(readSchemaText()) as SchemaNode)
}

/** Returns the whole schema: sched.v1, sched.internal.v1 and what they import. */
export function schemaRoot(): protobuf.Root {
  reflect([...listMissing().keys()])
  return root
}

/** Returns a message by its full name. It is the same object as in {@link schemaRoot}. */
export function findType(fullName: string): protobuf.Type {
  const needed = new Set(findMissingOwner(fullName))
  // The loop also visits the names that it adds.
  for (const name of needed) {
    const { packageName, node } = listMissing().get(name) as Definition
    for (const used of listFieldTypes(node)) {
      for (const owner of qualify(used, packageName).flatMap(findMissingOwner)) needed.add(owner)
    }
    // An Any names the type of its content only at run time. Ours hold the details of errors.
    if (name !== 'google.protobuf.Any') continue
    for (const other of listMissing().keys()) if (other.startsWith('google.rpc.')) needed.add(other)
  }
  reflect([...needed])
  return root.lookupType(fullName)
}

function listMissing(): Map<string, Definition> {
  return (missing ??= new Map(listDefinitions(readSchemaJson(), [])))
}

function listDefinitions({ nested = {} }: SchemaNode, path: string[]): [string, Definition][] {
  const packageName = path.join('.')
  return Object.entries(nested).flatMap(([name, node]) => {
    const isPackage = node.nested !== undefined && node.fields === undefined
    if (isPackage) return listDefinitions(node, [...path, name])
    return [[`${packageName}.${name}`, { packageName, name, node }]]
  })
}

function listFieldTypes({ fields = {}, nested = {} }: SchemaNode): string[] {
  const own = Object.values(fields).map(({ type }) => type)
  // The names of scalar types have no capital letter.
  return [
    ...own.filter((type) => /[A-Z]/.test(type)),
    ...Object.values(nested).flatMap(listFieldTypes),
  ]
}

/** Lists the full names that a type's name may stand for within a package. */
function qualify(type: string, packageName: string): string[] {
  if (type.startsWith('.')) return [type.slice(1)]
  return [type, ...listPrefixes(packageName).map((scope) => `${scope}.${type}`)]
}

/** Finds the definition that is or contains this type, unless it is reflected already. */
function findMissingOwner(fullName: string): string[] {
  return listPrefixes(fullName).filter((name) => listMissing().has(name))
}

/** For `a.b.c`, these are `a`, `a.b` and `a.b.c`. */
function listPrefixes(name: string): string[] {
  return name.split('.').map((_, at, parts) => parts.slice(0, at + 1).join('.'))
}

function reflect(fullNames: readonly string[]): void {
  if (fullNames.length === 0) return
  for (const fullName of fullNames) {
    const { packageName, name, node } = listMissing().get(fullName) as Definition
    root.define(packageName, { [name]: node })
    listMissing().delete(fullName)
  }
  root.resolveAll()
}
