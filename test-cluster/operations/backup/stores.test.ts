// Tests the backup stores against a real directory and S3 server, and encryption against the `age`
// program. A failure means that a backup is stored incorrectly, or that a partial file is accepted.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { createSecureServer } from 'node:http2'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { nextTurn, systemClock } from '#base/clock'
import { pipeThroughAge } from '#engine/cluster/backup/age-stream'
import { type BackupStore, MissingFileError } from '#engine/cluster/backup/backup-store'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { S3Client } from '#engine/cluster/backup/s3-client'
import { uploadPieceBytes } from '#engine/cluster/backup/s3-store'
import { httpServer, listen, proxyServer } from '#engine/delivery/testing/test-servers'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { debianProgram } from '#test-cluster/rig/servers/debian-packages'
import { installed } from '#test-cluster/rig/servers/installed'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { minioBucket, minioKey, buildS3Config, startMinio } from '#test-cluster/rig/servers/minio'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { startScriptedS3 } from './scripted-s3.ts'

const id = '20261127T132600Z-1a2b3c4d'

/** Builds content that never repeats, so that a misplaced part is noticed. */
function contentOf(bytes: number): Buffer {
  const words = Uint32Array.from({ length: Math.ceil(bytes / 4) }, (_, at) => at)
  return Buffer.from(words.buffer, 0, bytes)
}

async function* chunksOf(content: Buffer, failure?: Error): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < content.length; at += 300_001) yield content.subarray(at, at + 300_001)
  if (failure !== undefined) await Promise.reject(failure)
}

async function conforms(store: BackupStore): Promise<void> {
  assert.deepEqual(await store.folders(), [])
  await store.prepare(id)
  const large = contentOf(uploadPieceBytes + 5)
  await assert.rejects(store.write(id, 'f', chunksOf(large, new Error('cut off'))), /cut off/)
  assert.deepEqual(await store.files(id), [])
  await assert.rejects(buffer(store.read(id, 'f')), MissingFileError)
  for (const bytes of [0, 1, uploadPieceBytes, large.length]) {
    const content = large.subarray(0, bytes)
    await store.write(id, 'f', chunksOf(content))
    await store.discardUnfinished(id)
    assert.deepEqual(await store.files(id), [{ name: 'f', bytes }])
    assert.ok((await buffer(store.read(id, 'f'))).equals(content), `${bytes} bytes`)
  }
  assert.deepEqual(await store.folders(), [id])
  await store.remove(id, 'f')
  await store.remove(id, 'f')
  await store.discardUnfinished(id)
  assert.deepEqual(await store.folders(), [])
}

test('a directory stores files whole or not at all (BACKUP-1)', (t) =>
  conforms(new DirectoryStore(temporaryDirectory(t))))

test('a hung directory takes one thread, and its calls time out (BACKUP-10)', async (t) => {
  const mkfifo = await orSkip(t, installed('mkfifo'))
  if (mkfifo === undefined) return
  const location = temporaryDirectory(t)
  const timeouts: (() => void)[] = []
  const after = (_: number, act: () => void) => (timeouts.push(act), { cancel: () => {} })
  const store = new DirectoryStore(location, { ...systemClock, after })
  // Opening a named pipe blocks until its other end is opened.
  execFileSync(mkfifo, [join(location, 'pipe')])
  const reads = Array.from({ length: 70 }, () => buffer(store.read('', 'pipe')))
  const ended = Promise.allSettled(reads)
  try {
    for (let calls = 0; calls < 20; calls += 1) await stat(location)
    for (const act of timeouts) act()
    for (const read of reads) await assert.rejects(read, /has not answered/)
  } finally {
    closeSync(openSync(join(location, 'pipe'), 'w'))
    await ended
  }
})

test('a bucket does too, and its refusals say what to do', { timeout: 240_000 }, async (t) => {
  const server = await serverFor(t, startMinio)
  if (server === undefined) return
  const s3 = buildS3Config(server)
  const store = openBackupStore(`s3://${minioBucket}/a=1/b`, s3)
  await conforms(store)

  const client = new S3Client(minioBucket, s3, {})
  const uploads = async (): Promise<number> => {
    const { body } = await client.send({ method: 'GET', key: '', query: { uploads: '' } })
    return body.toString().split('<Upload>').length - 1
  }
  assert.equal(await uploads(), 0, 'the write that was cut off aborted its upload')
  for (const key of [`a=1/b/${id}/shard-00001.part`, 'another/file']) {
    await client.send({ method: 'POST', key, query: { uploads: '' } })
  }
  await store.discardUnfinished(id)
  assert.equal(await uploads(), 1, "a dead node's upload is aborted, and no other")

  const list = { method: 'GET', key: '' } as const
  const withEnvironment = (env: Record<string, string>) =>
    new S3Client(minioBucket, { addressing: 'path' }, { AWS_ENDPOINT_URL: s3.endpoint, ...env })
  const AWS_ACCESS_KEY_ID = minioKey.id
  await withEnvironment({ AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY: minioKey.secret }).send(list)
  await assert.rejects(withEnvironment({}).send(list), /there are no S3 credentials/)
  await assert.rejects(
    withEnvironment({ AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY: 'wrong' }).send(list),
    /403 SignatureDoesNotMatch.*check the secret/,
  )
  await assert.rejects(openBackupStore('s3://absent', s3).folders(), /create the bucket/)
  assert.throws(
    () => new S3Client(minioBucket, { addressing: 'path' }, {}),
    /set backup.s3.endpoint/,
  )
})

