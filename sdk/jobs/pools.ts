// Divides an application's jobs among the pools of one process. A pool is a set of slots for one
// job, for one queue, or for all the rest. Each is a separate worker to the cluster, so a task is
// leased only when its own pool has room, and slow jobs cannot take the slots of others.

import { createHash } from 'node:crypto'
import { apiLimits } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import { pick } from '../base/wire-values.ts'
import { type ProcessOptions, processesMax } from '../processes/process-options.ts'
import type { HandlerTraits } from '../worker/worker-attempt.ts'
import type { WorkerHandler } from '../worker/worker-types.ts'
import { concurrencyDefault, concurrencyMax } from '../worker/worker.ts'
import { parseDurationOption } from './durations.ts'
import { buildJobHandlers, type ServedJob } from './job-handlers.ts'

export interface PoolSettings extends ProcessOptions {
  /**
   * How many jobs run at the same time, apart from those that have slots of their own through
   * `queueConcurrency` or `jobConcurrency`. Defaults to 10.
   */
  readonly concurrency?: number
  /**
   * Gives each listed queue this many slots of its own in this process, as in `{ mail: 50 }`. To
   * limit a queue across all workers, set its `limit` in the application's `queues` instead.
   */
  readonly queueConcurrency?: Readonly<Record<string, number>>
  /**
   * Gives each listed job this many slots of its own in this process, as in `{ transcode: 1 }`. The
   * job then uses no slot of its queue.
   */
  readonly jobConcurrency?: Readonly<Record<string, number>>
}

export interface Pool {
  /** The text that is appended to the worker's id, or '' for the main pool. */
  readonly suffix: string
  readonly concurrency: number
  readonly queues: readonly string[]
  readonly handlers: Record<string, WorkerHandler>
  /** This is set if the pool's processes each run a batch at a time, instead of a single job. */
  readonly batch?: { readonly size: number; readonly waitMs: number }
}

type Slots = Omit<Pool, 'handlers'>

export function planPools(
  jobs: readonly ServedJob[],
  queues: readonly string[],
  settings: PoolSettings,
): Pool[] {
  const { processes, queueConcurrency = {}, jobConcurrency = {} } = settings
  const concurrency = processes ?? settings.concurrency ?? concurrencyDefault
  const mainField = processes === undefined ? 'concurrency' : 'processes'
  checkSizes('queueConcurrency', queueConcurrency, queues)
  checkSizes(
    'jobConcurrency',
    jobConcurrency,
    jobs.map(({ name }) => name),
  )
  checkSize(mainField, concurrency, processes === undefined ? concurrencyMax : processesMax)
  const hasProcesses = processes !== undefined
  const batchJobs = jobs.filter(({ declaration }) => hasProcesses && declaration.batch)
  const ownPools = Object.entries(jobConcurrency).filter(([name]) =>
    batchJobs.every((job) => job.name !== name),
  )
  const shared = jobs.filter((job) => ownPools.every(([name]) => name !== job.name))
  const buildPool = (field: string, own: readonly ServedJob[], pool: Slots): Pool =>
    hasProcesses ? buildProcessPool(field, own, pool) : buildPlainPool(field, own, pool)
  const otherQueues = queues.filter((queue) => !Object.hasOwn(queueConcurrency, queue))
  const pools = [
    buildPool(mainField, shared, { suffix: '', concurrency, queues: otherQueues }),
    ...Object.entries(queueConcurrency).map(([queue, concurrency]) => {
      const pool = { suffix: `:queue:${queue}`, concurrency, queues: [queue] }
      return buildPool(`queueConcurrency.${queue}`, shared, pool)
    }),
    ...ownPools.map(([name, concurrency]) => {
      const own = jobs.filter((job) => job.name === name)
      return buildPool(`jobConcurrency.${name}`, own, {
        suffix: `:job:${name}`,
        concurrency,
        queues,
      })
    }),
    ...batchJobs.map((job) => buildBatchPool(job, jobConcurrency, queues)),
  ]
  // A worker's only handler also runs tasks that name none. A job that merely has a pool to itself
  // must not be mistaken for that.
  const needsName = jobs.length > 1 || jobs.some(({ declaration }) => declaration.onFailure)
  const traits: HandlerTraits = { needsName }
  for (const handler of pools.flatMap(({ handlers }) => Object.values(handlers))) {
    Object.assign(handler, traits)
  }
  return pools.filter((pool) => pool.queues.length > 0 && Object.keys(pool.handlers).length > 0)
}

