// The replicated records of jobs. Each application has its own record of each job that it declares,
// so two applications never compete for one, even if they use the same name.

import { memoized } from '#engine/kernel/caches'
import { childKey, joinKey } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceRecord } from './resource-table.ts'

/** A stored job. The fields that describe how it is doing are not stored, and so are unset. */
export type JobMessage = MessageOutputs['DeclaredJob']

export interface StoredJob {
  readonly record: ResourceRecord
  readonly message: JobMessage
}

/** The label that names the application which owns a queue or a schedule, or runs a worker. */
export const applicationLabel = 'schedd/application'
/** The label that holds a hash of the declaration from which the resource was last written. */
export const declaredLabel = 'schedd/declared'

export const jobCodec = apiCodec('DeclaredJob')

export const decodeJob: (record: ResourceRecord) => StoredJob = memoized((record) => ({
  record,
  message: jobCodec.decode(record.value),
}))

export function buildJobKey({ namespace, jobId, application }: JobMessage): string {
  return childKey(joinKey(namespace, jobId), application)
}
