// Tests whose declarations the server applies again in a rollback. A failure means that a caller
// who has lost its rights still changes resources, or that a rollback restores nothing.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildDeclarationKey, encodeDeclaration } from '#engine/catalog/declaration-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { wholeMessage } from '#proto'
import { encodeKey, subjectCodec } from '../access/access-records.ts'
import { DeclarationApplier, declarationLimits } from './waiting-declarations.ts'

const grantsOf = (role: 'ROLE_ADMIN' | 'ROLE_EDITOR') => [{ role, namespace: 'default' }]

/** Returns whether an admin's declaration is applied once its workers are alone. */
async function isApplied(actor: string, state?: 'replaced'): Promise<boolean> {
  const [store, clock] = [new SoloTable(), new FrozenClock()]
  const put = (kind: ResourceChange['kind'], key: string, value: Uint8Array) => {
    const changes = [{ kind, key, value, expected: 'absent' }] as const
    assert.ok(store.table.apply({ changes, requestHash: 0, atMs: clock.wallMs() }).ok)
  }
  const shown = { ...wholeMessage('ApiKey'), grants: grantsOf('ROLE_ADMIN') }
  const key = { shown, hash: new Uint8Array(), nonce: new Uint8Array() }
  const expireTime = { seconds: '1', nanos: 0 }
  put('apiKey', 'valid', encodeKey(key))
  put('apiKey', 'expired', encodeKey({ ...key, shown: { ...shown, expireTime } }))
  put('subject', 'admin', subjectCodec.encode({ grants: grantsOf('ROLE_ADMIN') }))
  put('subject', 'demoted', subjectCodec.encode({ grants: grantsOf('ROLE_EDITOR') }))
  const names = { namespace: 'default', application: 'shop', revision: '1' }
  const facts = { ...names, actor, state, isAdmin: true, isAhead: false }
  const request = wholeMessage('DeclareApplicationRequest')
  put('declaration', buildDeclarationKey(facts), encodeDeclaration(facts, request))

  let wasApplied = false
  const labels = { 'schedd/application': 'shop', 'schedd/revision': '1' }
  const [job] = new DeclarationApplier({
    store,
    clock,
    view: new ResourceView(store),
    leads: () => true,
    warn() {},
    workers: async () => [{ namespace: 'default', labels }],
    async declare() {
      wasApplied = true
      return { changes: [] }
    },
  } as never).backgroundJobs()
  await job?.run()
  clock.pass(declarationLimits.aloneMs)
  await job?.run()
  return wasApplied
}

test('RESOURCE-9: a replaced declaration is applied only if its caller still has the role', async () => {
  for (const actor of ['key/root', 'key/valid', 'user/admin'])
    assert.equal(await isApplied(actor, 'replaced'), true, actor)
  for (const actor of ['key/revoked', 'key/expired', 'user/demoted'])
    assert.equal(await isApplied(actor, 'replaced'), false, actor)
})

test("RESOURCE-9: a waiting declaration outlasts its deploy step's key", async () => {
  assert.equal(await isApplied('key/expired'), true)
})
