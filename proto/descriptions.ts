// Reads the comments and file descriptors of the public API, for OpenAPI and gRPC reflection.
// describe-sources.ts generates both, and they are loaded only on demand.

import { readFileSync } from 'node:fs'

export type ApiFiles = readonly {
  /** The file's import path, such as `sched/v1/task.proto`. */
  readonly name: string
  readonly imports: readonly string[]
  /** The full names of its services, methods, messages, fields and enums. */
  readonly symbols: readonly string[]
  /** Its google.protobuf.FileDescriptorProto. */
  readonly base64: string
}[]

/** The files of sched.v1, of the error details and of gRPC health, and those that they import. */
export function readApiFiles(): ApiFiles {
  const text = readFileSync(new URL('./gen/files.json', import.meta.url), 'utf8')
  return JSON.parse(text) as ApiFiles
}

/** Returns the comments of the .proto files, keyed by full name, such as `sched.v1.Task.taskId`. */
export function readApiComments(): Readonly<Record<string, string>> {
  const text = readFileSync(new URL('./gen/comments.json', import.meta.url), 'utf8')
  return JSON.parse(text) as Record<string, string>
}
