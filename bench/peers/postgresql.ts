// Starts the PostgreSQL server for benchmarks of Graphile Worker and DBOS. It is tuned as guides
// for busy job queues recommend, and fsync stays on.

import { startPostgres } from '../../test-cluster/rig/servers/postgresql.ts'
import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'

const settings = [
  'shared_buffers=1GB',
  'max_connections=200',
  // Make checkpoints rare, because each one is followed by full-page writes to the WAL.
  'max_wal_size=8GB',
  'checkpoint_timeout=30min',
  'wal_compression=on',
]

export async function startTunedPostgres(): Promise<ServerProcess> {
  return await startPostgres(settings)
}

export function postgresAddress(port: number): string {
  return `postgres://postgres@127.0.0.1:${port}/postgres`
}
