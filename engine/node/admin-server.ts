// The HTTP port: liveness, readiness, metrics, the API as REST, and the dashboard that uses it.
// Owns: which path is whose.  Does not: know the API (api/rest/gateway.ts), the page (dashboard.ts)
// or connections (http-port.ts).

import { X509Certificate } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { hostname } from 'node:os'
import { TLSSocket } from 'node:tls'
import { status } from '@grpc/grpc-js'
import { OwnNames } from '#engine/api/access/own-names'
import type { Refusals } from '#engine/api/access/refusals'
import type { RestGateway } from '#engine/api/rest/gateway'
import { errorAnswer } from '#engine/api/rest/rest-error'
import type { PortSecurity } from '#engine/cluster/tls/secure-port'
import { hostAndPort } from '#engine/kernel/addresses'
import { Dashboard } from './dashboard.ts'
import { type HttpPort, openHttpPort } from './http-port.ts'
import type { NodeLog } from './log.ts'
import { collectMetrics } from './metrics.ts'
import type { SchedNode } from './node.ts'

/** Until the network says what it calls this node: a browser waits for it. */
const reverseTimeoutMs = 1_000

export type AdminServer = HttpPort

export interface AdminOptions {
  readonly log: NodeLog
  readonly api: RestGateway
  /**
   * Counts them. Undefined: nobody is refused, so that only pages of this node may ask (ACCESS-6).
   */
  readonly refusals: Refusals | undefined
  readonly security: PortSecurity | undefined
}

/** Binds the admin port. Rejects when it is taken. */
export async function startAdminServer(
  node: SchedNode,
  { log, api, security, refusals }: AdminOptions,
): Promise<AdminServer> {
  const dashboard = new Dashboard()
  const pages = refusals === undefined ? ownNamesOf(node, security) : undefined
  const answer: RequestListener = (request, response) => {
    const send = (status: number, type: string, body: string, more = {}): void => {
      response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store', ...more })
      response.end(request.method === 'HEAD' ? undefined : body)
    }
    if (request.url?.startsWith('/v1/') === true) {
      void api.handle(request).then(({ status, headers, body }) => {
        send(status, 'application/json', `${body}\n`, headers)
      })
      return
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      send(405, 'text/plain', 'only GET and HEAD are answered here\n')
      return
    }
    // Undefined for what is no path, such as `//`.
    const path = URL.parse(request.url ?? '/', 'http://admin')?.pathname ?? ''
    switch (path) {
      case '/livez':
        send(200, 'text/plain', 'ok\n')
        return
      case '/readyz':
        send(node.isReady ? 200 : 503, 'text/plain', node.isReady ? 'ok\n' : 'not ready\n')
        return
      case '/metrics':
        collectMetrics(node, log, refusals).then(
          (text) => send(200, 'text/plain; version=0.0.4', text),
          (error: unknown) => send(500, 'text/plain', `${String(error)}\n`),
        )
        return
      default:
        sendFile(dashboard, path, { request, response }).catch(() => response.destroy())
    }
  }
  const admit: RequestListener = (request, response) => {
    // Over TLS the browser has seen that the name belongs to the certificate.
    if (pages === undefined || isForAll(request) || request.socket instanceof TLSSocket) {
      answer(request, response)
      return
    }
    const { headers, socket } = request
    pages.refusalOf({ headers, localAddress: socket.localAddress ?? '' }).then(
      (refusal) => {
        if (refusal === undefined) answer(request, response)
        else sendRefusal(refusal, response)
      },
      () => response.destroy(),
    )
  }
  const address = hostAndPort(node.ownAddress().admin)
  return await openHttpPort({ address, security, answer: admit })
}

/** The page itself holds nothing, and shows why it is told nothing. */
function isForAll({ url = '/' }: IncomingMessage): boolean {
  return !url.startsWith('/v1/') && URL.parse(url, 'http://admin')?.pathname !== '/metrics'
}

/** As the API refuses, so that the dashboard shows why. */
function sendRefusal(message: string, response: ServerResponse): void {
  const { status: code, body } = errorAnswer({
    ...{ code: status.PERMISSION_DENIED, message, details: [] },
  })
  response.writeHead(code, { 'content-type': 'application/json', 'cache-control': 'no-store' })
  response.end(`${body}\n`)
}

function ownNamesOf({ config, clock }: SchedNode, security: PortSecurity | undefined): OwnNames {
  const dns = new Resolver({ timeout: reverseTimeoutMs, tries: 1 })
  const addresses = config.cluster.nodes.flatMap(({ client, peer, admin }) => [client, peer, admin])
  return new OwnNames({
    names: [...config.admin.names, hostname(), ...addresses.map((one) => hostAndPort(one).host)],
    isCertified: (name) => {
      if (security === undefined) return false
      const certificate = new X509Certificate(security.certificate.material.certificate)
      return certificate.checkHost(name) !== undefined
    },
    reverse: (address) => dns.reverse(address),
    monotonicMs: () => clock.monotonicMs(),
  })
}

async function sendFile(
  dashboard: Dashboard,
  path: string,
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
): Promise<void> {
  const file = await dashboard.read(path)
  if (file === undefined) {
    const text = 'there are / (the dashboard), /livez, /readyz, /metrics and /v1/…\n'
    response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
    return
  }
  const isKnown = request.headers['if-none-match'] === file.headers['etag']
  response.writeHead(isKnown ? 304 : 200, file.headers)
  response.end(isKnown || request.method === 'HEAD' ? undefined : file.body)
}
