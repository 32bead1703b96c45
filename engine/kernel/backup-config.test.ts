// Tests the validation of backup settings. A failure means that a mistake surfaces only when a
// backup is needed, or that its error message reveals a secret.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { parseBucketLocation } from './backup-config.ts'
import { parseConfig } from './config.ts'

function parse(backup: object) {
  const nodes = [{ id: 1, client: '127.0.0.1:1', peer: '127.0.0.1:2', admin: '127.0.0.1:3' }]
  const node = { id: 1, dataDirectory: '/data' }
  return parseConfig({ node, cluster: { name: 'c', nodes }, backup }, 'test').backup
}

test('mistakes are named with their fix, and secrets are not repeated', () => {
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ every: '1d' }, /backup.location: is missing/],
    [{ location: 'backups' }, /backup.location: must be an absolute path/],
    [{ location: 's3://key:SECRET@bucket' }, /backup.location: must be s3:\/\/BUCKET/],
    [{ location: '/b', every: '6' }, /backup.every: "6" has no unit/],
    [{ location: '/b', every: '0s' }, /backup.every: must be between 1s and 366d/],
    [{ keepLast: 0 }, /backup.keepLast: must be at least 1/],
    [{ encryptTo: ['AGE-SECRET-KEY-1QQQ'] }, /backup.encryptTo.0: must be a public key/],
    [{ encryptTo: [`age1${'q'.repeat(58)}`] }, /backup.encryptTo.0: must be a public key/],
    [{ s3: { endpoint: 'http://key:SECRET@127.0.0.1' } }, /backup.s3.endpoint: must be http/],
    [{ s3: { endpoint: 'http://127.0.0.1/bucket' } }, /the bucket goes in the location/],
    [{ s3: { accessKeyId: 'a' } }, /backup.s3: accessKeyId and secretAccessKeyFile go together/],
  ]
  for (const [backup, message] of cases) {
    assert.throws(() => parse(backup), message)
    assert.throws(
      () => parse(backup),
      (error: Error) => !error.message.includes('SECRET'),
    )
  }
})

test('a prefix stays below its bucket', async () => {
  assert.deepEqual(parseBucketLocation('s3://bkt'), { bucket: 'bkt', prefix: '' })
  assert.deepEqual(parseBucketLocation('s3://bkt/a/b.c/'), { bucket: 'bkt', prefix: 'a/b.c/' })
  const piece = fc.constantFrom('/', '/', '.', '..', 'a', '=', '?', '#', '%2e', ' ', '\\', '\n')
  const property = fc.property(fc.array(piece), (pieces) => {
    const found = parseBucketLocation(`s3://bkt/${pieces.join('')}`)
    if (found === undefined) return
    const path = `/bkt/${found.prefix}`
    assert.equal(new URL(`http://127.0.0.1${path}`).pathname, path)
    assert.ok(!path.includes('//'))
  })
  await fc.assert(property, { numRuns: 3_000 })
})
