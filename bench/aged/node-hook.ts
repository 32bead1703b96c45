// Every node of a run on an aged store loads this file first. It applies the conditions that it
// finds in the node's folder. On SIGUSR2 it collects the garbage and logs a reading.

import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import { attachDisk, CloudDisk } from './cloud-disk.ts'
import { shiftClock } from './shifted-clock.ts'

export interface Conditions {
  readonly shiftMs: number
  readonly hasCloudDisk: boolean
}

export interface NodeReading {
  /** The live heap, and the buffers that it refers to. */
  readonly heapBytes: number
  readonly bufferBytes: number
  readonly reads: number
  readonly blockingReads: number
}

function imitateDisk(): CloudDisk {
  // An earlier version of schedd has its own copy of the binding.
  const require = createRequire(process.argv[1] ?? import.meta.filename)
  const load = (file: string, name: string): never =>
    (require(`classic-level/${file}`) as Record<string, { prototype: never }>)[name]
      ?.prototype as never
  const disk = new CloudDisk()
  attachDisk(disk, {
    database: load('index.js', 'ClassicLevel'),
    iterator: load('iterator.js', 'Iterator'),
    batch: load('chained-batch.js', 'ChainedBatch'),
  })
  return disk
}

function logReading(disk: CloudDisk | undefined): void {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  const { heapUsed: heapBytes, arrayBuffers: bufferBytes } = process.memoryUsage()
  const { reads = 0, blockingReads = 0 } = disk ?? {}
  const reading: NodeReading = { heapBytes, bufferBytes, reads, blockingReads }
  console.error(JSON.stringify({ event: 'benchReading', atMs: Date.now(), reading }))
}

if (existsSync('conditions.json')) {
  const conditions = JSON.parse(readFileSync('conditions.json', 'utf8')) as Conditions
  shiftClock(conditions.shiftMs)
  if (isMainThread) {
    const disk = conditions.hasCloudDisk ? imitateDisk() : undefined
    process.on('SIGUSR2', () => logReading(disk))
  }
}
