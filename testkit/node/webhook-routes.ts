// Where a test cluster's webhooks, notifications and downloads go: to the test's handlers, to this
// machine or another allowed host, or nowhere. A test with a production URL must not call it.

import { connect } from 'node:net'
import type { Connector } from '#engine/delivery/webhook/connector'
import { isLoopback } from '#engine/kernel/addresses'

export class WebhookRoutes {
  private readonly allowedHosts: ReadonlySet<string>
  /** For each origin, the loopback port on which the test's handlers are served. */
  private readonly ports = new Map<string, number>()

  constructor(allowedHosts: readonly string[]) {
    this.allowedHosts = new Set(allowedHosts.map((host) => host.toLowerCase()))
  }

  add(origin: string, port: number): void {
    this.ports.set(origin, port)
  }

  /** Wraps a connector. Only the socket changes, so URL, credentials and errors stay the task's. */
  readonly route = (direct: Connector): Connector => ({
    connect: this.wrapConnect(direct.connect),
    connectAs: (certificate) => this.wrapConnect(direct.connectAs(certificate)),
    stop: () => direct.stop(),
  })

  private wrapConnect(direct: Connector['connect']): Connector['connect'] {
    return (target, callback) => {
      const { protocol, host, hostname } = target
      const port = this.ports.get(`${protocol}//${host}`)
      if (port !== undefined) connectLocally(port, callback)
      else if (this.isAllowed(hostname)) direct(target, callback)
      else callback(new HostRefused(hostname), null)
    }
  }

  private isAllowed(hostname: string): boolean {
    return hostname === '::1' || isLoopback(`${hostname}:1`) || this.allowedHosts.has(hostname)
  }
}

class HostRefused extends Error {
  /** The executor recognises a blocked address by this code. */
  readonly code = 'ERR_ADDRESS_REFUSED'

  constructor(hostname: string) {
    super(
      `a test cluster does not call ${hostname}: answer its webhooks with handle(), or name it ` +
        'in allowHosts (--allow-host)',
    )
  }
}

function connectLocally(port: number, callback: Parameters<Connector['connect']>[1]): void {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true })
  const fail = (error: Error): void => callback(error, null)
  socket.once('error', fail)
  socket.once('connect', () => {
    socket.off('error', fail)
    callback(null, socket)
  })
}
