// Client authentication and transport security: TLS, API keys and JWTs for gRPC.

import { isIP } from 'node:net'
import { checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls'
import { type ChannelCredentials, type ChannelOptions, credentials, Metadata } from '@grpc/grpc-js'
import { invalidArgument } from './errors.ts'

export interface SecurityOptions {
  /** Enables TLS. `true` trusts Node's default CAs. */
  readonly tls?: true | TlsOptions | undefined
  /**
   * An API key or a JWT. A function is called for each request, which suits expiring tokens.
   * Without TLS the key is sent in the clear.
   */
  readonly apiKey?: string | (() => string) | undefined
  /** Instead of `tls`. */
  readonly credentials?: ChannelCredentials | undefined
}

/** All values are PEM contents, not file names. */
export interface TlsOptions {
  /** The CA that signed the nodes' certificates. Default: Node's CAs. */
  readonly authority?: string | Uint8Array | undefined
  /** The client certificate for mutual TLS; needs `key`. */
  readonly certificate?: string | Uint8Array | undefined
  readonly key?: string | Uint8Array | undefined
}

export interface ClientSecurity {
  /** Sent with every call. */
  metadata(): Metadata
  channelTo(address: string): {
    readonly credentials: ChannelCredentials
    readonly options: ChannelOptions
  }
}

/** The SNI name for a node that is addressed by IP, which SNI does not allow. */
const unnamed = 'schedd'

export function securityOf({ tls, apiKey, credentials: given }: SecurityOptions): ClientSecurity {
  const shows = (key: string | undefined): Metadata => {
    const shown = new Metadata()
    if (key !== undefined) shown.set('authorization', `Bearer ${sendable(key)}`)
    return shown
  }
  const always = typeof apiKey === 'function' ? undefined : shows(apiKey)
  const metadata = (): Metadata => always ?? shows((apiKey as () => string)())
  if (given !== undefined || tls === undefined) {
    const channel = { credentials: given ?? credentials.createInsecure(), options: {} }
    return { metadata, channelTo: () => channel }
  }
  const { authority, certificate, key } = tls === true ? ({} as TlsOptions) : tls
  const context = createSecureContext({
    minVersion: 'TLSv1.2',
    ca: bytesOf(authority),
    cert: bytesOf(certificate),
    key: bytesOf(key),
  })
  return {
    metadata,
    channelTo: (address) => {
      const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '')
      const check = (_: string, shown: PeerCertificate) => checkServerIdentity(host, shown)
      return {
        credentials: credentials.createFromSecureContext(context, { checkServerIdentity: check }),
        options: isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': unnamed },
      }
    },
  }
}

/** A key from a file ends with a line break. The error of gRPC would quote the key. */
function sendable(key: string): string {
  const trimmed = `${key}`.trim()
  if (/^[ -~]*$/.test(trimmed)) return trimmed
  throw invalidArgument('apiKey', 'must be one line of ASCII characters: give the key alone')
}

function bytesOf(pem: string | Uint8Array | undefined): Buffer | undefined {
  return pem === undefined ? undefined : Buffer.from(pem)
}
