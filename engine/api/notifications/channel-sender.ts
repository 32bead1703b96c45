// Sends one notification through one channel, under the same restrictions as a task's webhook.
//   NOTIFY-5. A notification is sent only to a host that its namespace allows. The host's IP
//       address must also pass the network guard (see `webhook.allowNetworks`), unless the operator
//       has listed the host as an SMTP relay or a proxied host.

import type { Clock } from '#base/clock'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import { type ChannelMessage, decryptChannel } from '#engine/catalog/secrets/channel-record'
import { DecryptionError, type Keyring } from '#engine/catalog/secrets/keyring'
import { StoredSecrets } from '#engine/catalog/secrets/secret-source'
import { createReloadingGuard } from '#engine/delivery/address-guard'
import {
  buildPagerDutyBody,
  buildSlackBody,
  buildWebhookBody,
} from '#engine/delivery/notifications/http-formats'
import {
  failed,
  type Notification,
  toSingleLine,
  redactSecrets,
  type SendOptions,
  type SendResult,
} from '#engine/delivery/notifications/notification'
import { type JsonPost, postJson } from '#engine/delivery/notifications/post-json'
import { sendMail } from '#engine/delivery/notifications/send-mail'
import { resolveName } from '#engine/delivery/names/resolver'
import {
  credentialHeader,
  defaultSecret,
  matchesHostPattern,
} from '#engine/delivery/webhook/authentication'
import { type Connector, createConnector, type Route } from '#engine/delivery/webhook/connector'
import { hostAndPort } from '#engine/kernel/addresses'
import { joinKey } from '#machine'
import { explainDisallowedHost } from '../access/allowed-hosts.ts'
import { urlOf } from './channel-input.ts'

/** The maximum length of an error message that is stored and shown. */
const errorCharsMax = 300

export interface ChannelSenderOptions {
  readonly store: ResourceStore
  readonly keyring: Keyring
  readonly clock: Clock
  readonly route?: Route | undefined
  readonly config: () => {
    readonly cluster: { readonly name: string }
    readonly webhook: { readonly allowNetworks: readonly string[] }
    readonly notifications: {
      readonly smtpRelays: readonly string[]
      readonly proxy?: string | undefined
      readonly proxiedHosts: readonly string[]
    }
  }
}

export class ChannelSender {
  readonly cluster: string
  private readonly options: ChannelSenderOptions
  private readonly view: ResourceView
  private readonly secrets: StoredSecrets
  private readonly guarded: Connector
  private readonly toListedRelay: Connector
  private readonly end = new AbortController()

  constructor(options: ChannelSenderOptions) {
    const { store, keyring, clock, config, route } = options
    this.options = options
    this.cluster = config().cluster.name
    this.view = new ResourceView(store)
    this.secrets = new StoredSecrets({ keyring, clock, table: () => store.table })
    const guard = createReloadingGuard(() => config().webhook.allowNetworks)
    this.guarded = createConnector({ guard, resolve: resolveName, route })
    this.toListedRelay = createConnector({
      guard: { refuses: () => false },
      resolve: resolveName,
      route,
    })
  }

  /**
   * Sends the notification through the channel with this id in the notification's namespace. A
   * failed delivery is returned, not thrown.
   */
  async send(
    channel: string,
    notification: Notification,
    options: SendOptions,
  ): Promise<SendResult> {
    const record = this.options.store.table.get('channel', joinKey(notification.namespace, channel))
    if (record === undefined) return failed(`there is no channel ${channel}`)
    try {
      const result = await this.sendTo(
        decryptChannel(this.options.keyring, record),
        notification,
        options,
      )
      return { ...result, error: toSingleLine(result.error, errorCharsMax) }
    } catch (error) {
      if (error instanceof DecryptionError) return failed(error.message)
      throw error
    }
  }

  stop(): void {
    this.end.abort()
    this.guarded.stop()
    this.toListedRelay.stop()
  }

  private async sendTo(channel: ChannelMessage, notification: Notification, options: SendOptions) {
    const host = hostAndPort(channel.destination).host.toLowerCase()
    const refusal = explainDisallowedHost(this.view, notification.namespace, host)
    if (refusal !== undefined) return failed(refusal)
    const { email } = channel
    const { smtpRelays, proxy, proxiedHosts } = this.options.config().notifications
    const { timeoutMs, mailTimeoutMs = timeoutMs, reached = [] } = options
    const deadline = AbortSignal.timeout(Math.max(1, Math.floor(email ? mailTimeoutMs : timeoutMs)))
    const signal = AbortSignal.any([deadline, this.end.signal])
    if (email) {
      const isListed = smtpRelays.some((one) => one.toLowerCase() === email.relay.toLowerCase())
      const connector = isListed ? this.toListedRelay : this.guarded
      return await sendMail(connector, { channel: email, notification, reached }, signal)
    }
    const post = this.buildPost(channel, notification)
    if (typeof post === 'string') return failed(post)
    // A proxy resolves host names itself, so the network guard cannot check the address. Only hosts
    // that the operator has listed may therefore use the proxy.
    const isProxied = proxy !== undefined && proxiedHosts.includes(post.url.hostname)
    return await postJson(isProxied ? proxy : this.guarded, post, signal)
  }

  /** Builds the HTTP request for a channel, or returns a string that says why it cannot be sent. */
  private buildPost(channel: ChannelMessage, notification: Notification): JsonPost | string {
    const { webhook, pagerduty } = channel
    const url = new URL(urlOf(channel))
    if (pagerduty) {
      const { routingKey } = pagerduty
      const explain = (text: string): string => redactSecrets(text, [routingKey])
      return { url, body: encodeJson(buildPagerDutyBody(notification, routingKey)), explain }
    }
    if (!webhook) {
      // Report the response only if it is a Slack error code such as `no_service`. An error page
      // might quote the secret URL.
      const explain = (text: string): string =>
        /^[a-z_]{1,64}$/.test(text) && !url.href.includes(text) ? text : ''
      return { url, body: encodeJson(buildSlackBody(notification)), explain }
    }
    const { namespace, id } = notification
    const body = encodeJson(buildWebhookBody(notification))
    const { signingSecret, credential } = webhook
    const keys = this.secrets.signingKeys(namespace, signingSecret || defaultSecret) ?? []
    if (signingSecret !== '' && keys.length === 0) return `there is no secret ${signingSecret}`
    const timestamp = String(Math.floor(this.options.clock.wallMs() / 1_000))
    const signature = keys.map((key) => key.sign({ id, timestamp }, body)).join(' ')
    const proof = credential === '' ? {} : this.credentialHeaders(namespace, credential, url)
    if (typeof proof === 'string') return proof
    const signed = signature === '' ? {} : { 'webhook-signature': signature }
    const headers = { ...proof, 'webhook-id': id, 'webhook-timestamp': timestamp, ...signed }
    return { url, body, headers }
  }

  private credentialHeaders(namespace: string, name: string, { hostname }: URL) {
    const credential = this.secrets.credential(namespace, name)
    if (credential === undefined) return `there is no credential ${name}`
    const { allowedHosts, material } = credential
    if (allowedHosts.length > 0 && !allowedHosts.some((one) => matchesHostPattern(hostname, one))) {
      return `credential ${name} must not be sent to ${hostname}: see its allowed_hosts`
    }
    const header = credentialHeader(material)
    if (header === undefined) return `credential ${name} is not of the kind bearer, basic or header`
    return { [header[0]]: header[1] }
  }
}

const encodeJson = (json: object): Uint8Array => Buffer.from(JSON.stringify(json))
