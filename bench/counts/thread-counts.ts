// Asks a node's threads what they allocate, and how often their event loops turn. thread-hook.ts
// answers inside the node.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { HeapProfiler } from 'node:inspector'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'

export const countedThreads = ['main', 'webhooks'] as const
export type CountedThread = (typeof countedThreads)[number]

/** The objects that are attributed to functions: all, or those that no scavenge has freed. */
export type Sampling = 'none' | 'allocated' | 'surviving'

export interface ThreadCounts {
  /** The bytes on V8's heap. The contents of larger buffers lie outside it. */
  readonly allocatedBytes: number
  /** The bytes that scavenges have moved to the old generation. */
  readonly promotedBytes: number
  readonly turns: number
  readonly samples?: HeapProfiler.SamplingHeapProfileNode | undefined
}

export const nameSocket = (thread: CountedThread): string => `counts-${thread}.sock`

/**
 * Starts to count in a thread of the node that runs in `folder`, and returns the function that
 * stops. A thread that has not started yet counts nothing.
 */
export async function startThreadCounts(
  folder: string,
  thread: CountedThread,
  sampling: Sampling,
): Promise<() => Promise<ThreadCounts>> {
  const path = join(folder, nameSocket(thread))
  if (thread !== 'main' && !existsSync(path)) {
    return async () => ({ allocatedBytes: 0, promotedBytes: 0, turns: 0 })
  }
  const socket = connect(path)
  socket.write(sampling)
  await once(socket, 'readable')
  return async () => (await json(socket.end())) as ThreadCounts
}
