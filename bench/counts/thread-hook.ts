// The nodes of a counting benchmark preload this file in each thread, so it works with any version
// of schedd. A thread listens on a Unix socket in its node's folder. It greets a connection when it
// has begun to count, and sends its counts when the other side has ended.

import { rmSync } from 'node:fs'
import { type HeapProfiler, Session } from 'node:inspector/promises'
import { createServer, type Socket } from 'node:net'
import { GCProfiler, type GCProfilerResult, getHeapStatistics } from 'node:v8'
import { isMainThread, threadName } from 'node:worker_threads'
import { countedThreads, nameSocket, type Sampling, type ThreadCounts } from './thread-counts.ts'

const samplingIntervalBytes = 4_096

type Collection = GCProfilerResult['statistics'][number]

const readAllocatedBytes = (): number => getHeapStatistics().total_allocated_bytes
const readTurns = (): number => performance.nodeTiming.uvMetricsInfo.loopCount

function sumOldBytes({ heapSpaceStatistics }: Collection['afterGC']): number {
  return heapSpaceStatistics
    .filter(({ spaceName }) => spaceName === 'old_space' || spaceName === 'large_object_space')
    .reduce((sum, { spaceUsedSize }) => sum + spaceUsedSize, 0)
}

/** A scavenge that also finishes a sweep can shrink the old generation, and then counts nothing. */
function sumPromotedBytes(collections: readonly Collection[]): number {
  return collections
    .filter(({ gcType }) => gcType === 'Scavenge')
    .map(({ beforeGC, afterGC }) => Math.max(0, sumOldBytes(afterGC) - sumOldBytes(beforeGC)))
    .reduce((sum, bytes) => sum + bytes, 0)
}

/** Starts V8's sampling heap profiler, and returns the function that stops it. */
async function startSampling(sampling: Sampling) {
  if (sampling === 'none') return async () => undefined
  const session = new Session()
  session.connect()
  const options = {
    samplingInterval: samplingIntervalBytes,
    includeObjectsCollectedByMajorGC: true,
    includeObjectsCollectedByMinorGC: sampling === 'allocated',
  }
  await session.post('HeapProfiler.startSampling', options)
  return async (): Promise<HeapProfiler.SamplingHeapProfileNode> => {
    const { profile } = await session.post('HeapProfiler.stopSampling')
    session.disconnect()
    return profile.head
  }
}

async function count(socket: Socket, sampling: Sampling): Promise<void> {
  const ended = new Promise((resolve) => socket.once('end', resolve))
  const stopSampling = await startSampling(sampling)
  const collector = new GCProfiler()
  collector.start()
  const [bytesBefore, turnsBefore] = [readAllocatedBytes(), readTurns()]
  socket.write('\n')
  await ended
  const counts: ThreadCounts = {
    allocatedBytes: readAllocatedBytes() - bytesBefore,
    turns: readTurns() - turnsBefore,
    promotedBytes: sumPromotedBytes(collector.stop().statistics),
    samples: await stopSampling(),
  }
  socket.end(JSON.stringify(counts))
}

const thread = countedThreads.find((name) => name === (isMainThread ? 'main' : threadName))
if (thread !== undefined) {
  rmSync(nameSocket(thread), { force: true })
  createServer({ allowHalfOpen: true }, (socket) => {
    socket.once('data', (sampling) => void count(socket, String(sampling) as Sampling))
  })
    .listen(nameSocket(thread))
    .unref()
}
