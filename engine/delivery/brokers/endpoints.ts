// Resolves the addresses of a broker connection and drops those that the address guard refuses. A
// driver is given a checked IP address rather than a name, because a second DNS lookup could return
// a forbidden address (EGRESS-1).

import { isIP } from 'node:net'
import type { BrokerAddress } from '#engine/catalog/broker-kinds'
import { type AddressGuard, AddressRefused } from '../address-guard.ts'
import type { Resolve } from '../names/resolver.ts'
import { type Endpoint, OpenError } from './publisher.ts'

export interface EndpointSource {
  /** Returns the allowed endpoints. Throws an OpenError if there are none. */
  list(): Promise<readonly Endpoint[]>
  readonly isRefused: (address: string) => boolean
  /** Has the names resolved again, after no endpoint could be opened (NAME-5). */
  expire?(): void
}

export function createEndpoints(options: {
  readonly addresses: readonly BrokerAddress[]
  readonly resolve: Resolve
  readonly guard: AddressGuard
}): EndpointSource {
  const { guard, resolve, addresses } = options
  const isRefused = (address: string): boolean => guard.refuses(address)
  return {
    isRefused,
    expire() {
      for (const { host } of addresses) resolve.expire?.(host)
    },
    async list() {
      const found: Endpoint[] = []
      let first: unknown
      for (const place of addresses) {
        try {
          const all = await lookUp(place.host, resolve)
          const allowed = all.filter((address) => !isRefused(address))
          if (allowed.length === 0) throw blocked(place.host, all)
          for (const address of allowed) found.push({ ...place, address })
        } catch (error) {
          first ??= error
        }
      }
      if (found.length === 0) throw first ?? new OpenError('CONFIGURATION', 'it has no address')
      return found
    },
  }
}

/**
 * Returns whether the endpoint's host now resolves to other addresses only. A host that does not
 * resolve has not moved, because an outage of DNS must not end a working connection.
 */
export async function hasMoved(endpoint: Endpoint, source: EndpointSource): Promise<boolean> {
  const current = (await source.list().catch(() => [])).filter(({ host }) => host === endpoint.host)
  const isSame = ({ address, port }: Endpoint): boolean =>
    address === endpoint.address && port === endpoint.port
  return current.length > 0 && !current.some(isSame)
}

/** Tries the endpoints in order. If all fail, rejects with the first error. */
export async function openFirst<T>(
  endpoints: readonly Endpoint[],
  open: (endpoint: Endpoint) => Promise<T>,
): Promise<T> {
  let first: unknown
  for (const endpoint of endpoints) {
    try {
      return await open(endpoint)
    } catch (error) {
      first ??= error
    }
  }
  throw first ?? new OpenError('CONFIGURATION', 'the connection has no address')
}

function blocked(host: string, addresses: readonly string[]): OpenError {
  return new OpenError('BLOCKED', new AddressRefused(host, addresses).message)
}

export async function lookUp(host: string, resolve: Resolve): Promise<string[]> {
  if (isIP(host) !== 0) return [host]
  const { promise, resolve: found, reject } = Promise.withResolvers<string[]>()
  resolve(host, (error, addresses) => {
    if (error === null && addresses.length > 0) found(addresses.map(({ address }) => address))
    else {
      const why = `the name ${host} can not be resolved (${error?.code ?? 'no address'})`
      reject(new OpenError('DNS', why, error))
    }
  })
  return await promise
}
