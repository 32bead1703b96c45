// Surrounds a setup of the queue model with dozens of other namespaces, the "tenants". Each has a
// backlog behind some obstacle, and later adds "probes": tasks that nothing holds back. A few
// backlogs are far larger than the nodes' memory. The budget is drawn so that every other tenant,
// and the model's own namespace, fits into an equal share of it. Some tasks are due long after
// their creation, and an operator pauses namespaces or the whole cluster for a while.

import { createPrng, type Prng } from '#base/prng'
import { slowStartMs } from '#engine/dispatch/slots/slow-start'
import { type BacklogBudget, unlimitedBudget } from '#engine/shard/backlog-budget'
import { drawSetup, type Setup } from './setup.ts'

/** Each rate allows one start an hour, and each concurrency limit one task, which does not end. */
const obstacles = {
  ofBoth: ['none', 'pause', 'queueRate', 'keyRate', 'keyRate'],
  ofJobs: ['absentWorker', 'absentWorker', 'keyConcurrency', 'orderingKey'],
  ofWebhooks: ['hostRate', 'refusingHost', 'hangingHost', 'retries'],
} as const

export type Obstacle = (typeof obstacles)[keyof typeof obstacles][number]

export interface Tenant {
  readonly namespace: string
  readonly hasJobs: boolean
  readonly obstacle: Obstacle
  /** A `customer` is one fairness key, whose users have a concurrency key each. */
  readonly keys: 'none' | 'users' | 'customer'
  readonly priority: number
  readonly count: number
  /** Whether the backlog exceeds the tenant's share of the memory. */
  readonly isLarge: boolean
  readonly createMs: number
  readonly dueMs: number
  /** If this is set, the backlog's queue is paused until then. */
  readonly resumeMs?: number
  /** The smallest difference between the probes and the backlog that the manual says is enough. */
  readonly probesDifferBy: 'queue' | 'priority' | 'key'
  readonly probesMs: readonly number[]
  /** Further probes are created at the start, and are due at these times. */
  readonly remindersMs: readonly number[]
}

export interface Pause {
  /** Without a namespace, the whole cluster is paused. */
  readonly namespace?: string
  readonly atMs: number
  readonly forMs: number
  /** For how long a slow start may delay tasks afterwards. */
  readonly slowMs: number
}

export interface Crowd {
  readonly tenants: readonly Tenant[]
  readonly pauses: readonly Pause[]
  readonly budget: BacklogBudget
  /** If this is set, computing takes time (sim/virtual-cpu.ts). */
  readonly cpuSlowdown?: number
}

export type TenantSetup = Setup & { readonly crowd?: Crowd }

export interface TenantTask {
  readonly id: string
  readonly tenant: Tenant
  readonly isProbe: boolean
  readonly obstacle: Obstacle
  readonly queue: string
  readonly priority: number
  readonly userKey: string | undefined
  readonly fairnessKey: string | undefined
  readonly createMs: number
  readonly dueMs: number
}

const lengthMs = 36_000
/** The model's own namespace has at most seven batches of this size. */
const batchSizeMax = 20

export function drawTenantSetup(seed: number): TenantSetup {
  const prng = createPrng(seed + 1)
  const own = drawSetup(seed)
  const batches = own.batches.map((one) => ({
    ...one,
    count: Math.min(one.count, batchSizeMax),
    dueMs: Math.min(one.dueMs, 25_000),
    runMs: Math.min(one.runMs, 25_000),
  }))
  const modest = Array.from({ length: prng.pick([12, 24, 36]) }, (_, at) =>
    drawTenant(prng, `modest${at}`, prng.pick([4, 20, 60])),
  )
  const largeCount = prng.pick([1, 2, 12])
  // Each large tenant adds this to the budget. No other namespace has as many tasks.
  const shareSize = largeCount > 2 ? 200 : 700
  // One tenant needs most of its share, for users who wait for their limits.
  modest.push(drawTenant(prng, 'modest', shareSize - 100, { obstacle: 'keyRate' }))
  const reminderCount = modest.flatMap(({ remindersMs }) => remindersMs).length
  const size = [...modest, ...batches].reduce((sum, { count }) => sum + count, reminderCount)
  const limit = size + largeCount * shareSize
  const large = Array.from({ length: largeCount }, (_, at) =>
    drawTenant(
      prng,
      `large${at}`,
      shareSize + Math.ceil((prng.pick([1, 2]) * limit) / largeCount),
      { isLarge: true },
    ),
  )
  const [tasksMax, linesMax] = [Math.ceil(limit / 0.9), limit]
  const scarce = prng.pick([{ tasksMax }, { linesMax }, { tasksMax: 2 * tasksMax, linesMax }])
  const budget = { ...unlimitedBudget, cachedTasksMax: prng.pick([4, 4_096]), ...scarce }
  const tenants = [...large, ...modest]
  const crowd = { tenants, pauses: drawPauses(prng, tenants), budget }
  return { ...own, shards: own.shards === 64 ? 4 : own.shards, lengthMs, batches, crowd }
}

