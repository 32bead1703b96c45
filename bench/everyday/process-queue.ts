// Drives a Node.js worker that runs its jobs in child processes: schedd's with `processes`, or
// BullMQ's with a sandboxed processor. The producer runs in the benchmark's process, and the worker
// is process-worker-main.ts. Each run of a job appends its number and its time to a file.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readTreeUsage, totalMs } from '../process-usage.ts'
import type { JobQueue } from './job-queue.ts'
import { type Handler, type NodeLibrary, openNodeQueue } from './node-queue.ts'

const runBytes = 16

/** `address` is a list of schedd's endpoints, or the port of Redis. */
export async function openProcessQueue(
  connect: (handler: Handler) => Promise<NodeLibrary>,
  { library, address, name }: { library: 'schedd' | 'bullmq'; address: string; name: string },
): Promise<JobQueue> {
  const producer = await openNodeQueue(connect)
  const folder = mkdtempSync(join(tmpdir(), 'schedd-bench-processes-'))
  const runsFile = join(folder, 'runs')
  writeFileSync(runsFile, '')
  let worker: ChildProcess | undefined
  const kill = (): void => void worker?.kill()
  process.once('exit', kill)
  return {
    ...producer,
    async startWorker(slots) {
      const program = join(import.meta.dirname, 'process-worker-main.ts')
      worker = spawn(process.execPath, [program, library, address, name, `${slots}`], {
        env: { ...process.env, BENCH_RUNS: runsFile },
        stdio: ['ignore', 'inherit', 'inherit'],
      })
    },
    async stopWorker() {
      if (worker?.kill()) await once(worker, 'exit')
    },
    readWorkerCpuMs: () => totalMs(readTreeUsage(worker?.pid ?? 0)),
    countRuns: () => Math.floor(statSync(runsFile).size / runBytes),
    listRuns() {
      const bytes = readFileSync(runsFile)
      return Array.from({ length: bytes.length / runBytes }, (_, i) => ({
        number: bytes.readDoubleLE(i * runBytes),
        atMs: bytes.readDoubleLE(i * runBytes + 8),
      }))
    },
    async close() {
      process.off('exit', kill)
      await producer.close()
      rmSync(folder, { recursive: true })
    },
  }
}
