// Starts and stops the node of a test cluster, with its gRPC and REST ports. It is the real engine,
// in memory and on a manual clock.

import { assert, defined } from '#base/assert'
import { systemClock } from '#base/clock'
import type { ApiNode } from '#engine/api/cluster/api-node'
import { RestGateway } from '#engine/api/rest/gateway'
import { Routes } from '#engine/api/rest/routes'
import { type Api, buildApiHandlers, serviceNames, startPublicServer } from '#engine/server/server'
import { WebhookExecutor } from '#engine/delivery/webhook/webhook'
import { type NodeConfig, parseConfig } from '#engine/kernel/config'
import type { NodeEnvironment } from '#engine/node/process/environment'
import type { SchedNode } from '#engine/node/node'
import type { NodeEvent } from '#engine/node/process/node-events'
import { openNode } from '#engine/node/open-node'
import type { Machine } from '#machine'
import type { Addresses, NodeSettings } from '../thread-messages.ts'
import { type Move, resolveMove, timeMsMax } from '../time-input.ts'
import { ManualClock } from './manual-clock.ts'
import { CountingLog, memoryEnvironment } from './memory-environment.ts'
import { openRestPort } from './rest-port.ts'
import { SerialExecutor } from './serial-executor.ts'
import { ClockError, TimeDriver } from './time-driver.ts'
import { WebhookRoutes } from './webhook-routes.ts'
import { WorkerWatch } from './worker-watch.ts'

const leaseTasks = 'WorkerService/LeaseTasks'
const completeTask = 'WorkerService/CompleteTask'
/** The node sets up its cluster in a few periodic steps. This is their interval. */
const startStepMs = 100
const startStepsMax = 1_000
/**
 * The session that keeps the node's leases alive is very long. No other node could take over, and
 * the test clock would have to stop at each expiry.
 */
const sessionTtlMs = 30 * 86_400_000

export class TestNode {
  readonly addresses: Addresses
  readonly routes: WebhookRoutes
  /**
   * How far the test's `Date` is ahead of the real one. Webhooks are signed with the test's time,
   * because its receivers check the signature's timestamp against that.
   */
  dateOffsetMs: number
  private readonly settings: NodeSettings
  private readonly config: NodeConfig
  private readonly clock: ManualClock
  private readonly log = new CountingLog()
  private executor: SerialExecutor | undefined
  private driver: TimeDriver | undefined
  private failure: Error | undefined
  /** The functions that undo the steps of the start. They run in reverse order. */
  private readonly closers: (() => Promise<void>)[] = []

  /** Starts a node. If that fails, as when a port is taken, it closes everything and rejects. */
  static async open(settings: NodeSettings): Promise<TestNode> {
    const node = new TestNode(settings)
    try {
      await node.start()
      return node
    } catch (error) {
      await node.close()
      throw error
    }
  }

  private constructor(settings: NodeSettings) {
    const { host, port, restPort } = settings
    const formatAddress = (at: number): string => `${host.includes(':') ? `[${host}]` : host}:${at}`
    this.settings = settings
    this.addresses = { endpoint: formatAddress(port), url: `http://${formatAddress(restPort)}` }
    this.config = buildConfig(
      { client: formatAddress(port), admin: formatAddress(restPort) },
      settings.shards,
    )
    this.clock = new ManualClock(settings.startMs)
    this.routes = new WebhookRoutes(settings.allowHosts)
    this.dateOffsetMs = settings.dateOffsetMs
  }

  readonly advance = async (move: Move): Promise<void> => {
    const driver = defined(this.driver, 'the node has started')
    await driver.advanceTo(resolveMove(move, this.clock.wallMs()))
  }

  /** Stops the node. Rejects if the node has failed meanwhile, which is a bug in schedd. */
  async close(): Promise<void> {
    this.driver?.stop(new ClockError('the test cluster is closed'))
    for (const close of this.closers.splice(0).reverse()) await close()
    this.clock.stop()
    if (this.failure !== undefined) throw this.failure
  }

