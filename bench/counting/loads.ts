// Loads whose cost is counted: the same calls at the same virtual moments in every run.
// Owns: what is asked of the cluster.  Does not: judge what it cost (costs.test.ts).

import { apiCodec, type MessageName } from '#proto'
import { duration, timestamp } from '../../test-cluster/sim/workload/wire.ts'
import { CountedCluster, type Counts, type Shape } from './counted-cluster.ts'

/** Of the whole cluster, for each task, run or second. */
export type Share = Readonly<Record<keyof Counts, number>>

const payload = Buffer.alloc(100, 'x')
const target = { webhook: { url: 'http://receiver/hook' } }
const perBatch = 100
const dayMs = 86_400_000

async function costOf(cluster: CountedCluster, per: number, act: () => Promise<void>) {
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

async function started(shape?: Shape): Promise<CountedCluster> {
  const cluster = new CountedCluster(shape)
  await cluster.start()
  return cluster
}

/** Sends it as a client does: what it left out has the defaults of the wire. */
async function ask(cluster: CountedCluster, method: string, request: object): Promise<object> {
  const codec = apiCodec(`${method.slice(method.indexOf('/') + 1)}Request` as MessageName)
  return await cluster.call(method, codec.decode(codec.encode(request as never)))
}

/** All at the same time; virtual time goes on until all are answered. */
async function askAll(cluster: CountedCluster, method: string, requests: readonly object[]) {
  let open = requests.length
  const answers = requests.map((request) =>
    ask(cluster, method, request).finally(() => (open -= 1)),
  )
  await cluster.until(() => open === 0)
  await Promise.all(answers)
}

async function ended(cluster: CountedCluster, runs: number): Promise<void> {
  const { arrivals } = cluster.receivers
  await cluster.until(() => arrivals.length >= runs && cluster.isAtRest)
  if (arrivals.length > runs) throw new Error(`${arrivals.length} deliveries instead of ${runs}`)
}

/** What is there beside the tasks that are counted. */
export interface Surroundings {
  readonly shape?: Shape
  /** Tasks that wait for another day. */
  readonly pending?: number
  /** The tasks are of so many namespaces in turn. */
  readonly tenants?: number
}

/** Created in batches, due at one moment: what a task costs when many share everything. */
export async function burst(count: number, around: Surroundings = {}): Promise<Share> {
  const { shape, pending = 0, tenants = 1 } = around
  const cluster = await started(shape)
  const names = Array.from({ length: tenants }, (_, i) => `tenant-${i}`)
  const namespaces = names.map((namespace) => ({ namespace: { namespace } }))
  await askAll(cluster, 'NamespaceService/CreateNamespace', namespaces)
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
    await askAll(cluster, 'TaskService/BatchCreateTasks', batches)
  }
  await create('pending', pending, dayMs)
  await cluster.until(() => cluster.isAtRest)
  return await costOf(cluster, count, async () => {
    await create('task', count, 5_000)
    await ended(cluster, count)
  })
}

/** One task every few milliseconds: each pays for rounds of its own. */
export async function trickle(count: number, everyMs: number): Promise<Share> {
  const cluster = await started()
  return await costOf(cluster, count, async () => {
    for (let i = 0; i < count; i += 1) {
      const scheduleTime = timestamp(Math.ceil(cluster.queue.nowMs) + 2_000)
      const task = { taskId: `task-${i}`, scheduleTime, target, payload }
      void ask(cluster, 'TaskService/CreateTask', { task, requestId: `r-${i}` })
      await cluster.pass(everyMs)
    }
    await ended(cluster, count)
  })
}

/** Schedules that all fire every minute; the cost of a run. */
export async function cron(schedules: number, minutes: number): Promise<Share> {
  const cluster = await started()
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
  await askAll(cluster, 'ScheduleService/CreateSchedule', requests)
  await cluster.until(() => cluster.isAtRest)
  return await costOf(cluster, schedules * minutes, () => ended(cluster, schedules * minutes))
}

/** Tasks or schedules that were stored long before their time; the cost of each from then on. */
export async function midnight(count: number, kind: 'tasks' | 'schedules'): Promise<Share> {
  // One shard, so that it has more of them than it caches or flushes at a time.
  const cluster = await started({ nodes: 3, shards: 1 })
  const dueMs = (Math.floor(cluster.queue.nowMs / 60_000) + 4) * 60_000
  const due = new Date(dueMs)
  const spec = { cron: [`${due.getUTCMinutes()} ${due.getUTCHours()} * * *`] }
  const requests = Array.from({ length: count }, (_, i) =>
    kind === 'tasks'
      ? { task: { taskId: `task-${i}`, scheduleTime: timestamp(dueMs), target, payload } }
      : { schedule: { scheduleId: `schedule-${i}`, spec, taskTemplate: { target, payload } } },
  )
  const method = kind === 'tasks' ? 'TaskService/CreateTask' : 'ScheduleService/CreateSchedule'
  await askAll(cluster, method, requests)
  await cluster.pass(dueMs - 1_000 - cluster.queue.nowMs)
  return await costOf(cluster, count, async () => {
    await ended(cluster, count)
    // The flush that has waited for the peak.
    await cluster.pass(5_000)
  })
}

/** Schedules that arrive in small batches, as concurrent `createSchedule` calls do. */
export async function scheduleCreations(batches: number, size: number): Promise<Share> {
  const cluster = await started({ nodes: 3, shards: 1 })
  const definition = { spec: { cron: ['0 0 1 6 *'] }, taskTemplate: { target, payload } }
  return await costOf(cluster, batches * size, async () => {
    for (let batch = 0; batch < batches; batch += 1) {
      const schedules = Array.from({ length: size }, () => definition)
      const request = { schedules, requestId: `batch-${batch}`, returnSchedules: true }
      await askAll(cluster, 'ScheduleService/BatchCreateSchedules', [request])
    }
    await cluster.until(() => cluster.isAtRest)
  })
}

/** The cost of a second in which nothing is asked. */
export async function idle(seconds: number, shape?: Shape): Promise<Share> {
  const cluster = await started(shape)
  return await costOf(cluster, seconds, () => cluster.pass(seconds * 1_000))
}
