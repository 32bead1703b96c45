// Turns the stored broker connections of all namespaces into the settings needed to open them, and
// implements TestConnection. The same settings object is returned until the connection, its
// login or the allowed networks change, so callers can detect a change by identity.

import type { Clock } from '#base/clock'
import { parseAddress } from '#engine/catalog/broker-kinds'
import { toBrokerKind } from '#engine/catalog/connection-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import type { AwsConfig } from '#engine/kernel/aws-config'
import { joinKey, type QualifiedName } from '#machine'
import { type AddressGuard, createReloadingGuard } from '../address-guard.ts'
import { type Resolve, resolveName } from '../names/resolver.ts'
import type { Warn } from '../thread-crash.ts'
import { ignore } from './driver-support.ts'
import { DriverThreads } from './driver-threads.ts'
import { createEndpoints, openFirst } from './endpoints.ts'
import { chooseLogin, type CredentialUse } from './login-rules.ts'
import type { SettingsSource } from './message-executor.ts'
import type { PublishQueueSettings } from './publish-queue.ts'
import { type BrokerCredential, messageOf, OpenError } from './publisher.ts'

interface ConnectionRegistryOptions {
  readonly clock: Clock
  readonly resources: () => ResourceReader
  /** Returns the private networks, in CIDR notation, that brokers may be in. */
  readonly allowNetworks: () => readonly string[]
  /** Without these settings, no connection may use the node's AWS role. */
  readonly aws?: () => AwsConfig
  readonly secrets: Pick<SecretSource, 'credential'>
  readonly warn: Warn
  readonly resolve?: Resolve
}

interface CachedSettings {
  /**
   * The resource table's change counter at the last check. The table itself is compared too,
   * because installing a snapshot replaces it.
   */
  generation: number
  table: ResourceReader
  networks: readonly string[]
  aws: AwsConfig | undefined
  /** The JSON of everything that the settings depend on. */
  readonly signature: string
  readonly settings: PublishQueueSettings
}

/** The longest time for which a test tries to connect to one address. */
const testTimeoutMsMax = 10_000

export class ConnectionRegistry implements SettingsSource {
  private readonly options: ConnectionRegistryOptions
  private readonly view: ResourceView
  private readonly known = new Map<string, CachedSettings>()
  private readonly guard: AddressGuard
  private readonly resolve: Resolve
  private readonly drivers: DriverThreads

  constructor(options: ConnectionRegistryOptions) {
    this.options = options
    const { resources } = options
    this.view = new ResourceView({
      get table() {
        return resources()
      },
    })
    this.drivers = new DriverThreads(options)
    this.guard = createReloadingGuard(options.allowNetworks)
    this.resolve = options.resolve ?? resolveName
  }

  settingsOf(namespace: string, id: string): PublishQueueSettings | string {
    const key = joinKey(namespace, id)
    const table = this.options.resources()
    const { generation } = table
    const known = this.known.get(key)
    const networks = this.options.allowNetworks()
    const aws = this.options.aws?.()
    const isChecked = known?.generation === generation && known.table === table
    if (isChecked && known.networks === networks && known.aws === aws) return known.settings
    const message = this.view.connection(namespace, id)?.message
    const kind = toBrokerKind(message)
    if (message === undefined || kind === undefined) {
      this.known.delete(key)
      return `there is no connection ${key}`
    }
    // The addresses were validated when the connection was saved.
    const parsed = message.addresses.map((address) => parseAddress(kind, address, message.tls))
    const addresses = parsed.filter((address) => typeof address !== 'string')
    const hosts = addresses.map(({ host }) => host)
    const { tls, options } = message
    const credential = this.findLogin(message.credential, { namespace, kind, hosts, tls, options })
    if (typeof credential === 'string') return `connection ${key}: ${credential}`
    const signature = JSON.stringify([kind, addresses, tls, options, credential, networks])
    if (known?.signature === signature) {
      known.generation = generation
      known.table = table
      known.networks = networks
      known.aws = aws
      return known.settings
    }
    const settings: PublishQueueSettings = {
      name: `connection ${key}`,
      driver: () => this.drivers.load(kind, networks),
      endpoints: createEndpoints({ addresses, resolve: this.resolve, guard: this.guard }),
      tls,
      credential,
      options,
    }
    this.known.set(key, { generation, table, networks, aws, signature, settings })
    return settings
  }

  /** Returns the login with the credential `id`, or the reason why it cannot be used. */
  private findLogin(id: string, use: CredentialUse): BrokerCredential | string | undefined {
    if (id === '') return undefined
    let opened: ReturnType<SecretSource['credential']>
    try {
      opened = this.options.secrets.credential(use.namespace, id)
    } catch (error) {
      return `the credential ${id} can not be opened (${messageOf(error)})`
    }
    if (opened === undefined) return `there is no credential ${id} in namespace ${use.namespace}`
    const login = chooseLogin(opened, use, this.options.aws?.())
    return typeof login === 'string' ? `the credential ${id} ${login}` : login
  }

  /** Connects without publishing. Rejects with the reason if that fails. */
  async test(name: QualifiedName, timeoutMs: number): Promise<{ readonly serverVersion: string }> {
    const settings = this.settingsOf(name.namespace, name.id)
    if (typeof settings === 'string') throw new OpenError('CONFIGURATION', settings)
    const driver = await settings.driver()
    const endpoints = await settings.endpoints.list()
    const openTimeoutMs = Math.min(timeoutMs / endpoints.length, testTimeoutMsMax)
    const { isRefused } = settings.endpoints
    const listeners = { onLost: ignore, onLeaving: ignore, onBlocked: ignore }
    const publisher = await openFirst(endpoints, (endpoint) =>
      driver.open({ ...settings, ...listeners, endpoint, openTimeoutMs, isRefused, isTest: true }),
    )
    publisher.close()
    return publisher
  }

  /** Ends the drivers' threads, and with them all connections. */
  close(): void {
    this.drivers.close()
  }
}
