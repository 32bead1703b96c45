// Starts the systems that the everyday scenes compare. Each syncs a write before acknowledging it.

import { startRedis } from '../../test-cluster/servers/redis.ts'
import type { ServerProcess } from '../../test-cluster/servers/server-process.ts'
import { CostMeter } from '../cost-meter.ts'
import { type Lab, pause } from '../lab.ts'
import { readTreeUsage, totalMs } from '../process-usage.ts'
import { installPeerPackages, installPythonPackages } from '../peers/peer-packages.ts'
import { startTunedPostgres } from '../peers/postgresql.ts'
import type { JobSystem } from './job-queue.ts'
import { connectBullMq, connectGraphile, connectSchedd } from './node-libraries.ts'
import { openNodeQueue } from './node-queue.ts'
import { openPythonQueue } from './python-queue.ts'

export function wrapLab(lab: Lab): JobSystem {
  const urls = lab.cluster.nodes.map(({ admin }) => `http://${admin}`)
  return {
    openQueue: (language, name) =>
      language === 'Python'
        ? openPythonQueue('schedd', urls, name)
        : openNodeQueue((run) => connectSchedd(lab.cluster.endpoints, name, run)),
    startMeter: () => lab.startMeter(),
    quiet: () => lab.quiet(),
    close: () => lab.close(),
  }
}

/** One Redis serves BullMQ in the Node scenes, and Celery in the Python scenes. */
export async function startRedisPeers(): Promise<JobSystem> {
  await installPeerPackages()
  const server = await startRedis()
  return wrapServer(server, async (language, name) => {
    if (language === 'Node')
      return await openNodeQueue((run) => connectBullMq(server.port, name, run))
    await installPythonPackages()
    return await openPythonQueue('celery', [`redis://127.0.0.1:${server.port}`], name)
  })
}

export async function startGraphile(): Promise<JobSystem> {
  await installPeerPackages()
  const server = await startTunedPostgres()
  return wrapServer(server, (_, name) =>
    openNodeQueue((run) => connectGraphile(server.port, name, run)),
  )
}

function wrapServer(server: ServerProcess, openQueue: JobSystem['openQueue']): JobSystem {
  const metered = { nodes: [server.pid ?? 0], generator: process.pid, sink: 0, adminAddresses: [] }
  return {
    openQueue,
    startMeter: () => CostMeter.start(metered),
    quiet: () => waitUntilIdle(server.pid ?? 0),
    close: () => server.stop(),
  }
}

/** Waits until a server uses under a tenth of a core. Redis may still be rewriting its log. */
async function waitUntilIdle(pid: number): Promise<void> {
  const checkMs = 300
  for (let usedMs = checkMs; usedMs >= checkMs / 10; ) {
    const beforeMs = totalMs(readTreeUsage(pid))
    await pause(checkMs)
    usedMs = totalMs(readTreeUsage(pid)) - beforeMs
  }
}
