// Reads the addresses of a cluster. An endpoint is either the URL of a node's admin port, which the
// clients of all languages accept, or the `host:port` of a node's gRPC port. This client speaks
// only gRPC, so it asks an admin port for the gRPC addresses that the nodes advertise.

import dns from 'node:dns'
import type { LookupFunction } from 'node:net'
import { json } from 'node:stream/consumers'
import { type ChannelOptions, experimental, Metadata, status } from '@grpc/grpc-js'
import { invalidArgument } from '../base/errors.ts'
import type { SchedulerClientOptions } from './options.ts'
import type { ClientSecurity, SecurityOptions } from './security.ts'
import { isRegularFile, readPemFile } from './tls-context.ts'

export const isUrl = (endpoint: string): boolean => /^https?:\/\//.test(endpoint)

export function checkEndpoint(endpoint: string): string {
  if (/^[^\s/@]+:\d{1,5}$/.test(endpoint)) return endpoint
  if (/^https?:\/\/[^\s@?#]+$/.test(endpoint) && URL.canParse(endpoint)) {
    return endpoint.replace(/\/+$/, '')
  }
  const shown = endpoint.includes('@') ? 'one with a user name' : `"${endpoint}"`
  throw new RangeError(
    `endpoints: ${shown} is not host:port of a gRPC port, such as 127.0.0.1:7400, ` +
      'or the URL of an admin port, such as http://127.0.0.1:7402',
  )
}

/** Turns TLS on if an endpoint begins with `https://`, and refuses schemes that contradict it. */
export function applySchemes(
  options: SecurityOptions & { readonly endpoints: readonly string[] },
): SecurityOptions {
  const has = (scheme: string): boolean => options.endpoints.some((one) => one.startsWith(scheme))
  const tls = options.tls ?? (has('https://') || undefined)
  if (tls !== undefined && has('http://')) {
    throw invalidArgument('endpoints', 'http:// would not use TLS: begin all of them with https://')
  }
  return { ...options, tls }
}

/** Completes a client's options from the environment variables that all clients read. */
export function addEnvironment(given: Partial<SchedulerClientOptions>): SchedulerClientOptions {
  const { SCHEDD_ENDPOINTS, SCHEDD_API_KEY, SCHEDD_NAMESPACE, SCHEDD_AUTHORITY } = process.env
  const options = {
    endpoints: (SCHEDD_ENDPOINTS || '127.0.0.1:7400').split(/[\s,]+/).filter((one) => one !== ''),
    apiKey: SCHEDD_API_KEY || undefined,
    namespace: SCHEDD_NAMESPACE || 'default',
    ...given,
  }
  if (!SCHEDD_AUTHORITY || given.tls || given.credentials) return options
  if (options.endpoints.some((one) => one.startsWith('http://'))) {
    throw invalidArgument('SCHEDD_AUTHORITY', 'is for TLS: begin the endpoints with https://')
  }
  // The file is read here too, so that an error names the variable.
  const authority = readPemFile(SCHEDD_AUTHORITY, 'authority', 'SCHEDD_AUTHORITY')
  const tls = isRegularFile(SCHEDD_AUTHORITY) ? { authorityFile: SCHEDD_AUTHORITY } : { authority }
  return { ...options, tls }
}

// ---- finding the gRPC addresses behind a URL

const resolverScheme = 'schedd-admin'
const lookUpOption = 'schedd.look_up'
const lookUpMsMax = 2_000

interface Address {
  readonly host: string
  readonly port: number
}

/**
 * Returns what gRPC needs to open a channel to an endpoint. A URL becomes a target with our own
 * name resolver. Calls then wait for the lookup, and gRPC repeats it when the connection is lost,
 * just as for a DNS name. The caller keeps `silent` from one channel to the next.
 */
export function describeChannel(endpoint: string, security: ClientSecurity, silent: Set<string>) {
  if (!isUrl(endpoint)) return { target: endpoint, ...security.channelTo(endpoint) }
  experimental.registerResolver(resolverScheme, AdminPortResolver)
  const { hostname } = new URL(endpoint)
  let addresses: Address[] = []
  const lookUp = async (): Promise<Address[]> => {
    addresses = await fetchAddresses(endpoint, security, silent)
    return addresses
  }
  const listHosts = (): string[] => addresses.map(({ host }) => host)
  const { credentials, options } = security.channelTo(`${hostname}:0`, listHosts)
  // Through a proxy, gRPC would connect to the target's name without resolving it.
  const own = { ...options, [lookUpOption]: lookUp, 'grpc.enable_http_proxy': 0 }
  return { target: `${resolverScheme}:${hostname}`, credentials, options: own }
}

class AdminPortResolver implements experimental.Resolver {
  private readonly listener: experimental.ResolverListener
  private readonly lookUp: () => Promise<Address[]>
  private isBusy = false

  constructor(
    _: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    all: ChannelOptions,
  ) {
    this.listener = listener
    this.lookUp = all[lookUpOption] as () => Promise<Address[]>
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path
  }

  updateResolution(): void {
    if (!this.isBusy) void this.resolve()
  }

  /** gRPC calls this when the channel is idle or closed. A lookup in flight is then ignored. */
  destroy(): void {
    this.isBusy = false
  }

  private async resolve(): Promise<void> {
    this.isBusy = true
    const outcome = await this.lookUp().then(
      (all) => experimental.statusOrFromValue(all.map((address) => ({ addresses: [address] }))),
      (error: Error) =>
        experimental.statusOrFromError<experimental.Endpoint[]>({
          code: status.UNAVAILABLE,
          details: `Name resolution failed: ${error.message}`,
          metadata: new Metadata(),
        }),
    )
    if (!this.isBusy) return
    this.isBusy = false
    this.listener(outcome, {}, null, '')
  }
}

interface ShardMapAnswer {
  readonly shardMap?: { readonly nodes?: readonly { readonly clientAddress?: string }[] }
  readonly error?: { readonly message?: string }
}

/** Returns the nodes' gRPC addresses. They start at a random node, which spreads the clients. */
async function fetchAddresses(
  endpoint: string,
  security: ClientSecurity,
  silent: Set<string>,
): Promise<Address[]> {
  // Importing node:http also loads Node's whole fetch library, which most programs never need.
  const { get } = await (endpoint.startsWith('https:') ? import('node:https') : import('node:http'))
  const { shardMap, error } = await new Promise<ShardMapAnswer>((resolve, reject) => {
    const headers = security.metadata().getMap() as Record<string, string>
    const signal = AbortSignal.timeout(lookUpMsMax)
    const secureContext = security.refreshTlsContext()
    const connecting = { autoSelectFamily: true, lookup: createLookup(silent), secureContext }
    const options = { ...connecting, headers, signal, agent: false }
    const request = get(`${endpoint}/v1/cluster/shardMap`, options, (response) => {
      const notJson = (): void => reject(new Error(`HTTP status ${response.statusCode}`))
      json(response).then((body) => resolve(body ?? {}), notJson)
    })
    let address: string | undefined
    request.on('socket', (socket) => {
      socket.on('connectionAttemptTimeout', (slow: string) => silent.add(slow))
      socket.once('connect', () => (address = socket.remoteAddress))
    })
    request.on('error', (error) => {
      if (signal.aborted && address !== undefined) silent.add(address)
      // If several addresses have failed, the error that holds theirs has no message of its own.
      const cause = error instanceof AggregateError ? (error.errors[0] as Error) : error
      reject(signal.aborted ? new Error('it took too long') : cause)
    })
  })
  const addresses = (shardMap?.nodes ?? []).flatMap(({ clientAddress = '' }) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(clientAddress) ?? []
    return host === undefined ? [] : [{ host, port: Number(port) }]
  })
  if (addresses.length === 0) throw new Error(error?.message ?? 'it named no nodes')
  const first = Math.floor(Math.random() * addresses.length)
  return [...addresses.slice(first), ...addresses.slice(0, first)]
}

/**
 * Resolves a name, and puts its `silent` addresses last. A frozen node still accepts connections,
 * so without that memory every lookup would wait for it.
 */
function createLookup(silent: Set<string>): LookupFunction {
  return (hostname, options, done) =>
    dns.lookup(hostname, { ...options, all: true }, (error, all) => {
      if (error !== null) return done(error, [])
      if (all.every(({ address }) => silent.has(address))) silent.clear()
      const rank = ({ address }: dns.LookupAddress): number => Number(silent.has(address))
      done(
        null,
        all.toSorted((a, b) => rank(a) - rank(b)),
      )
    })
}
