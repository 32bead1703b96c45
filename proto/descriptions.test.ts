// Checks that gRPC reflection describes the same API as the .proto files, and nothing private.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { readApiComments, readApiFiles } from './descriptions.ts'

interface File {
  readonly name: string
  readonly dependency?: readonly string[]
  readonly sourceCodeInfo?: {
    readonly location?: readonly { readonly path?: number[]; readonly leadingComments?: string }[]
  }
}

const require = createRequire(import.meta.url)
const descriptors = protobuf.Root.fromJSON(
  require('protobufjs/google/protobuf/descriptor.json') as protobuf.INamespace,
)

function decoded(name: string, bytes: Uint8Array): unknown {
  const type = descriptors.lookupType(`google.protobuf.${name}`)
  return type.toObject(type.decode(bytes), { enums: String })
}

/** Strips custom options, their imports, and the options for code generators. */
function essence({ dependency = [], ...file }: File): unknown {
  const imports = dependency.filter((name) => !name.startsWith('google/api/'))
  const kept = { ...file, imports, options: undefined, sourceCodeInfo: undefined }
  const text = JSON.stringify(kept, (key, value: unknown) =>
    key === 'options' && JSON.stringify(value) === '{}' ? undefined : value,
  )
  return JSON.parse(text)
}

/**
 * Collects the comments of definitions and their members. Reflection omits those of oneofs and
 * files.
 */
function comments({ sourceCodeInfo }: File): Record<string, string> {
  const entries = (sourceCodeInfo?.location ?? [])
    .filter(({ path = [], leadingComments }) => leadingComments && path.length > 1 && path[2] !== 8)
    .map(({ path, leadingComments }) => [String(path), leadingComments?.replace(/\s+/g, ' ')])
  return Object.fromEntries(entries) as Record<string, string>
}

test('the descriptors and their comments are those that buf compiles', () => {
  const args = ['build', '--path', 'proto/sched/v1', '--path', 'proto/google/rpc', '-o', '-']
  const options = { cwd: dirname(import.meta.dirname), maxBuffer: 16 << 20 }
  const image = execFileSync(`${options.cwd}/node_modules/.bin/buf`, args, options)
  const expected = (decoded('FileDescriptorSet', image) as { file: File[] }).file.filter(
    ({ name }) => !/^google\/(api\/|protobuf\/descriptor)/.test(name),
  )
  const files = readApiFiles()
  assert.deepEqual(
    files.map(({ name }) => name).sort(),
    [...expected.map(({ name }) => name), 'grpc/health/v1/health.proto'].sort(),
  )
  for (const file of expected) {
    const { base64 = '' } = files.find(({ name }) => name === file.name) ?? {}
    const ours = decoded('FileDescriptorProto', Buffer.from(base64, 'base64')) as File
    assert.deepEqual(essence(ours), essence(file))
    if (file.name.startsWith('sched/')) assert.deepEqual(comments(ours), comments(file))
  }
})

test('nothing of the node-to-node protocol is described', () => {
  const names = [
    ...readApiFiles().flatMap((file) => file.symbols),
    ...Object.keys(readApiComments()),
  ]
  assert.ok(names.includes('sched.v1.Task.taskId'))
  assert.deepEqual(
    names.filter((name) => name.startsWith('sched.internal')),
    [],
  )
})
