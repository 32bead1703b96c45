// Opens TCP and TLS connections for webhooks, never to an address that the guard refuses.
//   EGRESS-1. A connection goes only to a resolved address that was checked. No second lookup can
//       change it (DNS rebinding).
//   EGRESS-2. The remote address is checked again after connecting, before a byte is sent.

import { isIP, type Socket } from 'node:net'
import { checkServerIdentity, createSecureContext, type TLSSocket } from 'node:tls'
import { buildConnector } from 'undici'
import { type Clock, systemClock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { type AddressGuard, AddressRefused } from '../address-guard.ts'
import { countNetworkEvent } from '../network-counters.ts'
import { AddressRace } from '../names/address-race.ts'
import type { Resolve } from '../names/resolver.ts'
import type { ClientCertificate } from './destination.ts'
import { makeParserLenient } from './lenient-parser.ts'
import { computeSessionLifetimeMs, TlsSessions } from './tls-sessions.ts'

/** Timeout for connecting, DNS and TLS included, whatever the attempt's own timeout. */
export const connectTimeoutMs = 10_000
/** TCP probes a connection that has been silent for this long. */
export const probeAfterMs = 60_000
const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: probeAfterMs }

export interface Connector {
  readonly connect: buildConnector.connector
  /** Returns a connector that presents a client certificate (mutual TLS). */
  connectAs(certificate: ClientCertificate): buildConnector.connector
  /** Aborts every connection that is being opened. */
  stop(): void
}

/** Wraps a connector to redirect its connections. Only test clusters use this. */
export type Route = (direct: Connector) => Connector

export function createConnector(options: {
  readonly guard: AddressGuard
  readonly resolve: Resolve
  /** CA certificates that replace the system's. */
  readonly certificateAuthority?: string | undefined
  readonly route?: Route | undefined
  /** The default is the machine's clock, by which OpenSSL judges certificates. */
  readonly clock?: Clock
}): Connector {
  const { guard, clock = systemClock } = options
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
      const offered = sessions.find(key, clock.monotonicMs())
      let untilMs = offered?.untilMs ?? 0
      // Node calls this only in a full handshake. Asking the socket would parse the chain again.
      const checkIdentity: typeof checkServerIdentity = (name, leaf) => {
        untilMs = clock.monotonicMs() + computeSessionLifetimeMs(leaf, clock.wallMs())
        return checkServerIdentity(name, leaf)
      }
      const own = { session: offered?.bytes, checkServerIdentity: checkIdentity }
      buildConnector({ ...settings, ...own })(target, (...result) => {
        const socket = result[1] as TLSSocket | null
        // Some servers abort the handshake if they cannot resume, so the retry offers nothing.
        if (!socket) sessions.delete(key)
        else socket.on('session', (bytes) => sessions.save(key, { bytes, untilMs }))
        callback(...result)
      })
    }
  }
  /** Sockets not yet handed to the HTTP client, including those in the TLS handshake. */
  const opening = new Set<AddressRace>()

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
      const resolve = createGuardedResolver(guard, options.resolve, port)
      const handOver: buildConnector.Callback = (...result) => {
        opening.delete(race)
        callback(...result)
        if (result[0] !== null) return
        countNetworkEvent(isSecure ? 'tlsConnection' : 'plainConnection')
        makeParserLenient(result[1])
      }
      const how = { socket: { ...socketOptions, host, port }, resolve, timeoutMs: connectTimeoutMs }
      const race = new AddressRace(how, (socket) => {
        if (socket instanceof Error) return handOver(socket, null)
        const refusal = checkRemoteAddress(socket, { host, port }, guard)
        if (refusal !== undefined) {
          socket.destroy()
          handOver(refusal, null)
        } else if (startTls) startTls({ ...target, httpSocket: socket }, handOver)
        else handOver(null, socket)
      })
      opening.add(race)
    }
  }
  const direct: Connector = {
    connect: connectWith(),
    connectAs: memoized((certificate) => connectWith(certificate)),
    stop() {
      for (const race of opening) race.destroy(new Error('the node is stopping'))
    },
  }
  return options.route?.(direct) ?? direct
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

/** Returns a resolver that yields only the addresses that the guard allows (EGRESS-1). */
function createGuardedResolver(guard: AddressGuard, resolve: Resolve, port: number): Resolve {
  const guarded: Resolve = (hostname, resolved) => {
    resolve(hostname, (error, addresses) => {
      const usable = addresses.filter(({ address }) => !guard.refuses(address, port))
      if (error !== null || usable.length > 0) return resolved(error, usable)
      const all = addresses.map(({ address }) => address)
      resolved(new AddressRefused(hostname, all, port), [])
    })
  }
  return Object.assign(guarded, { expire: resolve.expire })
}
