// Checks that the schema is reflected on demand. A failure means that every client starts more
// slowly, or that a message depends on which others were used before it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { readSchemaText } from './schema-text.ts'

// Other tests in this process may already have reflected the whole schema.
const fresh = import.meta.resolve('./schema-types.ts?fresh')
const { findType, schemaRoot } = (await import(fresh)) as typeof import('./schema-types.ts')

function listTypes(from: protobuf.NamespaceBase): protobuf.Type[] {
  return from.nestedArray.flatMap((member) => [
    ...(member instanceof protobuf.Type ? [member] : []),
    ...(member instanceof protobuf.Namespace ? listTypes(member) : []),
  ])
}

const describeFields = ({ fieldsArray }: protobuf.Type) =>
  fieldsArray
    .filter(({ declaringField }) => declaringField === null)
    .map((one) => [one.name, one.resolvedType?.fullName, one.packed, one.partOf?.name, one.options])

test('a message reflects a small part of the schema, and the rest follows as if it were loaded at once', () => {
  const whole = protobuf.Root.fromJSON(JSON.parse(readSchemaText()) as protobuf.INamespace)
  const task = findType('sched.v1.Task')
  const count = listTypes(task.root).length
  assert.ok(count < listTypes(whole).length / 8, `it has ${count} types`)

  findType('google.rpc.Status').root.lookupType('google.rpc.ErrorInfo')
  for (const type of listTypes(whole).toReversed()) {
    assert.deepEqual(describeFields(findType(type.fullName.slice(1))), describeFields(type))
  }
  assert.equal(listTypes(schemaRoot()).length, listTypes(whole).length)
  const { methods } = schemaRoot().lookupService('sched.v1.TaskService')
  assert.equal(methods['GetTask']?.resolvedResponseType?.name, 'GetTaskResponse')
  assert.equal(schemaRoot().lookupType('sched.v1.Task') === task, true)
})
