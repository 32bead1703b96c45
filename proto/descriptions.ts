// Reads the comments and file descriptors of the public API, for OpenAPI and gRPC reflection.
// describe-sources.ts generates both, and they are loaded only on demand.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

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
  return readGenerated('files.json') as ApiFiles
}

/** Returns the comments of the .proto files, keyed by full name, such as `sched.v1.Task.taskId`. */
export function readApiComments(): Readonly<Record<string, string>> {
  return readGenerated('comments.json') as Record<string, string>
}

/**
 * The client's package has this module but not these files. A bundler would look for a file that is
 * named by `new URL(…, import.meta.url)`, and fail.
 */
function readGenerated(name: string): unknown {
  return JSON.parse(readFileSync(join(import.meta.dirname, 'gen', name), 'utf8'))
}
