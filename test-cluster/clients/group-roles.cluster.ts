// Tests groups with a key that has only the worker role. A failure means that a worker cannot read
// the results that it waited for, or that a job counts as complete although it was not allowed to
// start its children.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { all, application, job } from '#sdk'
import { RealNode, rootKey } from '../conformance/real-node.ts'
import { clientFor } from '../rig/cluster-fixture.ts'

test('the role worker reads results, and starts no jobs', async (t) => {
  const { cluster, admin } = await RealNode.start(t)
  const namespace = 'shop'
  await admin.namespaces.create({ namespace })
  const grants = [{ namespace, role: 'ROLE_WORKER' as const }]
  const { key } = await admin.call('CreateApiKey', { apiKey: { grants } })
  const clientOf = (apiKey: string) =>
    clientFor(t, cluster, { apiKey, namespace, deadlineMs: 60_000 })
  const part = job('part', { run: () => 7 })
  const last = job('last', { run: (_: void, { awaited }) => awaited.result(part, '#0') })
  const starter = job('starter', {
    retry: { after: [] },
    run: (_: void, { start }) => void start(part.with()),
  })
  const app = application({ name: 'shop', jobs: [part, last, starter], client: clientOf(key) })
  await using _worker = await app.start({ declare: false, onHandlerError() {} })
  app.use(clientOf(rootKey))
  assert.equal(await (await all([part.with()]).next(last.with()).enqueue()).result(), 7)
  await assert.rejects((await starter.enqueue()).result(), {
    name: 'JobFailed',
    message: /editor/i,
  })
})
