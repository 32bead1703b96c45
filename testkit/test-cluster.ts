// The object that a test gets from `testCluster()`, with its client, clock, handlers and workers.

import { systemClock } from '#base/clock'
import { quoteInput } from '#proto/read'
import { type Application, type ApplicationLog, type Job, SchedulerClient } from '#sdk'
import { type WorkArguments, Worker, type WorkerSettings } from '#sdk'
import { HandlerServer } from './handler-server.ts'
import { linkToNode, type NodeLink } from './node-thread.ts'
import { resolveSettings } from './settings.ts'
import type { Addresses } from './thread-messages.ts'
import { parseDuration, type Move, parseTime } from './time-input.ts'
import type { TestClock, TestCluster, TestClusterOptions, WebhookHandler } from './types.ts'

/** Starts an empty cluster in this process, on a clock of its own. Close it when the test ends. */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const dateMs = systemClock.wallMs()
  const settings = resolveSettings(options, dateMs)
  warnOfFakeTimers()
  const link = linkToNode()
  return new OpenCluster(link, await link({ type: 'open', settings, dateMs }), settings.time)
}

/**
 * Warns if fake timers would make the client hang, since the test would otherwise time out without
 * a hint. It is not an error, because fake timers can be set to advance automatically.
 */
function warnOfFakeTimers(): void {
  // The fake timers of Jest and Vitest mark their functions with their clock.
  if (!('clock' in setImmediate || 'clock' in Reflect.get(process, 'nextTick'))) return
  console.warn(
    '@schedd/testing: fake timers have replaced setImmediate or process.nextTick, so calls of ' +
      "the client will hang. Use jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', " +
      "'queueMicrotask'] }) or vi.useFakeTimers({ toFake: ['Date', 'setTimeout', " +
      "'clearTimeout'] }).",
  )
}

/**
 * Jobs wait only briefly for a batch to fill, because that takes real time and blocks the clock.
 */
const batchWaitMsMax = 100

const logTrouble: ApplicationLog = (level, message) => {
  if (level !== 'INFO') console.warn(`@schedd/testing: ${message}`)
}

class OpenCluster implements TestCluster {
  readonly client: SchedulerClient
  readonly clock: TestClock
  readonly endpoint: string
  readonly url: string
  private readonly link: NodeLink
  /** The servers of the webhook handlers, keyed by origin. */
  private readonly servers = new Map<string, HandlerServer>()
  private readonly workers: Pick<Worker, 'stop'>[] = []
  private closing: Promise<void> | undefined

  constructor(link: NodeLink, { endpoint, url }: Addresses, time: BigInt64Array) {
    this.link = link
    this.endpoint = endpoint
    this.url = url
    this.client = new SchedulerClient({ endpoints: [endpoint] })
    this.clock = {
      now: () => new Date(Number(Atomics.load(time, 0))),
      advance: async (duration) => await this.move({ byMs: parseDuration(duration, 'duration') }),
      advanceTo: async (to) => await this.move({ toMs: parseTime(to, 'time') }),
      advanceToTimeout: async (taskId, options) => {
        await this.move({ byMs: 0 })
        const { steps, state, endTime } = await this.client.getTask(taskId, options)
        if (!steps?.signalTimeoutTime || endTime)
          throw new Error(`the job ${taskId} waits for no signal: it is ${state}`)
        await this.clock.advanceTo(steps.signalTimeoutTime)
      },
    }
  }

  async handle(url: string, handler: WebhookHandler): Promise<void> {
    this.assertOpen()
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
      throw new RangeError(
        `url: ${quoteInput(url)} is not a URL such as https://app.example.com/hooks`,
      )
    }
    if (typeof handler !== 'function') throw new TypeError('handler: must be a function')
    const { origin, pathname } = new URL(url)
    const server = this.servers.getOrInsertComputed(origin, () => new HandlerServer(origin))
    server.handlers.set(pathname, handler)
    const port = await server.port
    this.assertOpen()
    await this.link({ type: 'route', origin, port })
  }

  async startWorker<Payloads extends object>(
    settings: WorkerSettings<Payloads>,
  ): Promise<Worker<Payloads>> {
    this.assertOpen()
    const worker = new Worker<Payloads>({ ...settings, client: this.client })
    this.workers.push(worker)
    await worker.start()
    return worker
  }

  async work<Jobs extends readonly Job[]>(
    app: Application<Jobs>,
    ...[options]: WorkArguments<Jobs>
  ): Promise<void> {
    this.assertOpen()
    // The application keeps this client after `close`, so a late job cannot reach a real cluster.
    app.use(this.client)
    const settings = [{ batchWaitMax: batchWaitMsMax, log: logTrouble, ...options }]
    this.workers.push(await app.start(...(settings as WorkArguments<Jobs>)))
  }

  close(): Promise<void> {
    this.closing ??= this.closeAll()
    return this.closing
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  private async move(move: Move): Promise<void> {
    this.assertOpen()
    await this.link({ type: 'advance', move, dateMs: systemClock.wallMs() })
  }

  private assertOpen(): void {
    if (this.closing !== undefined) throw new Error('the test cluster is closed')
  }

  private async closeAll(): Promise<void> {
    await Promise.all(this.workers.map((worker) => worker.stop({ deadlineMs: 0 })))
    this.client.close()
    try {
      await this.link({ type: 'close' })
    } finally {
      await Promise.all([...this.servers.values()].map((server) => server.close()))
    }
  }
}
