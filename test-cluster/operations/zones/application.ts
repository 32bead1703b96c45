// The application that uses a site: a client, a worker and two receivers with default settings.
// It makes a light load, and records what it sees for judge.ts.

import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { shardOf } from '#proto'
import { SchedulerClient, type TaskInput, Worker, type WorkerTask } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type CallSample, promisedMs } from './judge.ts'
import { receiverAddress, type Site } from './site.ts'

/** This receiver keeps its connections open, so a fault finds some that are established. */
const keepingUrl = `http://${receiverAddress}:8001`
/** This one closes them, so each request needs an address and a new socket. */
const closingUrl = 'http://receiver.test:8002'
const stepMs = 100
const runEveryMs = 2_000
const limit = { concurrency: 2, holdMs: 300 } as const
/** The leader of this shard coordinates the limits. The schedule is put there too. */
export const centralShard = shardOf('', 'default', 16)

export class Application {
  readonly due = new Map<string, number>()
  readonly starts = new Map<string, number[]>()
  readonly calls: CallSample[] = []
  overrunCount = 0
  readonly #endpoints: readonly string[]
  readonly #tls: Site['tls']
  readonly #client: SchedulerClient
  readonly #taskIds = new Map<string, string>()
  #limitedCount = 0
  #latestTaskId = ''

  constructor(endpoints: readonly string[], tls: Site['tls']) {
    this.#tls = tls
    this.#endpoints = endpoints
    this.#client = new SchedulerClient({ endpoints, tls, onWarning: () => {} })
  }

  async start(workerNode: number): Promise<void> {
    for (const url of [keepingUrl, closingUrl]) {
      const server = createServer((request, response) => {
        response.shouldKeepAlive = url === keepingUrl
        this.#receive(request, response)
      })
      await once(server.listen(Number(new URL(url).port), receiverAddress), 'listening')
    }
    // The default secret signs every webhook, so a node needs its key to send any.
    await this.#client.secrets.create()
    const { concurrency } = limit
    await this.#client.queues.create({ queueId: 'limited', limit: { concurrency } })
    await this.#startWorker(workerNode)
    let number = 0
    while (shardOf('default', `clock-${number}`, 16) !== centralShard) number += 1
    await this.#client.createSchedule({
      scheduleId: `clock-${number}`,
      cron: `*/${runEveryMs / 1_000} * * * * *`,
      overlap: 'ALLOW_ALL',
      catchup: { mode: 'ALL' },
      task: { webhook: `${closingUrl}/run` },
    })
    await this.#create('first', { webhook: `${keepingUrl}/first` })
  }

  /** A worker picks its node itself, so this rotates its endpoints until it picks `node`. */
  async #startWorker(node: number): Promise<void> {
    const job = async ({ payload }: WorkerTask<{ name: string }>): Promise<void> => {
      this.#recordStart(payload.name)
      await delay(500)
    }
    for (const count of this.#endpoints.keys()) {
      const endpoints = [...this.#endpoints.slice(count), ...this.#endpoints.slice(0, count)]
      const workerId = `worker-${count}`
      const worker = new Worker({
        endpoints,
        tls: this.#tls,
        workerId,
        handlers: { job },
        onError: () => {},
      })
      await worker.start()
      const { nodeId } = await eventually('the worker', async () => {
        const { workers } = await this.#client.call('ListWorkers', { namespace: 'default' })
        return workers.find((one) => one.workerId === workerId) ?? 'it is not listed'
      })
      if (nodeId === node) return
      await worker.stop()
    }
    throw new Error(`no worker has picked node ${node}`)
  }

  /** Makes calls at a steady rate, however slow they are, and then waits for their answers. */
  async run(durationMs: number): Promise<void> {
    const fromMs = Date.now()
    const kinds = Object.entries(this.#listCalls())
    const answers: Promise<void>[] = []
    while (answers.length * stepMs < durationMs) {
      for (const [kind, call] of kinds) {
        await delay(Math.max(0, fromMs + answers.length * stepMs - Date.now()))
        answers.push(this.#measure(kind, () => call(`${kind}-${answers.length}`)))
      }
    }
    for (let n = Math.ceil(fromMs / runEveryMs); n * runEveryMs < fromMs + durationMs; n += 1)
      this.due.set(`run-${n * runEveryMs}`, n * runEveryMs)
    await Promise.all(answers)
  }

  /** Reads the tasks that are missing or late, since the disks vanish with the site. */
  async readLateTasks(): Promise<unknown[]> {
    const isLate = (name: string): boolean =>
      (this.starts.get(name)?.[0] ?? Infinity) > (this.due.get(name) ?? 0) + promisedMs
    const late = [...this.#taskIds].filter(([name]) => isLate(name))
    return await Promise.all(
      late.map(([, taskId]) => this.#client.call('GetTask', { taskId }).catch(String)),
    )
  }

  #listCalls(): Record<string, (name: string) => Promise<unknown>> {
    const worker = { handler: 'job' }
    return {
      webhook: (name) => this.#create(name, { taskId: name, webhook: `${keepingUrl}/${name}` }),
      job: (name) => this.#create(name, { taskId: name, worker, payload: { name } }),
      limited: (name) => this.#create(name, { queue: 'limited', webhook: `${closingUrl}/${name}` }),
      get: () => this.#client.getTask(this.#latestTaskId),
      deduped: (name) =>
        this.#create(name, { dedupe: { key: name }, webhook: `${closingUrl}/${name}` }),
      delayed: (name) => this.#create(name, { delayMs: 2_000, worker, payload: { name } }),
      stats: () => this.#client.queues.stats('limited'),
    }
  }

  async #create(name: string, input: TaskInput): Promise<void> {
    const dueMs = Date.now() + (input.delayMs ?? 0)
    // A task with few attempts dies if the sick node wastes them.
    const { taskId } = await this.#client.createTask({ ...input, retry: { maxAttempts: 3 } })
    this.due.set(name, dueMs)
    this.#taskIds.set(name, taskId)
    this.#latestTaskId = taskId
  }

  async #measure(kind: string, call: () => Promise<unknown>): Promise<void> {
    const beganMs = Date.now()
    const failure = await call().then(
      () => ({}),
      ({ message }: Error) => ({ error: message }),
    )
    this.calls.push({ kind, beganMs, tookMs: Date.now() - beganMs, ...failure })
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const name = request.resume().url?.slice(1) ?? ''
    const scheduledMs = Date.parse(String(request.headers['scheduled-time']))
    this.#recordStart(name === 'run' ? `run-${scheduledMs}` : name)
    if (!name.startsWith('limited')) return void response.end()
    this.#limitedCount += 1
    if (this.#limitedCount > limit.concurrency) this.overrunCount += 1
    setTimeout(() => {
      this.#limitedCount -= 1
      response.end()
    }, limit.holdMs)
  }

  #recordStart(name: string): void {
    this.starts.set(name, [...(this.starts.get(name) ?? []), Date.now()])
  }
}
