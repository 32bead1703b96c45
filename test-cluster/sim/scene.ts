// Runs a scripted test of one feature on the virtual cluster, with typed calls and webhook
// receivers. Time is virtual, so a test may assert exact delays and kill nodes at little cost.

import assert from 'node:assert/strict'
import { defined } from '#base/assert'
import type { Clock } from '#base/clock'
import type { AttemptReport, Executor, WebhookLimits } from '#engine/delivery/attempt'
import { HandshakeBacklog } from '#engine/delivery/handshake-backlog'
import { MetricsPage } from '#engine/node/monitoring/metrics-page'
import { addQueueMetrics } from '#engine/node/monitoring/metrics-queues'
import { apiCodec, type MessageInputs, type MessageOutputs } from '#proto'
import {
  type MethodName,
  methodOf,
  type RequestOf,
  type ResponseOf,
} from '../../sdk/calls/methods.ts'
import { epochMs } from './machine-clock.ts'
import { buildReport, type Manner } from './receivers.ts'
import { type Settings, VirtualCluster } from './virtual-cluster.ts'
import type { VirtualMachine } from './virtual-machine.ts'

export type SceneTask = MessageInputs['Task']

export interface SceneRequest {
  readonly taskId: string
  readonly url: string
  readonly node: number
  readonly attempt: number
  readonly token: number
  readonly scheduledMs: number
  readonly fromMs: number
  /** When the receiver answers, or the attempt times out. */
  readonly untilMs: number
  readonly manner: Manner
}

/** A receiver's answer. The default is a success after 10 ms. */
export interface SceneAnswer extends Partial<AttemptReport> {
  readonly manner?: Manner
  readonly delayMs?: number
}

export interface SceneOptions extends Settings {
  readonly nodes?: number
  readonly shards?: number
  /** A node opens one host's first connection in this time. By default every host is warm. */
  readonly handshakeMs?: number
  readonly answer?: (url: string, node: number) => SceneAnswer
}

export const connectionRefused: SceneAnswer = {
  manner: 'unreachable',
  details: { kind: 'CONNECT', errorType: '', contentType: '', truncated: false },
}

export function webhookTo(host: string, path = ''): { target: { webhook: { url: string } } } {
  return { target: { webhook: { url: `https://${host}.example/${path}` } } }
}

/** Returns the largest number of requests that were open at the same time. */
export function countMostOpen(requests: readonly SceneRequest[]): number {
  const ends = requests.map(({ untilMs }) => untilMs).sort((a, b) => a - b)
  let endedCount = 0
  return requests.reduce((most, { fromMs }, at) => {
    while ((ends[endedCount] ?? Infinity) <= fromMs) endedCount += 1
    return Math.max(most, at + 1 - endedCount)
  }, 0)
}

/** Runs `script` on a new cluster, which has three nodes and sixteen shards by default. */
export async function playScene(
  options: SceneOptions,
  script: (scene: Scene) => Promise<void>,
): Promise<void> {
  const scene = new Scene(options)
  await scene.cluster.runScript(async () => {
    // The run ends if no event is queued, and the nodes queue their first ones only later.
    await scene.pass(0)
    await scene.start()
    await script(scene)
  })
  assert.ok(scene.cluster.violations.length === 0, scene.cluster.violations.join('\n'))
}

export class Scene {
  readonly cluster: VirtualCluster
  readonly deaths: { readonly node: number; readonly atMs: number }[] = []
  readonly urlsConnectedAhead: string[] = []
  /** The URLs whose early connections a node has given up. */
  readonly urlsGivenUp: string[] = []
  readonly #requests: SceneRequest[] = []
  readonly #options: SceneOptions
  #callCount = 0

