// A program of job-processes.cluster.ts that runs itself again, in the way that its argument names,
// and starts a worker with processes there. It counts its generations and stops at the third, so
// that a fault does not fill the machine.

import cluster from 'node:cluster'
import { isMainThread, Worker } from 'node:worker_threads'
import { application, isJobProcess, job } from '#sdk'

const [, , way] = process.argv
const client = { endpoints: [process.env['SCHEDCTL_ENDPOINTS'] ?? ''] }
const hasRun = Promise.withResolvers<void>()
const app = application({
  name: 'trial',
  jobs: [job('pid', { run: () => hasRun.resolve() })],
  client,
})

const mayFork = way !== 'guarded' || !isJobProcess()
if (way === 'late') {
  // The primary works too, and its job process forks only once it has run a job.
  void app.work({ processes: 1 })
  if (isJobProcess()) void hasRun.promise.then(() => setImmediate(() => cluster.fork()))
} else if (cluster.isPrimary && isMainThread && mayFork) {
  const generation = Number(process.env['GENERATION'] ?? 0) + 1
  if (generation > 2) throw new Error('the program has multiplied')
  process.env['GENERATION'] = String(generation)
  if (way === 'thread') void new Worker(import.meta.filename, { argv: [way] })
  else cluster.fork().on('exit', (code) => process.exit(code))
} else {
  await app.work({ processes: 1, ...(way !== 'cluster' && { entry: import.meta.url }) })
}
