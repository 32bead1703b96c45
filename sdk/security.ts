// How a client proves who it is, and that it talks to the right cluster.
// Owns: TLS and API keys as gRPC takes them.  Does not: decide what a caller may do.

import { isIP } from 'node:net'
import { checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls'
import { type ChannelCredentials, type ChannelOptions, credentials, Metadata } from '@grpc/grpc-js'

export interface SecurityOptions {
  /** With the authority that signed the nodes' certificates; `true`: with any that Node trusts. */
  readonly tls?: true | TlsOptions | undefined
  /**
   * Says who asks, where the cluster wants to know: an API key, or a JWT. A function is asked with
   * each call, for tokens that end. Without TLS whoever listens learns it.
   */
  readonly apiKey?: string | (() => string) | undefined
  /** Instead of `tls`. */
  readonly credentials?: ChannelCredentials | undefined
}

/** All of it PEM, the text itself. */
export interface TlsOptions {
  /** Default: the authorities that Node trusts. */
  readonly authority?: string | Uint8Array | undefined
  /** A certificate that proves who the client is, with its key. */
  readonly certificate?: string | Uint8Array | undefined
  readonly key?: string | Uint8Array | undefined
}

export interface ClientSecurity {
  /** Goes with every call. */
  metadata(): Metadata
  channelTo(address: string): {
    readonly credentials: ChannelCredentials
    readonly options: ChannelOptions
  }
}

/** A name that is sent where a node is known by its address, which TLS can not send. */
const unnamed = 'schedd'

export function securityOf({ tls, apiKey, credentials: given }: SecurityOptions): ClientSecurity {
  const shows = (key: string | undefined): Metadata => {
    const shown = new Metadata()
    if (key !== undefined) shown.set('authorization', `Bearer ${key}`)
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

function bytesOf(pem: string | Uint8Array | undefined): Buffer | undefined {
  return pem === undefined ? undefined : Buffer.from(pem)
}