  private async start(): Promise<void> {
    const { clock, log, config, createExecutor, onEvent } = this
    const { route } = this.routes
    const environment = { ...memoryEnvironment({ clock, log, createExecutor }), route }
    const node = await openNode({ config, environment, onEvent })
    this.closers.push(() => node.stop())
    for (let steps = 0; !(node.isReady && node.metadata.isCurrent); steps += 1) {
      if (this.failure !== undefined) throw this.failure
      assert(steps < startStepsMax, 'a single node becomes ready')
      clock.elapse(startStepMs)
      await clock.whenDrained()
    }
    const shards = [...node.shards.shards.values()]
    assert(shards.length === this.settings.shards, 'a ready node has all its shards')
    const machines = (): Machine[] => shards.map(({ local }) => local.replica.machine)
    // Mark the timers of all future times as loaded. A shard is still empty, so nothing is read,
    // but from now on it keeps even distant timers in memory, where the time driver can see them.
    for (const machine of machines()) {
      machine.beginLoad(2 * timeMsMax)
      machine.endLoad()
    }
    const api = buildApiHandlers(forCallers(node, clock))
    const { attemptWaitMs, time } = this.settings
    const announcers = shards.map(({ work }) => work.announcer)
    const workers = new WorkerWatch({ gateway: api.gateway, machines, announcers, attemptWaitMs })
    this.driver = new TimeDriver({
      clock,
      shards: () => shards.map(({ local }) => local.replica.due),
      workers,
      executor: defined(this.executor, 'the node has created its executor'),
      pump: () => {
        for (const { scheduler } of shards) node.wakeups.soon(scheduler)
      },
      writeCount: () => log.writeCount,
      onMove: (wallMs) => void Atomics.store(time, 0, BigInt(wallMs)),
    })
    log.onWrite = () => this.driver?.notifyProgress()
    const lease = defined(api.unary[leaseTasks], 'workers can poll')
    const complete = defined(api.unary[completeTask], 'workers can report')
    const unary = {
      ...api.unary,
      [leaseTasks]: workers.wrapLeaseTasks(lease),
      [completeTask]: workers.wrapCompleteTask(complete, lease),
    }
    await this.listen(node, { ...api, unary })
  }

  private async listen(node: SchedNode, api: Api): Promise<void> {
    const { clock, advance, settings } = this
    // Nothing is logged, since the caller receives the message of an unexpected error anyway.
    const onError = (): void => {}
    const options = { api, onError, security: undefined }
    const calls = await startPublicServer(forCallers(node, clock), options)
    this.closers.push(() => calls.close())
    calls.setServing(true)
    const rest = await openRestPort({
      advance,
      nowMs: clock.wallMs,
      address: { host: settings.host, port: settings.restPort },
      api: new RestGateway({
        routes: new Routes(serviceNames),
        answer: (path, request, call) => calls.answer(path, request, call),
        onError,
      }),
    })
    this.closers.push(() => rest.close())
  }

  private readonly createExecutor: NodeEnvironment['createExecutor'] = (config, clock, secrets) => {
    const webhooks = new WebhookExecutor({
      ...config.webhook,
      clock,
      secrets,
      reportTokens: secrets.reportTokens,
      timestampClock: { wallMs: () => systemClock.wallMs() + this.dateOffsetMs },
      route: this.routes.route,
    })
    const { attemptWaitMs } = this.settings
    const onReport = (): void => this.driver?.notifyProgress()
    this.executor = new SerialExecutor({ webhooks, clock, attemptWaitMs, onReport })
    return this.executor
  }

  private readonly onEvent = (event: NodeEvent): void => {
    if (event.type !== 'fatal') return
    const cause = event.error
    this.failure = new Error(`the test cluster has failed: ${String(cause)}`, { cause })
    this.driver?.stop(this.failure)
  }
}

function buildConfig(
  addresses: { readonly client: string; readonly admin: string },
  shards: number,
): NodeConfig {
  // Nobody listens at the peer address.
  const nodes = [{ id: 1, peer: 'localhost:1', ...addresses }]
  const config = {
    node: { id: 1, dataDirectory: 'memory' },
    cluster: { name: 'test', nodes, shards, replicationFactor: 1 },
    // Private networks are allowed, because webhook-routes.ts limits webhooks by host name.
    webhook: { allowNetworks: ['127.0.0.0/8', '::1/128', ...privateNetworks] },
    secrets: { keyFile: 'memory' },
    // A receiver that hangs must not hold up the end of a test.
    timing: { stopTimeoutMs: 1_500 },
  }
  const parsed = parseConfig(config, 'the test cluster')
  return { ...parsed, timing: { ...parsed.timing, sessionTtlMs } }
}

const privateNetworks = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7']

/**
 * Returns a view of the node for the API, with a clock on which calls also time out in real time.
 */
function forCallers(node: SchedNode, { forCallers: value }: ManualClock): ApiNode {
  return Object.create(node, { clock: { value }, quorumBoundedClock: { value } }) as ApiNode
}
