// The admin HTTP server: routes to the health checks, metrics, the REST API and the dashboard.

import { X509Certificate } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { hostname } from 'node:os'
import { TLSSocket } from 'node:tls'
import { status } from '@grpc/grpc-js'
import { OwnNames } from '#engine/api/access/own-names'
import type { Refusals } from '#engine/api/access/refusals'
import { joinPath, serveJoin } from '#engine/api/cluster/join-route'
import type { RestGateway } from '#engine/api/rest/gateway'
import { errorAnswer } from '#engine/api/rest/rest-error'
import type { SignInRoutes } from '#engine/api/sign-in/sign-in-routes'
import type { PortSecurity } from '#engine/cluster/tls/secure-port'
import { hostAndPort } from '#engine/kernel/addresses'
import { messageLimits } from '#engine/kernel/load/message-budget'
import { Dashboard } from './dashboard.ts'
import type { HealthMonitor } from '../monitoring/health-monitor.ts'
import type { NodeLog } from '../process/log.ts'
import { createMetricsCollector, type MetricsSources } from '../monitoring/metrics.ts'
import type { SchedNode } from '../node.ts'

/** Timeout of the reverse DNS lookup of this node; a browser waits for it. */
const reverseTimeoutMs = 1_000

export interface AdminOptions {
  readonly log: NodeLog
  readonly health: HealthMonitor
  readonly api: RestGateway
  readonly signIn: SignInRoutes
  /**
   * The counter of refused calls. It is undefined if authentication is off. Browsers must then use
   * one of this node's own host names, to prevent DNS rebinding (ACCESS-6).
   */
  readonly refusals: Refusals | undefined
  readonly security: PortSecurity | undefined
  readonly gatewayAuditor: MetricsSources['gatewayAuditor']
}

export function createAdminRoutes(
  node: SchedNode,
  { log, health, api, signIn, security, refusals, gatewayAuditor }: AdminOptions,
): RequestListener {
  const dashboard = new Dashboard()
  const sources = { log, health, refusals, security, gatewayAuditor }
  const collectMetrics = createMetricsCollector(node, sources)
  const pages = refusals === undefined ? createHostCheck(node, security) : undefined
  const route = async (request: IncomingMessage, response: ServerResponse): Promise<Reply> => {
    const { url = '/', method, headers, socket } = request
    const isApi = url.startsWith('/v1/')
    // The path is empty if the URL is invalid, such as `//`. The API parses its own URLs.
    const path = isApi ? '' : (URL.parse(url, 'http://admin')?.pathname ?? '')
    // Check the host name only for the API and the metrics, because the dashboard's files contain
    // no data. Over TLS the browser has already checked it.
    if (pages !== undefined && (isApi || path === '/metrics') && !(socket instanceof TLSSocket)) {
      const message = await pages.findRefusalReason({
        headers,
        localAddress: socket.localAddress ?? '',
      })
      // Respond in the API's error format, so that the dashboard shows the reason.
      const code = status.PERMISSION_DENIED
      if (message !== undefined) return json(errorAnswer({ code, message, details: [] }))
    }
    if (isApi) return json(await signIn.callApi(api, request, response))
    if (path.startsWith('/auth/')) return json(await signIn.handle(request, path))
    if (path === joinPath) return json(await serveJoin(node, request, refusals))
    if (method !== 'GET' && method !== 'HEAD')
      return text(405, 'only GET and HEAD are answered here\n')
    if (path === '/livez') return toHealthReply(undefined)
    if (path === '/readyz') return toHealthReply(node.isReady ? undefined : 'not ready')
    if (path === '/servingz') return toHealthReply(health.whyNotServing())
    if (path === '/caughtupz') return toHealthReply(await health.whyNotCaughtUp())
    if (path === '/metrics') {
      return await collectMetrics().then(
        (body) => text(200, body, 'text/plain; version=0.0.4'),
        (error: unknown) => text(500, `${String(error)}\n`),
      )
    }
    const file = await dashboard.read(path, headers['accept-encoding'])
    if (file === undefined) return text(404, knownPaths, 'text/plain; charset=utf-8')
    return { ...file, status: headers['if-none-match'] === file.headers['etag'] ? 304 : 200 }
  }
  // Node omits the body for HEAD and for 304.
  return (request, response) => {
    // A slow node fails no call, so REST clients have to be told that they should leave.
    if (node.health.whyNotServing() !== undefined) response.setHeader('schedd-serving', 'false')
    route(request, response)
      .then((reply) => send(reply, response))
      .catch(() => response.destroy())
  }
}

function send({ status: code, headers, body }: Reply, response: ServerResponse): void {
  const { socket } = response
  if (body.length > messageLimits.smallBytesMax && socket !== null) {
    // A client that has stopped reading would keep its answer in memory for good. Node closes the
    // connection after this long without progress.
    socket.setTimeout(messageLimits.stalledMs)
    response.prependOnceListener('finish', () => socket.setTimeout(0))
  }
  response.writeHead(code, headers).end(body)
}

const knownPaths =
  'not found; try / (the dashboard), /livez, /readyz, /servingz, /caughtupz, /metrics and /v1/…\n'

interface Reply<Body = string | Buffer> {
  readonly status: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body: Body
}

function text(code: number, body: string, type = 'text/plain'): Reply {
  return { status: code, headers: { 'content-type': type, 'cache-control': 'no-store' }, body }
}

function toHealthReply(whyNot: string | undefined): Reply {
  return whyNot === undefined ? text(200, 'ok\n') : text(503, `${whyNot}\n`)
}

function json(answer: Reply<string>): Reply {
  const body = `${answer.body}\n`
  const headers = {
    'content-type': 'application/json',
    'cache-control': 'no-store',
    // Without a length, Node sends the body in chunks, which costs both sides more.
    'content-length': String(Buffer.byteLength(body)),
    ...answer.headers,
  }
  return { status: answer.status, headers, body }
}

function createHostCheck(
  { config, clock }: SchedNode,
  security: PortSecurity | undefined,
): OwnNames {
  const dns = new Resolver({ timeout: reverseTimeoutMs, tries: 1 })
  const addresses = config.cluster.nodes.flatMap(({ client, peer, admin }) => [client, peer, admin])
  return new OwnNames({
    names: [...config.admin.names, hostname(), ...addresses.map((one) => hostAndPort(one).host)],
    isInCertificate: (name) => {
      if (security === undefined) return false
      const certificate = new X509Certificate(security.certificate.material.certificate)
      return certificate.checkHost(name) !== undefined
    },
    reverse: (address) => dns.reverse(address),
    monotonicMs: () => clock.monotonicMs(),
  })
}