/**
 * A pool has the handlers of jobs from other queues too, because a call may put a job in any queue.
 * It builds its own handlers, since pools do not share their batches.
 */
function buildPlainPool(field: string, jobs: readonly ServedJob[], pool: Slots): Pool {
  const handlers: Record<string, WorkerHandler> = {}
  for (const job of jobs) {
    const { batch, queue } = job.declaration
    if (batch === undefined || batch.size <= pool.concurrency) {
      Object.assign(handlers, buildJobHandlers(job))
    } else if (pool.queues.includes(queue || 'default')) {
      const why = `of ${pool.concurrency} leaves no room for a batch of ${job.name}`
      throw invalidArgument(field, `${why}: give at least ${batch.size}`)
    }
  }
  return { ...pool, handlers }
}

/** Each slot is a process. Of a batch job, the pool runs only the failure handler. */
function buildProcessPool(field: string, jobs: readonly ServedJob[], pool: Slots): Pool {
  checkSize(field, pool.concurrency, processesMax)
  const handlers: Record<string, WorkerHandler> = {}
  for (const job of jobs) {
    Object.assign(handlers, buildJobHandlers(job))
    if (job.declaration.batch) delete handlers[job.name]
  }
  return { ...pool, handlers }
}

/**
 * With processes, a batch job always has a pool of its own. Its many tasks need only one process,
 * while in a shared pool each would take a slot, and so a process.
 */
function buildBatchPool(
  job: ServedJob,
  jobConcurrency: Readonly<Record<string, number>>,
  queues: readonly string[],
): Pool {
  const { name, declaration, batchWaitMsMax } = job
  const { size = 1, wait = 0 } = declaration.batch ?? {}
  const field = `jobConcurrency.${name}`
  const concurrency = (Object.hasOwn(jobConcurrency, name) && jobConcurrency[name]) || size
  const pool = buildPlainPool(field, [job], { suffix: `:job:${name}`, concurrency, queues })
  checkSize(field, concurrency, size * processesMax)
  const waitMs = Math.min(parseDurationOption(wait, 'batch.wait'), batchWaitMsMax)
  return { ...pool, handlers: pick(pool.handlers, name), batch: { size, waitMs } }
}

function checkSizes(option: string, sizes: object, known: readonly string[]): void {
  if (typeof sizes !== 'object' || sizes === null) {
    throw invalidArgument(option, 'must map names to numbers, as in { mail: 50 }')
  }
  for (const [name, size] of Object.entries(sizes)) {
    const field = `${option}.${name}`
    if (!known.includes(name)) {
      throw invalidArgument(field, `does not run in this worker; these do: ${known.join(', ')}`)
    }
    checkSize(field, size)
  }
}

function checkSize(field: string, size: number, sizeMax: number = concurrencyMax): void {
  if (Number.isInteger(size) && size >= 1 && size <= sizeMax) return
  throw invalidArgument(field, `must be 1 to ${sizeMax}`)
}

/** Builds the worker id of a pool. One that would be too long ends in a hash instead. */
export function buildPoolId(workerId: string, suffix: string): string {
  const { workerIdCharsMax } = apiLimits
  const id = workerId + suffix
  if (id.length <= workerIdCharsMax || suffix === '') return id
  const hash = createHash('sha256').update(id).digest('hex').slice(0, 16)
  return id.slice(0, workerIdCharsMax - hash.length) + hash
}
