// What was sealed under an old key is sealed under the present one, so that the old can be thrown
// away.
// Owns: the walk over all records.  Does not: change what they hold.

import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import { resealed, sealedUnder } from '#engine/catalog/secrets/secret-records'
import { SchedulerError } from '#engine/kernel/errors'
import { change } from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import type { SecretContext } from './secret-name.ts'

/** Records in one change of the directory. */
const resealedAtOnceMax = 100

/** How many there were. Throws when the node has no key to seal with, or lacks an old one. */
export async function reencryptAll(context: SecretContext, call: CallContext): Promise<number> {
  const { keyring, door, clock } = context
  const keyId = keyring.currentId
  if (keyId === undefined) throw keyring.lacksKey()
  const endMs = clock.monotonicMs() + call.timeoutMs
  const old = (): ResourceRecord[] =>
    (['secret', 'credential'] as const)
      .flatMap((kind) => door.table.list(kind))
      .filter((record) => sealedUnder(record) !== keyId)
      .slice(0, resealedAtOnceMax)
  let count = 0
  for (;;) {
    const timeoutMs = endMs - clock.monotonicMs()
    if (timeoutMs <= 0) {
      const message = `${count} records were sealed anew, and there are more: call it again`
      throw new SchedulerError('OUTCOME_UNKNOWN', message)
    }
    let changes: ResourceChange[] = []
    const write = { call: { timeoutMs }, requestId: '', method: 'ResealSecrets' }
    await change(context, write, () => {
      changes = old().map((record) => {
        const { kind, key, version: expected } = record
        return { kind, key, expected, value: resealed(keyring, record) }
      })
      return changes
    })
    if (changes.length === 0) return count
    count += changes.length
  }
}
