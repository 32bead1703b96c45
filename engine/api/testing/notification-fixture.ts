// A fixture for end-to-end tests of notifications. It has the services, one real shard, the two
// background jobs that evaluate rules and send messages, and a webhook receiver on loopback. The
// clock moves only when a test moves it.

import type { IncomingHttpHeaders } from 'node:http'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import { createPrng } from '#base/prng'
import type { RuleMessage } from '#engine/catalog/notification-records'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { Router } from '#engine/cluster/router'
import type { Notification } from '#engine/delivery/notifications/notification'
import { httpServer } from '#engine/delivery/testing/test-servers'
import { overloaded } from '#engine/kernel/errors'
import { apiCodec, type MessageName } from '#proto'
import { ChannelSender } from '../notifications/channel-sender.ts'
import { channelMethods } from '../notifications/channel-service.ts'
import type { Finding } from '#proto/findings'
import { notificationJobs } from '#engine/background/notifications/notification-jobs'
import { AcknowledgementPruner } from '#engine/background/acknowledgement-pruner'
import type { DispatcherOptions } from '#engine/background/notifications/dispatcher'
import { ProblemReader } from '../problems/problem-reader.ts'
import { problemMethods } from '../problems/problem-service.ts'
import type { Caller } from '../request/context.ts'
import { type Handler, type Handlers, serve } from '../request/methods.ts'
import { credentialMethods } from '../secrets/credential-service.ts'
import { webhookSecretMethods } from '../secrets/webhook-secret-service.ts'
import type { ListedWorker } from '../workers/list-workers.ts'
import { ScheduleFixture } from './schedule-fixture.ts'

export interface Posted {
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** The status that the endpoint responded with. */
  readonly status: number
}

export interface Endpoint {
  readonly url: string
  /** Every request, accepted or not. */
  readonly posted: Posted[]
  /** The response to each request. If `until` is set, the response waits for that promise. */
  answer: { status: number; body?: string; headers?: Record<string, string>; until?: Promise<void> }
}

export async function startEndpoint(t: TestContext): Promise<Endpoint> {
  const { url } = await httpServer(t, (request, response) => {
    void text(request).then(async (body) => {
      const { answer, posted } = endpoint
      posted.push({
        path: request.url ?? '',
        headers: request.headers,
        body,
        status: answer.status,
      })
      await answer.until
      response.writeHead(answer.status, answer.headers).end(answer.body)
    })
  })
  const endpoint: Endpoint = { url, posted: [], answer: { status: 200 } }
  return endpoint
}

interface Egress {
  readonly allowNetworks?: readonly string[]
  readonly smtpRelays?: readonly string[]
  readonly proxy?: string
  readonly proxiedHosts?: readonly string[]
}

export const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }

export class NotificationFixture {
  readonly cluster: ScheduleFixture
  /** The receiver that the channel `hook` posts to. */
  readonly endpoint: Endpoint
  readonly context
  /** If true, the cluster has a second shard on another node, which refuses every call. */
  isShardDown = false
  findings: readonly Finding[] = []
  timeoutMs = 30_000
  /** The caller of every request, or undefined to run without access control. */
  caller: Caller | undefined
  readonly workers: ListedWorker[] = []
  /**
   * The number of times that the workers were listed, which happens once in each search for
   * problems.
   */
  workerListCount = 0
  private jobs: ReturnType<typeof notificationJobs>
  private readonly handlers: Handlers

  private constructor(cluster: ScheduleFixture, endpoint: Endpoint, egress: Egress) {
    this.cluster = cluster
    this.endpoint = endpoint
    const { allowNetworks = ['127.0.0.0/8'], smtpRelays = [], proxy, proxiedHosts = [] } = egress
    const { local, clock } = cluster.shard
    const { range: random } = createPrng(3)
    const key = (): string => Buffer.alloc(32, 9).toString('base64')
    const options = cluster.calendarOptions as typeof cluster.calendarOptions & {
      readonly store: ResourceStore
    }
    const router = new Router({
      self: 1 as NodeId,
      clock,
      shards: new Map([[local.group, local]]),
      replicasOf: () => [2 as NodeId],
      remote: () => Promise.reject(overloaded('pendingReadsMax', 'node 2 is busy', 50)),
    })
    this.context = {
      ...options,
      router,
      random,
      shardCount: (): number => (this.isShardDown ? 2 : 1),
      workers: async () => {
        this.workerListCount += 1
        return this.workers
      },
      readFindings: async () => this.findings,
      keyring: new Keyring({ keyFile: 'key', oldKeyFiles: [] }, key, random),
      config: () => ({
        cluster: { name: 'test' },
        webhook: { allowNetworks },
        notifications: { smtpRelays, proxy, proxiedHosts },
      }),
    }
    const { context } = this
    const sender = new ChannelSender(context)
    const reader = new ProblemReader(context)
    this.jobs = notificationJobs({ ...context, problems: reader })
    this.handlers = {
      ...serve('NotificationService', { ...context, sender }, channelMethods),
      ...serve('NotificationService', { ...context, reader }, problemMethods),
      ...serve('SecretService', context, webhookSecretMethods, credentialMethods),
    }
  }

