// Reads the addresses of a cluster. An endpoint is either the URL of a node's admin port, which the
// clients of all languages accept, or the `host:port` of a node's gRPC port. This client speaks
// only gRPC, so it asks an admin port for the gRPC addresses that the nodes advertise.

import { readFileSync } from 'node:fs'
import { get as getHttp } from 'node:http'
import { get as getHttps } from 'node:https'
import { json } from 'node:stream/consumers'
import { type ChannelOptions, experimental, Metadata, status } from '@grpc/grpc-js'
import { invalidArgument } from '../base/errors.ts'
import type { SchedulerClientOptions } from './options.ts'
import type { ClientSecurity, SecurityOptions } from './security.ts'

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
  return { ...options, tls: { authority: readAuthority(SCHEDD_AUTHORITY) } }
}

function readAuthority(path: string): string {
  const advice = "give the path of the cluster's CA certificate, in PEM"
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw invalidArgument('SCHEDD_AUTHORITY', `${path} cannot be read (${code}): ${advice}`)
  }
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text
  throw invalidArgument('SCHEDD_AUTHORITY', `${path} holds no certificate: ${advice}`)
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
 * just as for a DNS name.
 */
export function describeChannel(endpoint: string, security: ClientSecurity) {
  if (!isUrl(endpoint)) return { target: endpoint, ...security.channelTo(endpoint) }
  experimental.registerResolver(resolverScheme, AdminPortResolver)
  const { hostname } = new URL(endpoint)
  let addresses: Address[] = []
  const lookUp = async (): Promise<Address[]> => {
    addresses = await fetchAddresses(endpoint, security)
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
async function fetchAddresses(endpoint: string, security: ClientSecurity): Promise<Address[]> {
  const { shardMap, error } = await new Promise<ShardMapAnswer>((resolve, reject) => {
    const headers = security.metadata().getMap() as Record<string, string>
    const signal = AbortSignal.timeout(lookUpMsMax)
    const options = { ...security.httpsOptions, headers, signal, agent: false }
    const get = endpoint.startsWith('https:') ? getHttps : getHttp
    get(`${endpoint}/v1/cluster/shardMap`, options, (response) => {
      const notJson = (): void => reject(new Error(`HTTP status ${response.statusCode}`))
      json(response).then((body) => resolve(body ?? {}), notJson)
    }).on('error', (error) => reject(signal.aborted ? new Error('it took too long') : error))
  })
  const addresses = (shardMap?.nodes ?? []).flatMap(({ clientAddress = '' }) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(clientAddress) ?? []
    return host === undefined ? [] : [{ host, port: Number(port) }]
  })
  if (addresses.length === 0) throw new Error(error?.message ?? 'it named no nodes')
  const first = Math.floor(Math.random() * addresses.length)
  return [...addresses.slice(first), ...addresses.slice(0, first)]
}
