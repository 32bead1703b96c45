// Client authentication and transport security: TLS, API keys and JWTs for gRPC.

import { isIP } from 'node:net'
import {
  checkServerIdentity,
  type ConnectionOptions,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls'
import { ChannelCredentials, type ChannelOptions, credentials, Metadata } from '@grpc/grpc-js'
import { invalidArgument } from '../base/errors.ts'
import { createWarningEmitter, type Warning } from '../base/warnings.ts'
import { TlsContext, type TlsOptions } from './tls-context.ts'
import { fetchApiKey, sanitizeApiKey } from './api-key.ts'

export interface SecurityOptions {
  /** Enables TLS. `true` trusts Node's default CAs. By default the connection is not encrypted. */
  readonly tls?: true | TlsOptions | undefined
  /**
   * An API key or a JWT. A function is called for each request, which suits expiring tokens.
   * If it throws, the request is retried as in an outage. Without TLS the key is sent in the clear.
   */
  readonly apiKey?: string | (() => string) | undefined
  /** Your own `ChannelCredentials` from `@grpc/grpc-js` 1.13 or later, to use instead of `tls`. */
  readonly credentials?: AnyChannelCredentials | undefined
}

/**
 * A loose type for credentials, because TypeScript considers the full classes of two grpc-js
 * versions incompatible.
 */
type AnyChannelCredentials = Pick<ChannelCredentials, '_isSecure'>

export interface ClientSecurity {
  readonly usesTls: boolean
  /** Returns the gRPC metadata that authenticates a call. */
  metadata(): Metadata
  /**
   * Returns the TLS context for new connections, unless `credentials` are used. When it returns
   * another one than before, the TLS files have changed, and channels have to be replaced.
   */
  refreshTlsContext(): SecureContext | undefined
  /** A certificate must name the address's host, or one of `listOtherHosts`. */
  channelTo(
    address: string,
    listOtherHosts?: () => readonly string[],
  ): {
    readonly credentials: ChannelCredentials
    readonly options: ChannelOptions
  }
}

/**
 * The SNI name to send to a node that is addressed by IP, because SNI does not allow IP addresses.
 */
const placeholderServerName = 'schedd'

export function createClientSecurity(
  { tls, apiKey, credentials: given }: SecurityOptions,
  onWarning: (warning: Warning) => void = createWarningEmitter(),
): ClientSecurity {
  const buildMetadata = (key: string | undefined): Metadata => {
    const shown = new Metadata()
    if (key !== undefined) shown.set('authorization', `Bearer ${sanitizeApiKey(key)}`)
    return shown
  }
  const always = typeof apiKey === 'function' ? undefined : buildMetadata(apiKey)
  const metadata = (): Metadata => always ?? buildMetadata(fetchApiKey(apiKey as () => string))
  if (given !== undefined || tls === undefined) {
    const channel = {
      credentials: adaptCredentials(given ?? credentials.createInsecure()),
      options: {},
    }
    // oxlint-disable-next-line no-underscore-dangle -- grpc-js names the method so.
    const usesTls = given?._isSecure() ?? false
    return { usesTls, metadata, refreshTlsContext: () => undefined, channelTo: () => channel }
  }
  const context = new TlsContext(tls === true ? {} : tls, onWarning)
  return {
    usesTls: true,
    metadata,
    refreshTlsContext: () => context.refresh(),
    channelTo: (address, listOtherHosts = () => []) => {
      const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '')
      const check = (_: string, shown: PeerCertificate) =>
        listOtherHosts().some((other) => checkServerIdentity(other, shown) === undefined)
          ? undefined
          : checkServerIdentity(host, shown)
      return {
        credentials: credentials.createFromSecureContext(context.refresh(), {
          checkServerIdentity: check,
        }),
        options: isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': placeholderServerName },
      }
    },
  }
}

// oxlint-disable no-underscore-dangle -- grpc-js names the methods of its credentials so.

/**
 * Wraps the application's credentials. They may come from its own copy of grpc-js, while this
 * package bundles another, whose `instanceof` check would reject them.
 */
function adaptCredentials(given: AnyChannelCredentials): ChannelCredentials {
  if (given instanceof ChannelCredentials && !given._isSecure()) return given
  const foreign = given as ChannelCredentials
  if (typeof foreign._createSecureConnector === 'function') return new CredentialsAdapter(foreign)
  throw invalidArgument(
    'credentials',
    'must be ChannelCredentials of @grpc/grpc-js 1.13 or later: upgrade it, or use the option tls',
  )
}

class CredentialsAdapter extends ChannelCredentials {
  private readonly foreign: ChannelCredentials

  constructor(foreign: ChannelCredentials) {
    super()
    this.foreign = foreign
  }

  override _isSecure(): boolean {
    return this.foreign._isSecure()
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this
  }

  override _createSecureConnector(...args: Parameters<NewConnector>): ReturnType<NewConnector> {
    const connector = this.foreign._createSecureConnector(...args)
    // grpc-js sends an IP address as the server name, which Node 26 refuses. Its option for another
    // name would also change the name that is checked. Without one, Node checks the address.
    const { connectionOptions: tls } = connector as { connectionOptions?: ConnectionOptions }
    if (tls !== undefined && isIP(tls.servername ?? '') !== 0) delete tls.servername
    return connector
  }
}

type NewConnector = ChannelCredentials['_createSecureConnector']
