// Opens TCP and TLS connections for webhooks, never to an address that the guard refuses.
//   EGRESS-1. A connection goes only to a resolved address that was checked. No second lookup can
//       change it (DNS rebinding).
//   EGRESS-2. The remote address is checked again after connecting, before a byte is sent.

import { connect as connectSocket, isIP, type LookupFunction, type Socket } from 'node:net'
import { createSecureContext, type TLSSocket } from 'node:tls'
import { buildConnector } from 'undici'
import { systemClock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { type AddressGuard, AddressRefused } from '../address-guard.ts'
import { countNetworkEvent } from '../network-counters.ts'
import { type Resolve, toSocketLookup } from '../names/resolver.ts'
import type { ClientCertificate } from './destination.ts'
import { makeParserLenient } from './lenient-parser.ts'
import { TlsSessions } from './tls-sessions.ts'

/** Timeout for connecting, DNS and TLS included, whatever the attempt's own timeout. */
export const connectTimeoutMs = 10_000
/** TCP probes a connection that has been silent for this long. */
export const probeAfterMs = 60_000

export interface Connector {
  readonly connect: buildConnector.connector
  /** Returns a connector that presents a client certificate (mutual TLS). */
  connectAs(certificate: ClientCertificate): buildConnector.connector
  /** Aborts every connection that is being opened. */
  stop(): void
}

/** Wraps a connector to redirect its connections. Only test clusters use this. */
export type Route = (direct: Connector) => Connector

export class ConnectTimedOut extends Error {
  override readonly name = 'ConnectTimedOut'
  readonly code = 'ETIMEDOUT'
}

export function createConnector(options: {
  readonly guard: AddressGuard
  readonly resolve: Resolve
  /** CA certificates that replace the system's. */
  readonly certificateAuthority?: string | undefined
  readonly route?: Route | undefined
}): Connector {
  const { guard } = options
  const sessions = new TlsSessions()
  const buildTlsConnector = (certificate?: ClientCertificate): buildConnector.connector => {
    const ca = certificate?.ca || options.certificateAuthority
    // All connections share the context, because building one takes 1 ms, or 20 ms with a bundle
    // of authorities.
    const secureContext = createSecureContext({
      ca,
      cert: certificate?.cert,
      key: certificate?.key,
    })
    // Without HTTP/2 a connection carries one attempt at a time, so a reset affects only that one.
    const settings = {
      secureContext,
      allowH2: false,
      timeout: connectTimeoutMs,
      maxCachedSessions: 0,
    }
    return (target, callback) => {
      // A credential gets a new id when its certificate or its authorities change (REUSE-9).
      const key = `${target.hostname} ${target.port} ${certificate?.id}`
      const nowMs = systemClock.monotonicMs()
      const offered = sessions.find(key, nowMs)
      buildConnector({ ...settings, session: offered?.bytes })(target, (...result) => {
        const socket = result[1] as TLSSocket | null
        const verifiedMs = offered && socket?.isSessionReused() ? offered.verifiedMs : nowMs
        // Some servers abort the handshake if they cannot resume, so the retry offers nothing.
        if (!socket) sessions.delete(key)
        else socket.on('session', (bytes) => sessions.save(key, { bytes, verifiedMs }))
        callback(...result)
      })
    }
  }
  /** Sockets not yet handed to the HTTP client, including those in the TLS handshake. */
  const opening = new Set<Socket>()

  const connectWith = (certificate?: ClientCertificate): buildConnector.connector => {
    let secure: buildConnector.connector | undefined
    return (target, callback) => {
      const host = target.hostname
      const isSecure = target.protocol === 'https:'
      const port = Number(target.port) || (isSecure ? 443 : 80)
      // An IP address in the URL bypasses the guarded lookup, so it is checked here.
      if (isIP(host) !== 0 && guard.refuses(host, port)) {
        callback(new AddressRefused(host, [host], port), null)
        return
      }
      // If OpenSSL rejects the certificate, this throws, and undici fails the request.
      const startTls = isSecure ? (secure ??= buildTlsConnector(certificate)) : undefined
      const lookup = createGuardedLookup(guard, options.resolve, port)
      const handOver: buildConnector.Callback = (...result) => {
        opening.delete(socket)
        callback(...result)
        if (result[0] !== null) return
        countNetworkEvent(isSecure ? 'tlsConnection' : 'plainConnection')
        makeParserLenient(result[1])
      }
      const socket = open({ host, port, lookup }, (error) => {
        const refusal = error ?? checkRemoteAddress(socket, { host, port }, guard)
        if (refusal !== undefined) {
          socket.destroy()
          handOver(refusal, null)
        } else if (startTls) startTls({ ...target, httpSocket: socket }, handOver)
        else handOver(null, socket)
      })
      opening.add(socket)
    }
  }
  const direct: Connector = {
    connect: connectWith(),
    connectAs: memoized((certificate) => connectWith(certificate)),
    stop() {
      for (const socket of opening) socket.destroy(new Error('the node is stopping'))
    },
  }
  return options.route?.(direct) ?? direct
}

function open(
  target: { readonly host: string; readonly port: number; readonly lookup: LookupFunction },
  opened: (error: Error | undefined) => void,
): Socket {
  const socket = connectSocket({
    ...target,
    autoSelectFamily: true,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: probeAfterMs,
  })
  let isOpened = false
  const once = (error: Error | undefined): void => {
    if (isOpened) return
    isOpened = true
    socket.setTimeout(0)
    opened(error)
  }
  socket.setTimeout(connectTimeoutMs, () => {
    if (!isOpened) socket.destroy(new ConnectTimedOut(`no connection after ${connectTimeoutMs} ms`))
  })
  socket.once('connect', () => once(undefined))
  // This listener is never removed, so that an error after the handover to the HTTP client is not
  // unhandled.
  socket.on('error', once)
  return socket
}

function checkRemoteAddress(
  socket: Socket,
  { host, port }: { readonly host: string; readonly port: number },
  guard: AddressGuard,
): Error | undefined {
  const far = socket.remoteAddress
  // The socket has already closed. Its address cannot be checked, so it must not be used
  // (EGRESS-2).
  if (far === undefined) return new Error('the connection was closed right after it was opened')
  return guard.refuses(far, port) ? new AddressRefused(host, [far], port) : undefined
}

/**
 * Returns a DNS lookup function that yields only the addresses that the guard allows (EGRESS-1).
 */
function createGuardedLookup(guard: AddressGuard, resolve: Resolve, port: number): LookupFunction {
  return toSocketLookup((hostname, resolved) => {
    resolve(hostname, (error, addresses) => {
      const usable = addresses.filter(({ address }) => !guard.refuses(address, port))
      if (error !== null || usable.length > 0) return resolved(error, usable)
      const all = addresses.map(({ address }) => address)
      resolved(new AddressRefused(hostname, all, port), [])
    })
  })
}
