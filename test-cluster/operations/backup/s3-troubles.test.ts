// Tests the S3 store with a faulty server. A failure means that a brief outage aborts a restore, an
// interrupted upload counts as stored, or one backup in cold storage hides all others.
// Run: slow

import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { describeBackup } from '#engine/cluster/backup/backup-listing'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { uploadPieceBytes } from '#engine/cluster/backup/s3-store'
import { noAnswer, startScriptedS3 } from './scripted-s3.ts'

const id = '20261127T132600Z-1a2b3c4d'

test('a store that may retry for long outlasts more than a few failures', async (t) => {
  const slowDown = [503, '<Error><Code>SlowDown</Code></Error>'] as const
  const { s3 } = await startScriptedS3(t, [...Array(4).fill(slowDown), [200, 'ok']])
  assert.equal(String(await buffer(openBackupStore('s3://my_bkt', s3, 60_000).read(id, 'f'))), 'ok')
})

test('an upload is complete only by its result, or by the size of the object', async (t) => {
  const content = Buffer.alloc(uploadPieceBytes + 1)
  const upload = (size: number): (readonly [number, string])[] => [
    [200, '<UploadId>u</UploadId>'],
    [200, ''],
    [200, ''],
    [200, '   '],
    [404, '<Error><Code>NoSuchUpload</Code></Error>'],
    [200, `<ListBucketResult><Contents><Key>${id}/f</Key><Size>${size}</Size></Contents>`],
  ]
  const { s3, headers } = await startScriptedS3(t, [
    ...upload(content.length),
    ...upload(1),
    [204, ''],
  ])
  const store = openBackupStore('s3://bkt', { ...s3, serverSideEncryption: 'AES256' })
  await store.write(id, 'f', [content])
  const asked = headers.map((sent) => sent['x-amz-server-side-encryption'])
  assert.deepEqual(asked, ['AES256', ...Array(5).fill(undefined)])
  await assert.rejects(store.write(id, 'f', [content]), /NoSuchUpload/)
})

test('a backup in cold storage does not fail the list', async (t) => {
  const cold = [403, '<Error><Code>InvalidObjectState</Code></Error>'] as const
  const { store } = await startScriptedS3(t, [cold, cold, cold])
  assert.equal(await describeBackup(store, id), undefined)
})

test('a small upload without a response is repeated within seconds', async (t) => {
  const { store, paths } = await startScriptedS3(t, [
    [noAnswer, ''],
    [200, ''],
  ])
  const startedMs = performance.now()
  await store.write(id, 'f', [Buffer.from('entries')])
  assert.equal(paths.length, 2)
  assert.ok(performance.now() - startedMs < 10_000, 'the archive promises ten seconds')
})

test('requests share connections, even through different stores', async (t) => {
  const { s3, ports } = await startScriptedS3(
    t,
    Array.from({ length: 10 }, () => [200, '']),
  )
  for (let i = 0; i < 10; i += 1) await openBackupStore('s3://bkt', s3).write(id, 'f', [])
  assert.ok(ports.size <= 2, `${ports.size} connections`)
})

test("a node with a wrong clock signs with the server's time", async (t) => {
  for (const aheadMs of [1_200_000, -172_800_000]) {
    const { store } = await startScriptedS3(t, [[200, 'ok']], aheadMs)
    assert.equal(String(await buffer(store.read(id, 'f'))), 'ok')
  }
})
