// Sample task definitions for the cost guards. They resemble those that the API builds for the
// tasks of the cluster benchmarks.

import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import type { Command, TaskDefinition } from '#machine'

/** Bytes of a packed spec with a short URL and a payload of 100 bytes. */
const specBytes = 190

export function definitionDue(fireAtMs: number): TaskDefinition {
  return {
    fireAtMs,
    queue: 'default',
    priority: 0,
    retry: defaultRetryPolicy,
    attemptTimeoutMs: 30_000,
    startDeadlineMs: 0,
    guarantee: 'AT_LEAST_ONCE',
    retentionMs: 86_400_000,
    spec: new Uint8Array(specBytes).fill(7),
  }
}

export function buildCreateTask(position: number, fireAtMs: number): Command {
  return {
    type: 'CreateTask',
    key: buildTaskKey(position),
    definition: definitionDue(fireAtMs),
    requestHash: position + 1,
  }
}

export function buildTaskKey(position: number): string {
  return `default/ingest-0-${position}`
}
