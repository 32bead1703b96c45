// The webhook executor: sends attempts by HTTP and reports their outcomes.

import type { Clock } from '#base/clock'
import { createReloadingGuard } from '../address-guard.ts'
import type {
  AttemptReport,
  Executor,
  ExpectedWebhook,
  RunningAttempt,
  WebhookAttempt,
  WebhookLimits,
} from '../attempt.ts'
import { InFlightAttempts } from '../in-flight.ts'
import { createMachineResolver, createResolver, type Resolve } from '../names/resolver.ts'
import { Connections } from './connections.ts'
import { createConnector, type Route } from './connector.ts'
import { connectionWaitMsMax, Delivery, type DeliveryOwner } from './delivery.ts'
import { type OauthClient, OauthTokens } from './oauth-tokens.ts'
import {
  findDestination,
  type PreparedRequest,
  type PreparerOptions,
  RequestPreparer,
} from './request.ts'
import { ReusePolicy } from './reuse-policy.ts'

type Done = (report: AttemptReport) => void

export interface WebhookExecutorOptions extends WebhookLimits, PreparerOptions {
  /** The maximum number of idle connections over all origins. */
  readonly idleConnectionsMax?: number | undefined
  /** Replaces `reuseLimits.crowdHostsMin`. */
  readonly crowdHostsMin?: number
  readonly resolve?: Resolve
  /** CA certificates in PEM that replace the system's. */
  readonly certificateAuthority?: string
  readonly route?: Route
  /** Called when `connections.takeReport` has news. */
  readonly onPoolChange?: () => void
}

const idleConnectionsDefault = 2_048
/** Reads of the store may take half of libuv's pool (READ-1), and the log needs threads too. */
const systemLookupsMax = Math.max(2, Number(process.env['UV_THREADPOOL_SIZE'] ?? 0) >> 2)
/** With less time left, a second request after a 401 is not worth sending. */
const retryTimeoutMsMin = 100

export class WebhookExecutor implements Executor<WebhookAttempt>, DeliveryOwner {
  readonly clock: Clock
  readonly connections: Connections
  readonly preparer: RequestPreparer
  private readonly secrets: PreparerOptions['secrets']
  private readonly tokens: OauthTokens
  private readonly underWay: InFlightAttempts<Delivery>
  private allowNetworks: readonly string[]

  /** Throws if one of `allowNetworks` is not valid. */
  constructor(options: WebhookExecutorOptions) {
    const { clock, certificateAuthority, concurrency } = options
    this.allowNetworks = options.allowNetworks
    const guard = createReloadingGuard(() => this.allowNetworks)
    this.clock = clock
    this.underWay = new InFlightAttempts({ max: concurrency, limit: 'webhook.concurrency', clock })
    this.secrets = options.secrets
    this.preparer = new RequestPreparer(options)
    const resolve = options.resolve
      ? createResolver({ clock, resolve: options.resolve })
      : createMachineResolver(systemLookupsMax)
    const connector = createConnector({
      guard,
      resolve,
      certificateAuthority,
      route: options.route,
    })
    this.tokens = new OauthTokens({ clock, connect: connector.connect })
    // A test cluster must not look up the hosts that it redirects, and its clock may stand still,
    // so that a wait for a busy or aged connection would never end.
    const isRouted = options.route !== undefined
    this.connections = new Connections({
      resolve: isRouted ? undefined : resolve,
      policy: new ReusePolicy(isRouted ? Infinity : options.crowdHostsMin),
      clock,
      onChange: options.onPoolChange,
      perOriginMax: options.connectionsPerOrigin,
      idleMax: options.idleConnectionsMax ?? idleConnectionsDefault,
      connector,
    })
  }

  get inFlight(): number {
    return this.underWay.count
  }

  get room(): number {
    return this.underWay.room
  }

  configure({ concurrency, connectionsPerOrigin, allowNetworks }: WebhookLimits): void {
    // Addresses are checked only when a connection is opened. If a network is no longer allowed,
    // the open connections must not be reused.
    const isNarrower = this.allowNetworks.some((network) => !allowNetworks.includes(network))
    this.allowNetworks = allowNetworks
    this.underWay.max = concurrency
    if (isNarrower) this.connections.retire()
    this.connections.perOriginMax = connectionsPerOrigin
  }

  connectAhead(webhooks: readonly ExpectedWebhook[]): void {
    for (const attempt of webhooks) {
      const destination = findDestination(attempt, this.secrets)
      if (destination !== undefined) this.connections.connectAhead({ attempt, destination })
    }
  }

  closeUnused(webhooks: readonly ExpectedWebhook[]): void {
    for (const attempt of webhooks) {
      const destination = findDestination(attempt, this.secrets)
      if (destination !== undefined) this.connections.closeUnused({ attempt, destination })
    }
  }

  start(attempt: WebhookAttempt, done: Done): RunningAttempt {
    const request = this.preparer.prepare(attempt)
    if (request.oauth === undefined) return this.send(request, attempt, done)
    return this.sendWithToken(request, attempt, done)
  }

  /**
   * Sends a request with an OAuth token. After a 401 it retries once with a new token, because a
   * token can be revoked before it expires. Both requests share one attempt's time, because the
   * lease lasts no longer.
   */
  private sendWithToken(
    first: PreparedRequest,
    attempt: WebhookAttempt,
    done: Done,
  ): RunningAttempt {
    const endMs = this.clock.monotonicMs() + attempt.timeoutMs + connectionWaitMsMax
    let running = this.send(first, attempt, (report) => {
      if (report.status === 401 && first.oauth) this.tokens.forget(first.oauth, running.token)
      // Use half of the remaining time, because the request may wait as long for a connection as
      // for the response.
      const timeoutMs = Math.floor((endMs - this.clock.monotonicMs()) / 2)
      if (report.status !== 401 || timeoutMs < retryTimeoutMsMin) done(report)
      else running = this.send(this.preparer.prepare(attempt), { ...attempt, timeoutMs }, done)
    })
    return { cut: (why) => running.cut(why) }
  }

  private send(request: PreparedRequest, attempt: WebhookAttempt, done: Done): Delivery {
    const { refusal, oauth } = request
    const delivery = new Delivery(this, attempt, request, done)
    if (!this.underWay.enter(delivery)) return delivery
    if (refusal !== undefined) {
      delivery.fail(refusal.outcome, `never sent: ${refusal.error}`, 'CONFIGURATION')
    } else if (oauth !== undefined) void this.awaitToken(delivery, oauth)
    else this.connections.submit(delivery)
    return delivery
  }

  private async awaitToken(delivery: Delivery, client: OauthClient): Promise<void> {
    delivery.tokenHost = URL.parse(client.tokenUrl)?.host ?? client.tokenUrl
    const answer = await this.tokens.getToken(client)
    if (delivery.isReported) return
    if ('error' in answer)
      return delivery.fail('FAILED_RETRYABLE', `never sent: ${answer.error}`, 'CONFIGURATION')
    delivery.authorize(answer.token)
    this.connections.submit(delivery)
  }

  explainWait(delivery: Delivery, waitMs: number): string {
    return this.connections.explainWait(delivery, waitMs)
  }

  reported(delivery: Delivery): void {
    this.connections.withdraw(delivery)
    this.underWay.reported(delivery)
  }

  async stop(graceMs: number): Promise<void> {
    await this.underWay.stop(graceMs)
    this.connections.stop()
  }
}
