// The worker that process-queue.ts starts. Both libraries have their default options.

import { createRequire } from 'node:module'
import { join } from 'node:path'
import { peerPackage } from '../peers/peer-packages.ts'
import type { JobInput } from './node-queue.ts'

interface BullMq {
  readonly Worker: new (name: string, file: string, options: object) => { close(): Promise<void> }
}

const [library, address = '', name = '', slots] = process.argv.slice(2)
const jobFile = join(import.meta.dirname, 'process-job.cjs')

if (library === 'schedd') {
  const { application, job } = await import('#sdk')
  const record = createRequire(import.meta.url)(jobFile) as (job: { data: JobInput }) => unknown
  const jobs = [job(name, { queue: name, run: (data: JobInput) => record({ data }) })]
  const app = application({ name, jobs, client: { endpoints: address.split(',') } })
  await app.work({ processes: Number(slots), log() {} })
} else {
  const { Worker } = await peerPackage<BullMq>('bullmq')
  const connection = { host: '127.0.0.1', port: Number(address) }
  const worker = new Worker(name, jobFile, { connection, concurrency: Number(slots) })
  process.once('SIGTERM', () => void worker.close())
}
