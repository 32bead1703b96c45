// The admin HTTP port. It opens before the node starts, because a start can wait indefinitely for
// peers or disk space, and a supervisor must not mistake that for a dead process. admin-server.ts
// has the routes.

import type { RequestListener } from 'node:http'
import { defined } from '#base/assert'
import type { OnRefusal } from '#engine/api/request/long-polls'
import { toRichStatus } from '#engine/api/request/status'
import { errorAnswer } from '#engine/api/rest/rest-error'
import { SchedulerError } from '#engine/kernel/errors'
import type { PortSecurity } from '#engine/cluster/tls/secure-port'
import { hostAndPort } from '#engine/kernel/addresses'
import type { NodeConfig } from '#engine/kernel/config'
import { type HttpPort, type HttpPortOptions, openHttpPort } from './http-port.ts'

export class AdminPort {
  private readonly options: HttpPortOptions
  private port: HttpPort | undefined
  private answer: RequestListener = answerWhileStarting
  private onRefusal: OnRefusal | undefined

  constructor({ node, cluster, admin }: NodeConfig, security: PortSecurity | undefined) {
    const own = cluster.nodes.find(({ id }) => id === node.id)
    const { host, port } = hostAndPort(defined(own, 'a configuration lists its node').admin)
    const address = { host: admin.listenHost ?? host, port }
    this.options = {
      address,
      security,
      keepAliveMs: admin.keepAliveSeconds * 1_000,
      answer: (...exchange) => this.answer(...exchange),
      onFull: (count) => {
        const message = `all ${count} connections of the HTTP port are in use, so it drops new ones`
        this.onRefusal?.('httpConnectionsMax', message)
      },
    }
  }

  /**
   * Opens the port, and leaves it to `serve` to report a failure. If the node is started twice,
   * "the data directory is in use" is a more helpful error than "the port is taken".
   */
  async openEarly(): Promise<void> {
    this.port = await openHttpPort(this.options).catch(() => undefined)
  }

  /** Starts serving the real routes. Rejects if the port is taken. */
  async serve(answer: RequestListener, onRefusal: OnRefusal): Promise<void> {
    this.answer = answer
    this.onRefusal = onRefusal
    this.port ??= await openHttpPort(this.options)
  }

  async close(): Promise<void> {
    await this.port?.close()
  }
}

const starting = 'the node is starting; its log says what it waits for'

const answerWhileStarting: RequestListener = ({ url = '/' }, response) => {
  const send = (code: number, body: string, type = 'text/plain'): void => {
    response.writeHead(code, { 'content-type': type, 'cache-control': 'no-store' }).end(`${body}\n`)
  }
  if (url.startsWith('/v1/')) {
    // The code NO_LEADER makes clients retry at another node.
    const error = errorAnswer(toRichStatus(new SchedulerError('NO_LEADER', starting)))
    send(error.status, error.body, 'application/json')
  } else if (url.split('?', 1)[0] === '/livez') send(200, 'ok')
  else send(503, starting)
}
