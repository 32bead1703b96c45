// Key rotation: re-encrypts all secrets under the current key, so that old keys can be discarded.

import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import { Keyring } from '#engine/catalog/secrets/keyring'
import {
  listEncryptedRecords,
  encryptionKeyIdOf,
  reencryptRecord,
} from '#engine/catalog/secrets/secret-records'
import { SchedulerError } from '#engine/kernel/errors'
import type { CallContext, ResourceContext } from '../request/context.ts'
import { commitChanges } from '../request/resource-calls.ts'
export interface SecretContext extends ResourceContext {
  readonly keyring: Keyring
}

/** The maximum number of records to re-encrypt in one log entry of the metadata group. */
const batchMax = 100

/** Returns the number of re-encrypted records. Throws if the node lacks a key that is needed. */
export async function reencryptAll(context: SecretContext, call: CallContext): Promise<number> {
  const { keyring, store, clock } = context
  const keyId = keyring.currentId
  if (keyId === undefined) throw keyring.createMissingKeyError()
  const endMs = clock.monotonicMs() + call.timeoutMs
  const old = (): ResourceRecord[] =>
    listEncryptedRecords(store.table)
      .filter((record) => encryptionKeyIdOf(record) !== keyId)
      .slice(0, batchMax)
  let count = 0
  for (;;) {
    const timeoutMs = endMs - clock.monotonicMs()
    if (timeoutMs <= 0) {
      const message = `${count} records were re-encrypted, and there are more: call it again`
      throw new SchedulerError('OUTCOME_UNKNOWN', message)
    }
    let changes: ResourceChange[] = []
    const write = { call: { timeoutMs }, requestId: '', method: 'ResealSecrets' } // released name
    await commitChanges(context, write, () => {
      changes = old().map((record) => {
        const { kind, key, version: expected } = record
        return { kind, key, expected, value: reencryptRecord(keyring, record) }
      })
      return changes
    })
    if (changes.length === 0) return count
    count += changes.length
  }
}