test('redirects are not followed (BACKUP-11), and passing failures are retried', async (t) => {
  const failedLate = '<Error><Code>InternalError</Code></Error>'
  const { client, paths } = await startScriptedS3(t, [
    [307, ''],
    [503, ''],
    [200, failedLate],
    [200, 'ok'],
  ])
  await assert.rejects(client.send({ method: 'GET', key: 'k' }), /was refused: 307/)
  assert.equal(String((await client.send({ method: 'POST', key: 'k' })).body), 'ok')
  assert.deepEqual(paths, Array(4).fill('/bkt/k'))
})

test('backup.s3.proxy leads to a server that the node cannot resolve', async (t) => {
  const server = await httpServer(t, ({ headers }, response) => response.end(headers.host))
  const open = await proxyServer(t, server.port)
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  const proxy = open.url.replace('//', '//me:hush@')
  const client = new S3Client(
    'bkt',
    { endpoint: 'http://s3.test:9000', addressing: 'path', proxy },
    env,
  )
  assert.equal(String((await client.send({ method: 'GET', key: 'k' })).body), 's3.test:9000')
  assert.deepEqual(open.asked, [`s3.test:9000 Basic ${btoa('me:hush')}`])
})

test('a server that prefers HTTP/2 is asked over HTTP/1.1, also through a proxy', async (t) => {
  const folder = join(import.meta.dirname, '../../rig/testdata')
  const authorityFile = join(folder, 'localhost.pem')
  const keys = { cert: await readFile(authorityFile), key: await readFile(join(folder, 'key.pem')) }
  const server = createSecureServer({ ...keys, allowHTTP1: true }, ({ httpVersion }, response) =>
    response.end(httpVersion),
  )
  const { port } = await listen(t, server)
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  const direct = {
    endpoint: `https://localhost:${port}`,
    addressing: 'path',
    authorityFile,
  } as const
  for (const config of [direct, { ...direct, proxy: (await proxyServer(t, port)).url }]) {
    const { body } = await new S3Client('bkt', config, env).send({ method: 'GET', key: 'k' })
    assert.equal(String(body), '1.1')
  }
})

test('a listing is read to its last page, and a web page is none', async (t) => {
  const page = (name: string, more = '') =>
    [
      200,
      `<ListBucketResult><CommonPrefixes><Prefix>${name}/</Prefix></CommonPrefixes>${more}`,
    ] as const
  const more =
    '<IsTruncated>true</IsTruncated><NextContinuationToken>a+&amp;</NextContinuationToken>'
  const { store, paths } = await startScriptedS3(t, [page('a', more), page('b'), [200, '<html>']])
  assert.deepEqual(await store.folders(), ['a', 'b'])
  assert.match(paths[1] ?? '', /continuation-token=a%2B%26$/)
  await assert.rejects(store.folders(), /does not answer as S3/)
})

test('encryption passes on failures, and never passes a shortened file', async () => {
  const identities = [await generateX25519Identity()]
  const recipients = await Promise.all(identities.map(identityToRecipient))
  const content = contentOf(1 << 20)
  const file = await buffer(pipeThroughAge({ recipients }, chunksOf(content)))
  assert.ok((await buffer(pipeThroughAge({ identities }, chunksOf(file)))).equals(content))
  const shortened = chunksOf(file.subarray(0, -(65_536 + 16)))
  await assert.rejects(buffer(pipeThroughAge({ identities }, shortened)), { name: 'AgeError' })
  const failing = chunksOf(content, new Error('cut off'))
  await assert.rejects(buffer(pipeThroughAge({ recipients }, failing)), /cut off/)
  const mistyped = pipeThroughAge({ identities: [`${identities[0]}Q`] }, chunksOf(file))
  await assert.rejects(buffer(mistyped), { message: 'a key in the identity file is mistyped' })
})

test('an abandoned encryption has stopped reading when it returns', async () => {
  const recipients = [await identityToRecipient(await generateX25519Identity())]
  let isReading = true
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield Buffer.alloc(100_000)
    } finally {
      // Close slowly, as a snapshot's iterator does.
      for (let turns = 0; turns < 100; turns += 1) await nextTurn(systemClock)
      isReading = false
    }
  }
  const output = pipeThroughAge({ recipients }, endless())
  await output.next()
  await output.return(undefined)
  assert.equal(isReading, false)
})

test('the program age opens what is encrypted to its key', { timeout: 240_000 }, async (t) => {
  const age = await orSkip(t, debianProgram('age', { versionMin: '1.0' }))
  if (age === undefined) return
  const cwd = temporaryDirectory(t)
  const run = (name: string, ...args: string[]): string =>
    execFileSync(join(age.path, '..', name), args, { cwd, stdio: 'pipe' }).toString()
  run('age-keygen', '-o', 'key')
  const other = await identityToRecipient(await generateX25519Identity())
  const recipients = [other, run('age-keygen', '-y', 'key').trim()]
  const content = contentOf(700_000)
  writeFileSync(join(cwd, 'f.age'), await buffer(pipeThroughAge({ recipients }, chunksOf(content))))
  run('age', '--decrypt', '-i', 'key', '-o', 'f', 'f.age')
  assert.ok((await readFile(join(cwd, 'f'))).equals(content))
})
