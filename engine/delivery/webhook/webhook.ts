// The executor of webhooks: sends attempts by HTTP and reports what came of each.
// Owns: the way of a request from its preparation to its connection.  Does not: choose what to send
// or when (engine/shard), retry (engine/machine), keep connections (connections.ts), or the limit
// and the deadlines of all (in-flight.ts).

import type { Clock } from '#base/clock'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import { createAddressGuard } from '../address-guard.ts'
import type { AttemptReport, Executor, RunningAttempt, WebhookAttempt } from '../attempt.ts'
import { AttemptsUnderWay } from '../in-flight.ts'
import { createResolver, type Resolve, resolveBySystem } from '../resolver.ts'
import { Connections } from './connections.ts'
import { createConnector } from './connector.ts'
import { Delivery, type DeliveryOwner } from './delivery.ts'
import { type OauthClient, OauthTokens } from './oauth-tokens.ts'
import { createPreparer, type Prepare, type PreparedRequest } from './request.ts'
import { sendWithToken } from './token-attempt.ts'

export interface WebhookExecutorOptions {
  readonly concurrency: number
  readonly connectionsPerOrigin: number
  /** Networks that webhooks may reach although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
  readonly clock: Clock
  /** Connections kept open while they have nothing to do, over all origins. */
  readonly idleConnectionsMax?: number
  readonly resolve?: Resolve
  /** Absent: nothing is signed, and no credential is looked for. */
  readonly secrets?: SecretSource
  /** Absent: no receiver can report later. */
  readonly reportTokens?: Pick<ReportTokens, 'of'>
  /** Certificates of authorities, in PEM, instead of the system's. */
  readonly certificateAuthority?: string
}

const idleConnectionsDefault = 1_024

/** Throws if one of `allowNetworks` is not valid. */
export function createWebhookExecutor(options: WebhookExecutorOptions): WebhookExecutor {
  return new WebhookExecutor(options)
}

export class WebhookExecutor implements Executor<WebhookAttempt>, DeliveryOwner {
  private readonly clock: Clock
  private readonly connections: Connections
  private readonly prepare: Prepare
  private readonly tokens: OauthTokens
  private readonly underWay: AttemptsUnderWay<Delivery>

  constructor(options: WebhookExecutorOptions) {
    const { clock, certificateAuthority, concurrency } = options
    const guard = createAddressGuard(options.allowNetworks)
    this.clock = clock
    this.underWay = new AttemptsUnderWay({ max: concurrency, limit: 'webhook.concurrency', clock })
    this.prepare = createPreparer({
      clock,
      secrets: options.secrets,
      reportTokens: options.reportTokens,
    })
    const connector = createConnector({
      guard,
      resolve: createResolver({ clock, resolve: options.resolve ?? resolveBySystem }),
      ...(certificateAuthority === undefined ? {} : { certificateAuthority }),
    })
    this.tokens = new OauthTokens({ clock, connect: connector.connect })
    this.connections = new Connections({
      clock,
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

  get connectionCount(): number {
    return this.connections.count
  }

  get originCount(): number {
    return this.connections.originCount
  }

  start(attempt: WebhookAttempt, done: (report: AttemptReport) => void): RunningAttempt {
    const request = this.prepare(attempt)
    const { oauth } = request
    if (oauth === undefined) return this.send(request, attempt, done)
    return sendWithToken(attempt, done, {
      monotonicMs: () => this.clock.monotonicMs(),
      send: (one, tell) => this.send(this.prepare(one), one, tell),
      refused: (token) => this.tokens.forget(oauth, token),
    })
  }

  private send(
    { destination, headers, refusal, oauth }: PreparedRequest,
    attempt: WebhookAttempt,
    done: (report: AttemptReport) => void,
  ): Delivery {
    const delivery = new Delivery({
      attempt,
      destination,
      headers,
      done,
      owner: this,
      monotonicMs: this.clock.monotonicMs(),
    })
    if (!this.underWay.enter(delivery)) return delivery
    if (refusal !== undefined) {
      delivery.fail(refusal.outcome, `never sent: ${refusal.error}`, 'CONFIGURATION')
    } else if (oauth !== undefined) this.awaitToken(delivery, oauth)
    else this.connections.submit(delivery)
    return delivery
  }

  private awaitToken(delivery: Delivery, client: OauthClient): void {
    delivery.tokenPlace = URL.parse(client.tokenUrl)?.host ?? client.tokenUrl
    this.tokens.ask(client, (answer) => {
      if (delivery.isReported) return
      if ('error' in answer) {
        delivery.fail('FAILED_RETRYABLE', `never sent: ${answer.error}`, 'CONFIGURATION')
        return
      }
      delivery.authorize(answer.token)
      this.connections.submit(delivery)
    })
  }

  wallMs(): number {
    return this.clock.wallMs()
  }

  monotonicMs(): number {
    return this.clock.monotonicMs()
  }

  /** Called by a delivery that has its report. */
  reported(delivery: Delivery): void {
    this.connections.withdraw(delivery)
    this.underWay.reported(delivery)
  }

  async stop(graceMs: number): Promise<void> {
    await this.underWay.stop(graceMs)
    this.connections.stop()
  }
}
