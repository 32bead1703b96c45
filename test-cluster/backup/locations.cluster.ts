// Tests which backup locations a caller may list. A failure means that whoever may view a cluster
// can browse other buckets with the nodes' S3 key.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor } from '../rig/cluster-fixture.ts'
import { minioBucket, buildS3Config, startMinio } from '../servers/minio.ts'
import { serverFor } from '../servers/server-for.ts'

test('a viewer lists backups in no other bucket', { timeout: 240_000 }, async (t) => {
  const minio = await serverFor(t, startMinio)
  if (minio === undefined) return
  mkdirSync(join(minio.folder, 'data', 'others'))
  const root = 'root'.repeat(10)
  const rootKeyFile = join(temporaryDirectory(t), 'root.key')
  writeFileSync(rootKeyFile, root)
  const cluster = await clusterFor(t, { nodes: 1, shards: 1, access: { rootKeyFile } })
  const own = `s3://${minioBucket}/prod`
  const { configPath } = cluster.process(1)
  const config = JSON.parse(readFileSync(configPath, 'utf8')) as object
  const backup = { location: own, s3: buildS3Config(minio) }
  writeFileSync(configPath, JSON.stringify({ ...config, backup }))
  await cluster.start()
  const operator = clientFor(t, cluster, { apiKey: root })
  const apiKey = { grants: [{ role: 'ROLE_VIEWER' as const }] }
  const { key } = await operator.call('CreateApiKey', { apiKey })
  const viewer = clientFor(t, cluster, { apiKey: key })

  for (const location of ['', own, `${own}/`, `${own}/weekly`]) {
    await viewer.call('ListBackups', { location })
  }
  for (const location of ['s3://others', `s3://${minioBucket}`, `${own}-old`]) {
    await operator.call('ListBackups', { location })
    await assert.rejects(viewer.call('ListBackups', { location }), { code: 'PERMISSION_DENIED' })
  }
})
