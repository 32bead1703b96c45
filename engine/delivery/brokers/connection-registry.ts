// The connections of all namespaces as this node knows them, ready to be opened.
// Owns: settings that stay the same object while nothing about them changes, and the test of a
// connection.  Does not: keep publishers (publish-queue.ts), know secrets (they are given).

import type { Clock } from '#base/clock'
import { type BrokerAddress, type BrokerKind, parseAddress } from '#engine/catalog/broker-kinds'
import { kindOf } from '#engine/catalog/connection-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { type ConnectionMessage, ResourceView } from '#engine/catalog/resource-view'
import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import { createAddressGuard } from '../address-guard.ts'
import { createResolver, type Resolve, resolveBySystem } from '../resolver.ts'
import { brokerCredential } from './broker-credential.ts'
import { loadDriver } from './drivers.ts'
import { createEndpoints, type EndpointSource } from './endpoints.ts'
import type { LineSource } from './message-executor.ts'
import type { PublishQueueSettings } from './publish-queue.ts'
import { OpenError, type Publisher } from './publisher.ts'

export interface ConnectionRegistryOptions {
  readonly clock: Clock
  readonly resources: () => ResourceReader
  /** Networks that brokers may be in although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
  readonly secrets: Pick<SecretSource, 'credential'>
  readonly resolve?: Resolve
}

interface Known {
  /** Of the resources when it was looked at last; a snapshot brings another table. */
  generation: number
  table: ResourceReader
  /** Everything that the settings are made of. */
  readonly words: string
  readonly settings: PublishQueueSettings
}

/** A test opens a connection of its own. */
const testTimeoutMsMax = 10_000

export class ConnectionRegistry implements LineSource {
  private readonly o: ConnectionRegistryOptions
  private readonly view: ResourceView
  private readonly known = new Map<string, Known>()
  private readonly guard: ReturnType<typeof createAddressGuard>
  private readonly resolve: Resolve

  constructor(options: ConnectionRegistryOptions) {
    this.o = options
    const { resources, clock } = options
    this.view = new ResourceView({
      get table() {
        return resources()
      },
    })
    this.guard = createAddressGuard(options.allowNetworks)
    this.resolve = createResolver({ clock, resolve: options.resolve ?? resolveBySystem })
  }

  settingsOf(namespace: string, id: string): PublishQueueSettings | string {
    const key = `${namespace}/${id}`
    const table = this.o.resources()
    const { generation } = table
    const known = this.known.get(key)
    if (known?.generation === generation && known.table === table) return known.settings
    const message = this.view.connection(namespace, id)?.message
    const kind = kindOf(message)
    if (message === undefined || kind === undefined) {
      this.known.delete(key)
      return `there is no connection ${key}`
    }
    const addresses = addressesOf(kind, message)
    const hosts = addresses.map(({ host }) => host)
    const credential =
      message.credential === ''
        ? undefined
        : brokerCredential(this.o.secrets, { namespace, id: message.credential }, hosts)
    if (typeof credential === 'string') return `connection ${key}: ${credential}`
    const { tls, options } = message
    const words = JSON.stringify([kind, addresses, tls, options, credential])
    if (known?.words === words) {
      known.generation = generation
      known.table = table
      return known.settings
    }
    const settings: PublishQueueSettings = {
      name: `connection ${key}`,
      driver: () => loadDriver(kind),
      endpoints: this.endpointsOf(addresses),
      tls,
      credential,
      options,
    }
    this.known.set(key, { generation, table, words, settings })
    return settings
  }

  private endpointsOf(addresses: readonly BrokerAddress[]): EndpointSource {
    return createEndpoints({ addresses, resolve: this.resolve, guard: this.guard })
  }

  /** Connects and publishes nothing. Rejects with the reason if that fails. */
  async test(
    name: { readonly namespace: string; readonly id: string },
    timeoutMs: number,
  ): Promise<{ readonly serverVersion: string }> {
    const settings = this.settingsOf(name.namespace, name.id)
    if (typeof settings === 'string') throw new OpenError('CONFIGURATION', settings)
    const driver = await settings.driver()
    const endpoints = await settings.endpoints.list()
    let first: unknown
    for (const endpoint of endpoints) {
      try {
        const publisher: Publisher = await driver.open({
          ...settings,
          endpoint,
          openTimeoutMs: Math.min(timeoutMs / endpoints.length, testTimeoutMsMax),
          isRefused: settings.endpoints.isRefused,
          onLost: ignore,
          onLeaving: ignore,
          onBlocked: ignore,
        })
        publisher.close()
        return publisher
      } catch (error) {
        first ??= error
      }
    }
    throw first
  }
}

/** Those that were accepted are right. */
function addressesOf(kind: BrokerKind, { addresses, tls }: ConnectionMessage): BrokerAddress[] {
  return addresses.flatMap((address) => {
    const parsed = parseAddress(kind, address, tls)
    return typeof parsed === 'string' ? [] : [parsed]
  })
}

function ignore(): void {}
