// A Redis with two replicas is comparable to three nodes, if its callers wait for a replica. With
// `appendfsync always`, a replica syncs its log before it sends anything, so WAIT covers the sync.

import { startRedis } from '../../test-cluster/rig/servers/redis.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import { peerPackage } from './peer-packages.ts'

interface Redis {
  wait(replicas: number, timeoutMs: number): Promise<number>
  disconnect(): void
}

interface Connection {
  readonly redis: Redis
  /** Awaits a write on this connection, and then a replica if there are any. */
  readonly kept: (write: Promise<unknown>) => Promise<void>
}

export function startPrimary(): Promise<ServerProcess> {
  return startRedis(['--repl-diskless-sync-delay', '0'])
}

export function startReplica(primaryPort: number): Promise<ServerProcess> {
  return startRedis(['--replicaof', '127.0.0.1', `${primaryPort}`])
}

export async function connectRedis(port: number, hasReplicas: boolean): Promise<Connection> {
  const ioredis = await peerPackage<{ Redis: new (options: object) => Redis }>('ioredis')
  const redis = new ioredis.Redis({ host: '127.0.0.1', port })
  if (hasReplicas) await redis.wait(2, 0)
  // Concurrent writes can share one WAIT. It blocks the connection, so any write that is
  // acknowledged before it returns was executed before it.
  let waiting: Promise<unknown> | undefined
  const kept = async (write: Promise<unknown>): Promise<void> => {
    await write
    if (!hasReplicas) return
    waiting ??= redis.wait(1, 0).finally(() => (waiting = undefined))
    await waiting
  }
  return { redis, kept }
}