  constructor(options: SceneOptions) {
    const { nodes = 3, shards = 16 } = options
    this.#options = options
    this.cluster = new VirtualCluster(nodes, this.#createExecutor.bind(this), shards, options)
  }

  get nowMs(): number {
    return epochMs + Math.floor(this.cluster.queue.nowMs)
  }

  pass(seconds: number): Promise<void> {
    return this.cluster.until(this.cluster.now + seconds)
  }

  /** Lets up to three minutes pass until the condition holds. */
  async waitUntil(isMet: () => boolean | Promise<boolean>): Promise<void> {
    for (const last = this.cluster.now + 180; !(await isMet()); await this.pass(0.25)) {
      assert.ok(this.cluster.now < last, `this never held: ${String(isMet)}`)
    }
  }

  async call<M extends MethodName>(name: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
    const { path, hasRequestId } = methodOf(name)
    this.#callCount += 1
    const fields: object = request
    const sent = hasRequestId ? { requestId: `call-${this.#callCount}`, ...fields } : fields
    const reply = await this.cluster.call(path.replace('/sched.v1.', '') as never, sent)
    const codec = apiCodec(`${name as MethodName}Response`)
    return codec.decode(codec.encode(reply as never)) as ResponseOf<M>
  }

  /** Creates the tasks `name-0`, `name-1` and so on. By default they are webhooks, due now. */
  async createTasks(
    name: string,
    count: number,
    fields: SceneTask | ((position: number) => SceneTask) = {},
  ): Promise<void> {
    const all = Array.from({ length: count }, (_, at) => ({
      taskId: `${name}-${at}`,
      ...webhookTo('app'),
      ...(typeof fields === 'function' ? fields(at) : fields),
    }))
    while (all.length > 0) {
      const { results } = await this.call('BatchCreateTasks', { tasks: all.splice(0, 1_000) })
      for (const { error } of results) assert.equal(error?.message, undefined)
    }
  }

  /** Returns the requests for the tasks whose ids begin with `prefix`, oldest first. */
  requests(prefix = ''): SceneRequest[] {
    return this.#requests.filter(({ taskId }) => taskId.startsWith(prefix))
  }

  /** Waits until `count` different tasks with this prefix have arrived. */
  async awaitArrivals(prefix: string, count: number): Promise<SceneRequest[]> {
    await this.waitUntil(() => new Set(this.requests(prefix).map((r) => r.taskId)).size >= count)
    return this.requests(prefix)
  }

  async awaitOperation(begun: {
    readonly operation: { readonly operationId: string } | null
  }): Promise<MessageOutputs['Operation']> {
    const operationId = begun.operation?.operationId ?? ''
    const read = async (): Promise<MessageOutputs['Operation']> =>
      (await this.call('GetOperation', { operationId })).operation ?? assert.fail(operationId)
    await this.waitUntil(async () => (await read()).endTime !== null)
    return await read()
  }

  /** Returns the leader of a shard. Shard 0 is the metadata group. */
  async leaderOf(shardId: number): Promise<number> {
    return (await this.call('GetShard', { shardId })).shard?.leaderNodeId ?? 0
  }

  kill(...nodeIds: number[]): void {
    for (const id of nodeIds) defined(this.cluster.machines[id - 1], 'a node').end('killed')
    this.deaths.push(...nodeIds.map((node) => ({ node, atMs: this.nowMs })))
  }

  /** Starts the nodes that are down, and waits until all are ready. */
  async start(): Promise<void> {
    const { machines } = this.cluster
    for (const machine of machines) machine.start()
    await this.waitUntil(() => machines.every(({ process }) => process?.node?.isReady === true))
  }

  /** Kills and restarts each node in turn, so that every Raft group loses its leader. */
  async killEachNode(): Promise<void> {
    for (const { id } of this.cluster.machines) {
      this.kill(id)
      await this.pass(1)
      await this.start()
    }
  }

  /** Sums the matching series of the queue metrics over all running nodes. */
  async sumMetric(series: RegExp): Promise<number> {
    const scrape = async ({ process }: VirtualMachine): Promise<string> => {
      const page = new MetricsPage()
      if (process?.node !== undefined) await addQueueMetrics(page, process.node)
      return await page.text()
    }
    return (await Promise.all(this.cluster.machines.map(scrape)))
      .flatMap((page) => page.split('\n'))
      .filter((line) => !line.startsWith('#') && series.test(line))
      .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
  }

  /** Returns the forecast once all shards have counted their tasks. */
  async forecast(request: RequestOf<'GetForecast'> = {}): Promise<MessageOutputs['Forecast']> {
    const read = async (): Promise<MessageOutputs['Forecast']> =>
      (await this.call('GetForecast', request)).forecast ?? assert.fail('there is no forecast')
    await this.waitUntil(async () => !(await read()).lowerBound)
    return await read()
  }

  /** As in the real executor, each connection to a host carries one request at a time. */
  #createExecutor(clock: Clock, limits: WebhookLimits): Executor {
    const node = this.cluster.machines.find((one) => one.process?.executorClock === clock)?.id ?? 0
    const pools = new Map<string, { max: number; busy: number; waiting: (() => void)[] }>()
    let inFlight = 0
    const { handshakeMs } = this.#options
    const handshakes = handshakeMs === undefined ? undefined : new HandshakeBacklog()
    let connectedMs = 0
    const connecting = new Set<string>()
    const connect = (origin: string, refill: () => void): void => {
      connecting.add(origin)
      handshakes?.applyReport({ queuedCount: connecting.size, changes: [] }, 0)
      const nowMs = clock.monotonicMs()
      connectedMs = Math.max(connectedMs, nowMs) + (handshakeMs ?? 0)
      clock.after(connectedMs - nowMs, () => {
        connecting.delete(origin)
        const changes = [[origin, true]] as const
        handshakes?.applyReport({ queuedCount: connecting.size, changes }, clock.monotonicMs())
        refill()
      })
    }
    const start: Executor['start'] = (started, done) => {
      const { taskId, attempt, token, scheduledMs, timeoutMs, webhook } = started
      const url = webhook?.url ?? `broker://${started.message?.connection}/${taskId}`
      // As on a real node, attempts with a limit of their own have a separate pool.
      const host = `${url.split('/')[2]} ${started.connectionsMax === undefined}`
      const pool = pools.get(host) ?? { max: 0, busy: 0, waiting: [] }
      pools.set(host, pool)
      const refill = (): void => {
        while (pool.busy < pool.max && pool.waiting.length > 0) pool.waiting.shift()?.()
      }
      let finish: ((manner: Manner) => void) | undefined
      inFlight += 1
      pool.max = started.connectionsMax ?? limits.connectionsPerOrigin
      pool.waiting.push(() => {
        const answer = this.#options.answer?.(url, node) ?? {}
        const { manner = 'answers', delayMs = 10, ...report } = answer
        const [fromMs, tookMs] = [this.nowMs, manner === 'hangs' ? timeoutMs : delayMs]
        const untilMs = fromMs + tookMs
        this.#requests.push({
          taskId,
          url,
          node,
          attempt,
          token,
          scheduledMs,
          fromMs,
          untilMs,
          manner,
        })
        pool.busy += 1
        finish = (how) => {
          finish = undefined
          inFlight -= 1
          pool.busy -= 1
          refill()
          done({ ...buildReport(how, { startedAtMs: fromMs, endedAtMs: this.nowMs }), ...report })
        }
        clock.after(tookMs, () => finish?.(manner))
      })
      const origin = url.split('/', 3).join('/')
      if (!handshakes?.needsHandshake(origin, true, 0)) refill()
      else if (!connecting.has(origin)) connect(origin, refill)
      return { cut: () => void clock.after(1, () => finish?.('losesAnswer')) }
    }
    return {
      get inFlight() {
        return inFlight
      },
      get room() {
        return limits.concurrency - inFlight
      },
      start,
      handshakes,
      connectAhead: (all) => this.urlsConnectedAhead.push(...all.map(({ webhook }) => webhook.url)),
      closeUnused: (all) => this.urlsGivenUp.push(...all.map(({ webhook }) => webhook.url)),
      stop: async () => {},
    }
  }
}
