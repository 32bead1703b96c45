// Tests how errors become statuses. A failure means that a client gives up on a call that another
// node could answer, or keeps repeating one that has hit a bug.

import assert from 'node:assert/strict'
import test from 'node:test'
import { status } from '@grpc/grpc-js'
import { temporaryStore } from '#engine/testing/solo-shard'
import { toRichStatus } from './status.ts'

test('a call that outlasts the store of its node may be tried again', async (t) => {
  const store = await temporaryStore(t)
  await store.close()
  assert.throws(
    () => store.get(Buffer.from('key')),
    (error) => {
      const { code, details } = toRichStatus(error)
      assert.equal(code, status.DEADLINE_EXCEEDED)
      assert.partialDeepStrictEqual(details, [{ metadata: { try_again: 'sameRequestId' } }])
      return true
    },
  )
  assert.equal(toRichStatus(new TypeError('a bug')).code, status.INTERNAL)
})
