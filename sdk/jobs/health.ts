// The HTTP endpoint from which an orchestrator or a load balancer learns how a worker process is
// doing. `/healthz` asks whether to restart the process, and `/readyz` whether it is taking jobs,
// and if not, why.

import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { invalidArgument } from '../base/errors.ts'
import type { WorkerHealth } from '../worker/worker-types.ts'

export interface HealthOptions {
  /** The port to listen on. With 0, the system chooses one. */
  readonly port: number
  /** The address to listen on. Defaults to all interfaces, which Kubernetes' probes need. */
  readonly host?: string | undefined
}

/**
 * Load balancers keep an idle connection for up to ten minutes. If the server closed it first, a
 * probe that was just being sent would fail, and count against a healthy worker.
 */
const idleMsMax = 620_000
const connectionsMax = 1_000

/** The process has the first of these statuses that any of its pools has. */
const statusOrder = ['stopping', 'stuck', 'starting', 'disconnected', 'ready'] as const

/** Starts the endpoint. `listPools` returns the current health of each pool. */
export async function serveHealth(
  { port, host }: HealthOptions,
  listPools: () => readonly WorkerHealth[],
): Promise<Server> {
  if (!(port >= 0 && port <= 65_535)) throw invalidArgument('health.port', 'must be 0 to 65535')
  const timeouts = {
    keepAliveTimeout: idleMsMax,
    headersTimeout: idleMsMax,
    requestTimeout: idleMsMax,
  }
  const server = createServer(timeouts, (request, response) => {
    const { reason, ...health } = sumUp(listPools())
    const path = request.url?.split('?')[0]
    const code = chooseStatusCode(path, health)
    const body = path === '/readyz' ? { ...health, reason } : health
    response.writeHead(code, { 'content-type': 'application/json', 'cache-control': 'no-store' })
    response.end(JSON.stringify(code === 404 ? { error: 'ask for /healthz or /readyz' } : body))
  })
  server.maxConnections = connectionsMax
  try {
    await once(server.listen(port, host), 'listening')
  } catch (error) {
    throw invalidArgument(
      'health',
      `cannot listen (${(error as Error).message}): give another port`,
    )
  }
  return server
}

function chooseStatusCode(path: string | undefined, { status }: WorkerHealth): number {
  // A restart does not help while the cluster is unreachable, and it would abort running jobs.
  if (path === '/healthz') return status === 'stuck' ? 503 : 200
  if (path === '/readyz') return status === 'ready' ? 200 : 503
  return 404
}

function sumUp(pools: readonly WorkerHealth[]): WorkerHealth {
  const [worst] = statusOrder.flatMap((one) => pools.filter(({ status }) => status === one))
  return {
    ...(worst ?? { status: 'starting' }),
    running: pools.reduce((sum, { running }) => sum + running, 0),
    concurrency: pools.reduce((sum, { concurrency }) => sum + concurrency, 0),
  }
}
