// Tests the warnings about backup settings. A failure means that a configuration passes its check
// although its backups would fail or could not be restored.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateHybridIdentity, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { backupSchema } from '#engine/kernel/backup-config'
import {
  assertOneKindOfKey,
  listBackupFileWarnings,
  listRecipientWarnings,
} from './backup-warnings.ts'

test('hardware-only keys cause a warning', () => {
  const of = (...encryptTo: string[]): string =>
    listRecipientWarnings({ ...backupSchema.parse({}), encryptTo }).join()
  assert.equal(of() + of('age1xy', 'age1tag1xy') + of('age1pq1xy', 'age1tagpq1xy'), '')
  assert.match(of('age1tag1xy'), /only hardware keys/)
})

test('a mix of post-quantum and classic keys can be read, but stops a node', async () => {
  const classic = await identityToRecipient(await generateX25519Identity())
  const postQuantum = await identityToRecipient(await generateHybridIdentity())
  assertOneKindOfKey(backupSchema.parse({ encryptTo: [postQuantum, postQuantum] }))
  const mixed = backupSchema.parse({ encryptTo: [postQuantum, classic] })
  assert.throws(() => assertOneKindOfKey(mixed), /use one kind/)
})

test('a missing backup location or secret causes a warning', () => {
  const of = (backup: object): string => listBackupFileWarnings(backupSchema.parse(backup)).join()
  const s3 = { accessKeyId: 'id', secretAccessKeyFile: import.meta.filename }
  assert.equal(of({ location: 's3://bucket', s3 }), '')
  assert.match(of({ location: '/no/such/place' }), /backup.location, .* \(ENOENT\)/)
  assert.match(of({ s3: { ...s3, secretAccessKeyFile: '/no/file' } }), /secretAccessKeyFile, /)
})