/** A namespace is paused while its backlog arrives, so the resume releases all of that at once. */
function drawPauses(prng: Prng, tenants: readonly Tenant[]): Pause[] {
  const ofNamespaces = tenants
    .filter(({ isLarge }) => prng.range(0, isLarge ? 2 : 5) === 0)
    .map(({ namespace, createMs }) => ({ namespace, atMs: createMs, forMs: 7_000, slowMs: 0 }))
  const [atMs, forMs] = [prng.range(0, 10_000), prng.pick([200, 6_000])]
  const ofCluster = prng.range(0, 3) === 0 ? [{ atMs, forMs, slowMs: slowStartMs }] : []
  return [...ofNamespaces, ...ofCluster]
}

/**
 * Draws a slow node with enough memory, on which one tenant resumes an urgent backlog that takes
 * many seconds to sort. The model's own namespace stays empty, as its rules assume a fast node.
 */
export function drawFloodedSetup(seed: number): TenantSetup {
  const prng = createPrng(seed + 1)
  const [resumeMs, hasJobs] = [30_000, seed % 2 === 0]
  const modest = Array.from({ length: 6 }, (_, at) => ({
    ...drawTenant(prng, `modest${at}`, 4),
    priority: 0,
    probesMs: [resumeMs + prng.range(100, 1_000)],
  }))
  const flood: Tenant = {
    ...drawTenant(prng, 'flood', 40_000, { isLarge: true }),
    hasJobs,
    obstacle: prng.pick(['queueRate', hasJobs ? 'absentWorker' : 'hostRate']),
    keys: 'none',
    priority: prng.pick([5, 9]),
    createMs: 0,
    dueMs: 0,
    resumeMs,
    probesMs: [],
    remindersMs: [],
  }
  // So few tasks can start that a slow start excuses no delay.
  const pause = { atMs: 0, forMs: resumeMs, slowMs: 0 }
  const pauses = prng.pick([[], [pause], [{ ...pause, namespace: flood.namespace }]])
  const budget = { ...unlimitedBudget, cachedTasksMax: 4 }
  const crowd = { tenants: [flood, ...modest], pauses, budget, cpuSlowdown: 6 }
  const own = { ...drawSetup(seed), batches: [], incidents: [] }
  return { ...own, nodes: 1, shards: prng.pick([4, 16]), lengthMs, crowd }
}

function drawTenant(
  prng: Prng,
  namespace: string,
  count: number,
  given: Partial<Pick<Tenant, 'isLarge' | 'obstacle'>> = {},
): Tenant {
  const [hasJobs, isLarge] = [prng.pick([true, false]), given.isLarge ?? false]
  // Ordering keys are outside the budget. Thousands of hanging requests would leave no free slot.
  const obstacle =
    given.obstacle ??
    prng.pick(
      [...obstacles.ofBoth, ...(hasJobs ? obstacles.ofJobs : obstacles.ofWebhooks)].filter(
        (one) => !isLarge || (one !== 'orderingKey' && one !== 'hangingHost'),
      ),
    )
  const needsKeys = ['keyRate', 'keyConcurrency', 'orderingKey'].includes(obstacle)
  const keys = prng.pick(['users', 'customer', needsKeys ? 'users' : 'none'] as const)
  const narrowest = isLarge && keys !== 'customer' ? 'priority' : 'key'
  const createMs = prng.range(0, isLarge ? 12_000 : 25_000)
  return {
    namespace,
    hasJobs,
    obstacle,
    keys,
    priority: prng.pick([0, 0, 5]),
    count,
    isLarge,
    createMs,
    dueMs: prng.pick([createMs, createMs, createMs, createMs + 6_000, lengthMs + 5_000]),
    probesDifferBy: obstacle === 'pause' || obstacle === 'queueRate' ? 'queue' : narrowest,
    probesMs: [prng.range(0, 25_000), prng.range(26_000, lengthMs - 3_000)],
    remindersMs: Array.from({ length: isLarge ? 10 : 1 }, () => prng.range(20_000, 50_000)),
  }
}

export function listTenantTasks(tenant: Tenant): TenantTask[] {
  const { namespace, obstacle, keys, priority, count, createMs, dueMs, probesDifferBy } = tenant
  // Under a key's limit, each user has one task that starts and one that waits.
  const tasksPerUser = /key/i.test(obstacle) ? 2 : 1
  const backlog = Array.from({ length: count }, (_, at) => ({
    id: `${namespace}-backlog-${at}`,
    tenant,
    isProbe: false,
    obstacle: obstacle === 'retries' && at % 10 > 0 ? 'none' : obstacle,
    queue: 'main',
    priority,
    userKey: keys === 'none' ? undefined : `user${Math.floor(at / tasksPerUser)}`,
    fairnessKey: keys === 'customer' ? 'customer' : undefined,
    createMs,
    dueMs,
  }))
  const immediate = tenant.probesMs.map((atMs) => ({ createMs: atMs, dueMs: atMs }))
  const reminders = tenant.remindersMs.map((atMs) => ({ createMs: 0, dueMs: atMs }))
  const probes = [...immediate, ...immediate, ...reminders].map((times, at) => ({
    id: `${namespace}-probe-${at}`,
    tenant,
    isProbe: true,
    obstacle: obstacle === 'keyRate' ? obstacle : ('none' as const),
    queue: probesDifferBy === 'queue' ? 'default' : 'main',
    priority: probesDifferBy === 'priority' ? 1 : priority,
    userKey: `newcomer${at}`,
    fairnessKey: undefined,
    ...times,
  }))
  return [...backlog, ...probes]
}
