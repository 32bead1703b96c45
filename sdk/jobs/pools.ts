// Divides an application's jobs among the pools of one process. A pool is a set of slots for one
// job, for one queue, or for all the rest. Each is a separate worker to the cluster, so a task is
// leased only when its own pool has room, and slow jobs cannot take the slots of others.

import { createHash } from 'node:crypto'
import { apiLimits } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import type { HandlerTraits } from '../worker/worker-attempt.ts'
import type { WorkerHandler } from '../worker/worker-types.ts'
import { concurrencyDefault, concurrencyMax } from '../worker/worker.ts'
import { buildJobHandlers, type ServedJob } from './job-handlers.ts'

export interface PoolSettings {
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
}

export function planPools(
  jobs: readonly ServedJob[],
  queues: readonly string[],
  settings: PoolSettings,
): Pool[] {
  const { concurrency = concurrencyDefault, queueConcurrency = {}, jobConcurrency = {} } = settings
  checkSizes('queueConcurrency', queueConcurrency, queues)
  checkSizes(
    'jobConcurrency',
    jobConcurrency,
    jobs.map(({ name }) => name),
  )
  checkSize('concurrency', concurrency)
  const shared = jobs.filter(({ name }) => !Object.hasOwn(jobConcurrency, name))
  const otherQueues = queues.filter((queue) => !Object.hasOwn(queueConcurrency, queue))
  const pools = [
    buildPool('concurrency', shared, { suffix: '', concurrency, queues: otherQueues }),
    ...Object.entries(queueConcurrency).map(([queue, concurrency]) => {
      const pool = { suffix: `:queue:${queue}`, concurrency, queues: [queue] }
      return buildPool(`queueConcurrency.${queue}`, shared, pool)
    }),
    ...Object.entries(jobConcurrency).map(([name, concurrency]) => {
      const own = jobs.filter((job) => job.name === name)
      return buildPool(`jobConcurrency.${name}`, own, {
        suffix: `:job:${name}`,
        concurrency,
        queues,
      })
    }),
  ]
  // A worker's only handler also runs tasks that name none. A job that merely has a pool to itself
  // must not be mistaken for that.
  const traits: HandlerTraits = { needsName: jobs.length > 1 }
  for (const handler of pools.flatMap(({ handlers }) => Object.values(handlers))) {
    Object.assign(handler, traits)
  }
  return pools.filter((pool) => pool.queues.length > 0 && Object.keys(pool.handlers).length > 0)
}

/**
 * A pool has the handlers of jobs from other queues too, because a call may put a job in any queue.
 * It builds its own handlers, since pools do not share their batches.
 */
function buildPool(field: string, jobs: readonly ServedJob[], pool: Omit<Pool, 'handlers'>): Pool {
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

function checkSize(field: string, size: number): void {
  if (Number.isInteger(size) && size >= 1 && size <= concurrencyMax) return
  throw invalidArgument(field, `must be 1 to ${concurrencyMax}`)
}

/** Builds the worker id of a pool. One that would be too long ends in a hash instead. */
export function buildPoolId(workerId: string, suffix: string): string {
  const { workerIdCharsMax } = apiLimits
  const id = workerId + suffix
  if (id.length <= workerIdCharsMax || suffix === '') return id
  const hash = createHash('sha256').update(id).digest('hex').slice(0, 16)
  return id.slice(0, workerIdCharsMax - hash.length) + hash
}
