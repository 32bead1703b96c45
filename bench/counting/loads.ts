// Deterministic workloads for a simulated cluster. Every run makes the same calls at the same
// virtual times, and returns the counts of writes, reads and messages. costs.test.ts checks those
// counts.

import { apiCodec, type MessageName } from '#proto'
import { duration, timestamp } from '../../test-cluster/sim/workload/wire.ts'
import { CountedCluster, type Counts, type Shape } from './counted-cluster.ts'

/** The counts of the whole cluster, divided by the number of tasks, runs or seconds. */
export type Share = Readonly<Record<keyof Counts, number>>

const payload = Buffer.alloc(100, 'x')
const target = { webhook: { url: 'http://receiver/hook' } }
const perBatch = 100
const dayMs = 86_400_000

async function measureCost(cluster: CountedCluster, per: number, act: () => Promise<void>) {
  const before = cluster.counts()
  await act()
  const now = cluster.counts()
  const share = (name: keyof Counts): number => (now[name] - before[name]) / per
  return {
    logSyncs: share('logSyncs'),
    logBytes: share('logBytes'),
    rows: share('rows'),
    reads: share('reads'),
    messages: share('messages'),
    rounds: share('rounds'),
  } satisfies Share
}

export async function startCluster(shape?: Shape): Promise<CountedCluster> {
  const cluster = new CountedCluster(shape)
  await cluster.start()
  return cluster
}

/**
 * Sends a request through its wire encoding, so that omitted fields get their defaults as with a
 * real client.
 */
async function sendRequest(
  cluster: CountedCluster,
  method: string,
  request: object,
): Promise<object> {
  const codec = apiCodec(`${method.slice(method.indexOf('/') + 1)}Request` as MessageName)
  return await cluster.call(method, codec.decode(codec.encode(request as never)))
}

/** Sends all requests at once, and advances virtual time until all have been answered. */
export async function sendAllRequests(
  cluster: CountedCluster,
  method: string,
  requests: readonly object[],
) {
  let open = requests.length
  const answers = requests.map((request) =>
    sendRequest(cluster, method, request).finally(() => (open -= 1)),
  )
  await cluster.until(() => open === 0)
  return await Promise.all(answers)
}

async function awaitDeliveries(cluster: CountedCluster, runs: number): Promise<void> {
  const { arrivals } = cluster.receivers
  await cluster.until(() => arrivals.length >= runs && cluster.isAtRest)
  if (arrivals.length > runs) throw new Error(`${arrivals.length} deliveries instead of ${runs}`)
}

/** The environment in which the counted tasks run. */
export interface Surroundings {
  readonly shape?: Shape
  /** The number of additional tasks that are not due until the next day. */
  readonly pending?: number
  /** The number of namespaces over which the tasks are spread. */
  readonly tenants?: number
}

/**
 * Measures the cost per task when tasks are created in batches and are all due at once, so that
 * they share writes and messages.
 */
export async function burst(count: number, around: Surroundings = {}): Promise<Share> {
  const { shape, pending = 0, tenants = 1 } = around
  const cluster = await startCluster(shape)
  const names = Array.from({ length: tenants }, (_, i) => `tenant-${i}`)
  const namespaces = names.map((namespace) => ({ namespace: { namespace } }))
  await sendAllRequests(cluster, 'NamespaceService/CreateNamespace', namespaces)
  const create = async (prefix: string, total: number, inMs: number): Promise<void> => {
    const scheduleTime = timestamp(Math.ceil(cluster.queue.nowMs) + inMs)
    const batches = Array.from({ length: total / perBatch }, (_, batch) => ({
      requestId: `${prefix}-${batch}`,
      tasks: Array.from({ length: perBatch }, (_, i) => {
        const number = batch * perBatch + i
        const namespace = names[number % tenants] ?? ''
        return { namespace, taskId: `${prefix}-${number}`, scheduleTime, target, payload }
      }),
    }))
    await sendAllRequests(cluster, 'TaskService/BatchCreateTasks', batches)
  }
  await create('pending', pending, dayMs)
  await cluster.until(() => cluster.isAtRest)
  return await measureCost(cluster, count, async () => {
    await create('task', count, 5_000)
    await awaitDeliveries(cluster, count)
  })
}

