// Describes a workload of the budget check in users' terms, and draws one from a seed. All times
// count from the moment at which the queues are ready.
//
// Two runs are compared task by task, so no outcome may depend on a race. For example,
// a deadline is either far too short or ample, and tasks are cancelled before they can start.

import { createPrng, type Prng } from '#base/prng'

export interface Workload {
  readonly nodes: number
  readonly shards: number
  /** In the run with the small heap, each node's budget is enough for this many records. */
  readonly budgetTasks: number
  /** Computing takes this multiple of the times in virtual-cpu.ts. By default it is free. */
  readonly cpuSlowdown?: number
  readonly queues: readonly QueuePlan[]
  /** The last node is killed at this time, and is started again three seconds later. */
  readonly killMs?: number | undefined
  /** By this time, every task that can start has done so if memory is unlimited. */
  readonly lengthMs: number
}

export interface QueuePlan {
  readonly id: string
  /** The starts per second of the whole queue. */
  readonly rate?: number
  /** The starts per second of each concurrency key. */
  readonly keyRate?: number
  readonly worker?: { readonly fromMs: number; readonly slots: number; readonly runMs: number }
  readonly batches: readonly Batch[]
}

export interface Batch {
  /** The tasks are called `name-0`, `name-1` and so on. */
  readonly name: string
  readonly count: number
  readonly createMs: number
  /** By default the tasks are due at once, and their due times are a millisecond apart. */
  readonly dueMs?: number
  /** Makes the tasks webhooks instead of jobs. The host `dead` refuses all connections. */
  readonly host?: 'app' | 'dead'
  readonly handlerCount?: number
  readonly priority?: number
  readonly fairness?: { readonly key: string; readonly weight: number }
  readonly concurrencyKeys?: Keys
  readonly orderingKeys?: Keys
  readonly deadlineMs?: number
  /** Puts all tasks on the first shard, as the children of a group or by their ids. */
  readonly together?: 'group' | 'ids' | undefined
  /** All tasks must have started by this time, whatever the budget. */
  readonly startedByMs?: number
  /** Every seventh task is cancelled at this time. */
  readonly cancelMs?: number
}

/** A batch's tasks get these keys in rotation. */
export type Keys = readonly [prefix: string, count: number]

export const hourly = 1 / 3_600
/** A task that is created this far ahead waits on disk, however much memory there is. */
export const farAheadMs = 130_000
export const idleWorker = { fromMs: 0, slots: 20, runMs: 5 }

/** Each seed leaves out about half of the kinds of queues, so that one fault does not hide all. */
export function drawWorkload(seed: number): Workload {
  const prng = createPrng(seed)
  const [nodes, shards] = [prng.pick([1, 3]), prng.pick([1, 4])]
  const size = prng.pick([300, 300, 1_000, 2_000])
  const kinds = [drawTenants, drawBlockedKeys, drawRates, drawOrdered, drawHosts, drawPeak]
  const certain = prng.pick(kinds)
  const chosen = kinds.filter((kind) => kind === certain || prng.range(0, 5) < 2)
  return {
    nodes,
    shards,
    budgetTasks: size / prng.pick([2, 5]),
    queues: chosen.flatMap((draw) => draw(prng, size)),
    killMs: nodes > 1 ? prng.range(6_000, 14_000) : undefined,
    lengthMs: 40_000 + (chosen.includes(drawPeak) ? farAheadMs : 0),
  }
}

/** Returns a worker that needs about ten seconds for `count` jobs. */
function planBusyWorker(count: number): NonNullable<QueuePlan['worker']> {
  return { fromMs: 5_000, slots: 4, runMs: 40_000 / count }
}

function drawTenants(prng: Prng, size: number): QueuePlan[] {
  const drawMails = (name: string, count: number, createMs: number): Batch => ({
    name,
    count,
    createMs,
    fairness: { key: name, weight: prng.pick([1, 1, 3]) },
    concurrencyKeys: [name, prng.pick([1, 10, count])],
  })
  const batches = [
    { ...drawMails('big', size, 0), together: prng.pick(['group', undefined] as const) },
    { ...drawMails('medium', size / 5, 1_000), cancelMs: 3_000 },
    { ...drawMails('stale', 20, 1_500), deadlineMs: 1_000 },
    drawMails('small', 30, prng.pick([2_000, 8_000])),
    { ...drawMails('urgent', 10, 9_000), priority: 9, deadlineMs: 8_000 },
  ]
  return [{ id: 'tenants', worker: planBusyWorker(size), batches }]
}

function drawBlockedKeys(prng: Prng, size: number): QueuePlan[] {
  const keyCount = size / prng.pick([1, 4])
  const limited = { concurrencyKeys: ['old', keyCount], handlerCount: prng.pick([1, 3]) } as const
  const batches: Batch[] = [
    { ...limited, name: 'allowed', count: keyCount, createMs: 0 },
    { ...limited, name: 'blocked', count: size, createMs: 5_000, cancelMs: 20_000 },
    { ...limited, name: 'hopeless', count: 20, createMs: 5_500, deadlineMs: 15_000 },
    { name: 'new', count: 20, createMs: 25_000, concurrencyKeys: ['new', 20], deadlineMs: 5_000 },
    { name: 'chain', count: 40, createMs: 27_000, orderingKeys: ['chain', prng.pick([1, 3])] },
  ]
  return [{ id: 'hourly', keyRate: hourly, worker: idleWorker, batches }]
}

function drawRates(prng: Prng, size: number): QueuePlan[] {
  const paced: Batch[] = [
    { name: 'paced', count: size, createMs: 0, host: 'app' },
    { name: 'pressing', count: 30, createMs: 3_000, host: 'app', priority: prng.pick([0, 5]) },
  ]
  // Each key gets its second task long before its second token, which it earns after the failover.
  const keys = { count: size / 2, concurrencyKeys: ['slow', size / 2] } as const
  const slow = [0, 1].map((at) => ({ ...keys, name: `slow${at}`, createMs: at * 4_000 }))
  return [
    { id: 'paced', rate: size / 10, batches: paced },
    { id: 'slow', keyRate: 1 / 25, worker: idleWorker, batches: slow },
  ]
}

function drawOrdered(prng: Prng, size: number): QueuePlan[] {
  const orderingKeys = ['account', prng.pick([10, size / 4, size])] as const
  const batch = { name: 'ordered', count: size, createMs: 0, orderingKeys, cancelMs: 3_000 }
  return [{ id: 'ordered', worker: planBusyWorker(size), batches: [batch] }]
}

function drawHosts(prng: Prng, size: number): QueuePlan[] {
  const concurrencyKeys = ['site', prng.pick([1, size])] as const
  const batches: Batch[] = [
    { name: 'refused', count: size, createMs: 0, host: 'dead', concurrencyKeys },
    { name: 'healthy', count: 30, createMs: 22_000, host: 'app', concurrencyKeys },
  ]
  return [{ id: 'hooks', batches }]
}

function drawPeak(prng: Prng, size: number): QueuePlan[] {
  const ahead = { createMs: 0, dueMs: farAheadMs, together: prng.pick(['ids', undefined] as const) }
  const reminders = { ...ahead, name: 'reminder', count: 16, dueMs: farAheadMs + 100 }
  return [
    { id: 'campaign', worker: idleWorker, batches: [{ ...ahead, name: 'offer', count: size }] },
    { id: 'reminders', batches: [{ ...reminders, host: 'app', priority: 9 }] },
  ]
}
