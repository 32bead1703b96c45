// Drives schedd's Python client or Celery. The producer is python_jobs.py, and the worker is the
// library's own command. Each run of a job appends its number and its time to a file.

import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { installed } from '../../test-cluster/rig/servers/installed.ts'
import { pythonPackages } from '../peers/peer-packages.ts'
import type { JobQueue } from './job-queue.ts'

const libraries = {
  schedd: {
    path: join(import.meta.dirname, '../../clients/python/src'),
    workerArguments: ['worker', 'python_jobs:app', '--processes'],
  },
  celery: {
    path: pythonPackages,
    workerArguments: ['-A', 'python_jobs:app', 'worker', '--without-mingle', '--concurrency'],
  },
}
const runBytes = 16
const outputCharsMax = 4_096

export async function openPythonQueue(
  library: keyof typeof libraries,
  urls: readonly string[],
  name: string,
): Promise<JobQueue> {
  await installed('python3', { versionMin: '3.15' })
  const { path, workerArguments } = libraries[library]
  const folder = mkdtempSync(join(tmpdir(), 'schedd-bench-python-'))
  const runsFile = join(folder, 'runs')
  writeFileSync(runsFile, '')
  const env = {
    PYTHONPATH: [import.meta.dirname, path].join(delimiter),
    PYTHONDONTWRITEBYTECODE: '1',
    BENCH_LIBRARY: library,
    BENCH_URLS: urls.join(),
    BENCH_QUEUE: name,
    BENCH_RUNS: runsFile,
  }
  const producer = startModule(['python_jobs'], env)
  const answers = createInterface({ input: producer.child.stdout })[Symbol.asyncIterator]()
  const ask = async (command: string, amount: number): Promise<number> => {
    producer.child.stdin.write(`${command} ${amount}\n`)
    const answer = await answers.next()
    if (answer.done === true) throw new Error(`the producer of ${library} has ended`)
    return Number(answer.value)
  }
  let worker: typeof producer | undefined
  return {
    loop: ask,
    enqueueMany: async (count) => void (await ask('many', count)),
    async startWorker(slots) {
      worker = startModule([library, ...workerArguments, `${slots}`], env)
      worker.child.stdout.resume()
    },
    stopWorker: async () => await worker?.stop(),
    countRuns: () => Math.floor(statSync(runsFile).size / runBytes),
    listRuns() {
      const bytes = readFileSync(runsFile)
      return Array.from({ length: bytes.length / runBytes }, (_, i) => ({
        number: bytes.readDoubleLE(i * runBytes),
        atMs: bytes.readDoubleLE(i * runBytes + 8),
      }))
    },
    async close() {
      await producer.stop()
      rmSync(folder, { recursive: true })
    },
  }
}

/** Runs a Python module, and prints the end of its log if it exits before it is stopped. */
function startModule(args: readonly string[], env: Readonly<Record<string, string>>) {
  const child = spawn('python3', ['-m', ...args], { env: { ...process.env, ...env } })
  const kill = (): void => void child.kill()
  process.once('exit', kill)
  let output = ''
  child.stderr.on('data', (chunk) => (output = `${output}${chunk}`.slice(-outputCharsMax)))
  const closed = new Promise((resolve) => child.once('close', resolve))
  child.once('exit', () => {
    process.off('exit', kill)
    if (!child.killed) console.error(output)
  })
  const stop = async (): Promise<void> => {
    kill()
    await closed
  }
  return { child, stop }
}
