// A real S3 server for tests, which checks signatures: MinIO on loopback, with one bucket.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { S3Config } from '#engine/kernel/backup-config'
import { freePorts } from '#engine/kernel/free-ports'
import { condaProgram } from './conda-packages.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

export const minioBucket = 'backups'
export const minioKey = { id: 'test-key', secret: 'test/secret+of-the-key' } as const

/** MinIO refuses to serve on its console's default port, even if the console is off. */
const consolePort = 13_333

/** Starts MinIO. Its objects survive a crash. */
export async function startMinio(): Promise<ServerProcess> {
  const file = await condaProgram('minio', { package: 'minio-server' })
  const port = (await freePorts(2)).find((each) => each !== consolePort) ?? 0
  const folder = serverFolder('minio')
  // MinIO treats a folder that exists at its first start as a bucket.
  mkdirSync(join(folder, 'data', minioBucket), { recursive: true })
  writeFileSync(join(folder, 'secret'), `${minioKey.secret}\n`, { mode: 0o600 })
  const args = ['server', '--address', `127.0.0.1:${port}`, '--certs-dir', 'certs', 'data']
  const env = {
    HOME: folder,
    MINIO_ROOT_USER: minioKey.id,
    MINIO_ROOT_PASSWORD: minioKey.secret,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
  }
  const isUp = (): Promise<boolean> =>
    fetch(`http://127.0.0.1:${port}/minio/health/cluster`).then(
      (answer) => answer.arrayBuffer().then(() => answer.ok),
      () => false,
    )
  const server = new ServerProcess({ port, folder, command: { file, args, env }, isUp })
  await server.start()
  return server
}

/** The section `backup.s3` for this server. */
export function buildS3Config({ port, folder }: ServerProcess): S3Config {
  return {
    endpoint: `http://127.0.0.1:${port}`,
    addressing: 'path',
    accessKeyId: minioKey.id,
    secretAccessKeyFile: join(folder, 'secret'),
  }
}