  static async start(t: TestContext, egress: Egress = {}): Promise<NotificationFixture> {
    const cluster = await ScheduleFixture.start(t)
    const fixture = new NotificationFixture(cluster, await startEndpoint(t), egress)
    await fixture.addChannel({ channelId: 'hook', webhook: { url: fixture.endpoint.url } })
    return fixture
  }

  async ask<Answer = object>(path: string, request: object): Promise<Answer> {
    const named = path.includes('/') ? path : `NotificationService/${path}`
    const handler: Handler | undefined = this.handlers[named]
    if (handler === undefined) return await this.cluster.ask<Answer>(named, request)
    const codec = apiCodec(`${named.split('/')[1]}Request` as MessageName)
    const { timeoutMs, caller } = this
    const call = { timeoutMs, ...(caller && { caller, actor: caller.actor }) }
    return (await handler(codec.decode(codec.encode(request)) as never, call)) as Answer
  }

  addChannel(channel: object): Promise<object> {
    return this.ask('CreateNotificationChannel', { channel })
  }

  /**
   * Creates the rule `r`. It sends to the channel `hook` without delay, unless `more` overrides
   * that.
   */
  addRule(more: object): Promise<object> {
    const rule = { ruleId: 'r', channels: ['hook'], fireAfter: {}, resolveAfter: {}, ...more }
    return this.ask('CreateNotificationRule', { rule })
  }

  async rule(): Promise<RuleMessage> {
    return (await this.ask<{ rule: RuleMessage }>('GetNotificationRule', { ruleId: 'r' })).rule
  }

  /** Sends a test message to a channel. Returns its error, or '' if it was accepted. */
  async test(channelId: string): Promise<string> {
    type Answer = { error: { message: string } | null }
    return (await this.ask<Answer>('TestNotificationChannel', { channelId })).error?.message ?? ''
  }

  async addTask(taskId: string, queue = 'default'): Promise<void> {
    if (this.context.view.queue('default', queue) === undefined) {
      await this.ask('QueueService/CreateQueue', { queue: { queueId: queue } })
    }
    await this.ask('TaskService/CreateTask', { task: { taskId, queue, target } })
  }

  async addDeadLetter(taskId: string, queue?: string): Promise<void> {
    await this.addTask(taskId, queue)
    await this.cluster.run(taskId, 'FAILED_PERMANENT')
  }

  removeTask(taskId: string): Promise<object> {
    return this.ask('TaskService/DeleteTask', { taskId })
  }

  /**
   * Simulates a change of leader. The jobs lose their in-memory state, and only the replicated
   * resources remain.
   */
  failOver(more: Pick<DispatcherOptions, 'cluster' | 'listPeers'> = {}): void {
    this.jobs[1].stop()
    this.jobs = notificationJobs({
      ...this.context,
      ...more,
      problems: new ProblemReader(this.context),
    })
  }

  evaluate(): Promise<void> {
    return this.jobs[0].round()
  }

  prune(): Promise<void> {
    return new AcknowledgementPruner(this.context).round()
  }

  /** Sends at most one message per channel, and waits for the results. */
  async dispatch(): Promise<void> {
    this.jobs[1].startSending()
    await this.jobs[1].settled()
  }

  /**
   * Advances the clock, evaluates the rules and sends all pending messages. Returns the messages
   * that the endpoint received.
   */
  async after(ms: number): Promise<(Notification & { title: string; text: string })[]> {
    const { posted } = this.endpoint
    const from = posted.length
    await this.cluster.pass(ms)
    await this.evaluate()
    for (let known = -1; known < posted.length;) {
      known = posted.length
      await this.dispatch()
    }
    return posted.slice(from).map(({ body }) => JSON.parse(body) as never)
  }

  /** Works like `after`, but formats each message as `status subject,subject`. */
  async summariesAfter(ms: number): Promise<string[]> {
    return (await this.after(ms)).map(
      ({ status, resolution, subjects }) =>
        `${resolution ?? status} ${subjects.map(({ id }) => id).join()}`,
    )
  }
}