/**
 * Measures the cost per task when tasks are created one at a time, so that each needs its own Raft
 * rounds.
 */
export async function trickle(count: number, everyMs: number): Promise<Share> {
  const cluster = await startCluster()
  return await measureCost(cluster, count, async () => {
    for (let i = 0; i < count; i += 1) {
      const scheduleTime = timestamp(Math.ceil(cluster.queue.nowMs) + 2_000)
      const task = { taskId: `task-${i}`, scheduleTime, target, payload }
      void sendRequest(cluster, 'TaskService/CreateTask', { task, requestId: `r-${i}` })
      await cluster.pass(everyMs)
    }
    await awaitDeliveries(cluster, count)
  })
}

/** Measures the cost per run of schedules that all fire every minute. */
export async function cron(schedules: number, minutes: number): Promise<Share> {
  const cluster = await startCluster()
  const minuteMs = 60_000
  const firstMs = (Math.floor(cluster.queue.nowMs / minuteMs) + 2) * minuteMs
  const requests = Array.from({ length: schedules }, (_, i) => ({
    requestId: `s-${i}`,
    schedule: {
      scheduleId: `schedule-${i}`,
      spec: {
        cron: ['* * * * *'],
        startTime: timestamp(firstMs),
        endTime: timestamp(firstMs + (minutes - 1) * minuteMs),
      },
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      taskTemplate: { target, payload },
      retention: { maxAge: duration(86_400_000) },
    },
  }))
  await sendAllRequests(cluster, 'ScheduleService/CreateSchedule', requests)
  await cluster.until(() => cluster.isAtRest)
  return await measureCost(cluster, schedules * minutes, () =>
    awaitDeliveries(cluster, schedules * minutes),
  )
}

/**
 * Measures the cost of running tasks or schedules that were stored long before they are due. Their
 * creation is not counted.
 */
export async function midnight(count: number, kind: 'tasks' | 'schedules'): Promise<Share> {
  // Use one shard, so that it has more records than it caches or flushes at a time.
  const cluster = await startCluster({ nodes: 3, shards: 1 })
  const dueMs = (Math.floor(cluster.queue.nowMs / 60_000) + 4) * 60_000
  const due = new Date(dueMs)
  const spec = { cron: [`${due.getUTCMinutes()} ${due.getUTCHours()} * * *`] }
  const requests = Array.from({ length: count }, (_, i) =>
    kind === 'tasks'
      ? { task: { taskId: `task-${i}`, scheduleTime: timestamp(dueMs), target, payload } }
      : { schedule: { scheduleId: `schedule-${i}`, spec, taskTemplate: { target, payload } } },
  )
  const method = kind === 'tasks' ? 'TaskService/CreateTask' : 'ScheduleService/CreateSchedule'
  await sendAllRequests(cluster, method, requests)
  await cluster.pass(dueMs - 1_000 - cluster.queue.nowMs)
  return await measureCost(cluster, count, async () => {
    await awaitDeliveries(cluster, count)
    // Include the flush that was postponed until after the peak.
    await cluster.pass(5_000)
  })
}

/**
 * Measures the cost of creating schedules in small batches, as concurrent `createSchedule` calls
 * do.
 */
export async function scheduleCreations(batches: number, size: number): Promise<Share> {
  const cluster = await startCluster({ nodes: 3, shards: 1 })
  const definition = { spec: { cron: ['0 0 1 6 *'] }, taskTemplate: { target, payload } }
  return await measureCost(cluster, batches * size, async () => {
    for (let batch = 0; batch < batches; batch += 1) {
      const schedules = Array.from({ length: size }, () => definition)
      const request = { schedules, requestId: `batch-${batch}`, returnSchedules: true }
      await sendAllRequests(cluster, 'ScheduleService/BatchCreateSchedules', [request])
    }
    await cluster.until(() => cluster.isAtRest)
  })
}

/** Measures the cost per second of a cluster without any load. */
export async function idle(seconds: number, shape?: Shape): Promise<Share> {
  const cluster = await startCluster(shape)
  return await measureCost(cluster, seconds, () => cluster.pass(seconds * 1_000))
}
