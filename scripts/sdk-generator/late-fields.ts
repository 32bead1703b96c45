// Tells which fields were added to a message after it had been released. Programs build results by
// hand, as test doubles, so such a field must be optional in the SDK's type, and must stay so.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'

const fixtures = join(import.meta.dirname, '../../test-cluster/released/fixtures')
/** The fields of this release are required unless exceptions.ts says otherwise. */
const firstVersion = '0.9.0'

interface Schema {
  readonly file: readonly {
    readonly package: string
    readonly messageType?: readonly { name: string; field?: { jsonName: string }[] }[]
  }[]
}

/** Maps the names of a release's public messages to the names of their fields. */
function readFieldNames(path: string): Map<string, string[]> {
  const { file } = descriptor.FileDescriptorSet.decode(readFileSync(path)).toJSON() as Schema
  const messages = file.flatMap((one) => (one.package === 'sched.v1' && one.messageType) || [])
  return new Map(messages.map(({ name, field = [] }) => [name, field.map((one) => one.jsonName)]))
}

const releasedSchemas = globSync('*/schema.binpb', { cwd: fixtures })
  .filter((path) => path.localeCompare(firstVersion, 'en', { numeric: true }) >= 0)
  .map((path) => readFieldNames(join(fixtures, path)))

/** Returns true if a release has the field's message, but not the field. */
export function isLateField({ parent, name }: protobuf.Field): boolean {
  return releasedSchemas.some((schema) => schema.get(parent?.name ?? '')?.includes(name) === false)
}
