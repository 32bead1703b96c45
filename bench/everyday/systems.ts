// Starts the systems that the everyday scenes compare. Each syncs a write before acknowledging it.

import { startRedis } from '../../test-cluster/rig/servers/redis.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import { CostMeter } from '../cost-meter.ts'
import { type Lab, pause } from '../lab.ts'
import { MemoryWatch } from '../memory-watch.ts'
import { readTreeUsage, totalMs } from '../process-usage.ts'
import { startPrimary, startReplica } from '../peers/redis-replicas.ts'
import { installPeerPackages, installPythonPackages } from '../peers/peer-packages.ts'
import { startTunedPostgres } from '../peers/postgresql.ts'
import type { JobSystem } from './job-queue.ts'
import { connectBullMq, connectGraphile, connectSchedd } from './node-libraries.ts'
import { type Handler, openNodeQueue } from './node-queue.ts'
import { openProcessQueue } from './process-queue.ts'
import { openPythonQueue } from './python-queue.ts'

export function wrapLab(lab: Lab): JobSystem {
  const urls = lab.cluster.nodes.map(({ admin }) => `http://${admin}`)
  return {
    openQueue(language, name) {
      if (language === 'Python') return openPythonQueue('schedd', urls, name)
      const { endpoints } = lab.cluster
      const connect = (run: Handler) => connectSchedd(endpoints, name, run)
      if (language === 'Node') return openNodeQueue(connect)
      return openProcessQueue(connect, { library: 'schedd', address: endpoints.join(), name })
    },
    memory: lab.memory,
    startMeter: () => lab.startMeter(),
    quiet: () => lab.quiet(),
    close: () => lab.close(),
  }
}

/** One Redis serves BullMQ in the Node scenes, and Celery in the Python scenes. */
export async function startRedisPeers(): Promise<JobSystem> {
  await installPeerPackages()
  const server = await startRedis()
  return wrapServers([server], async (language, name) => {
    const connect = (run: Handler) => connectBullMq(server.port, name, run)
    if (language === 'Node') return await openNodeQueue(connect)
    if (language === 'Node in processes')
      return await openProcessQueue(connect, { library: 'bullmq', address: `${server.port}`, name })
    await installPythonPackages()
    return await openPythonQueue('celery', [`redis://127.0.0.1:${server.port}`], name)
  })
}

export async function startReplicatedRedis(): Promise<JobSystem> {
  await installPeerPackages()
  const primary = await startPrimary()
  const servers = [primary, await startReplica(primary.port), await startReplica(primary.port)]
  return wrapServers(servers, (_, name) =>
    openNodeQueue((run) => connectBullMq(primary.port, name, run, true)),
  )
}

export async function startGraphile(): Promise<JobSystem> {
  await installPeerPackages()
  const server = await startTunedPostgres()
  return wrapServers([server], (_, name) =>
    openNodeQueue((run) => connectGraphile(server.port, name, run)),
  )
}

function wrapServers(
  servers: readonly ServerProcess[],
  openQueue: JobSystem['openQueue'],
): JobSystem {
  const nodes = servers.map(({ pid }) => pid ?? 0)
  const metered = { nodes, generator: process.pid, sink: 0, adminUrls: [] }
  const memory = new MemoryWatch(() => nodes)
  return {
    openQueue,
    memory,
    startMeter: () => CostMeter.start(metered),
    quiet: async () => void (await Promise.all(nodes.map(waitUntilIdle))),
    async close() {
      memory.stop()
      await Promise.all(servers.map((server) => server.stop()))
    },
  }
}

/** Waits until a server uses under a tenth of a core. Redis may still be rewriting its log. */
async function waitUntilIdle(pid: number): Promise<void> {
  const checkMs = 300
  for (let usedMs = checkMs; usedMs >= checkMs / 10;) {
    const beforeMs = totalMs(readTreeUsage(pid))
    await pause(checkMs)
    usedMs = totalMs(readTreeUsage(pid)) - beforeMs
  }
}
