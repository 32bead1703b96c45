// Tests the registry of broker connections. A failure means that messages still go to a
// connection's previous broker, a credential reaches a forbidden host, or every message opens a new
// connection.

import assert from 'node:assert/strict'
import test from 'node:test'
import { systemClock } from '#base/clock'
import type { DecryptedCredential } from '#engine/catalog/secrets/secret-source'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { apiCodec, type MessageInputs } from '#proto'
import { ConnectionRegistry } from './connection-registry.ts'

const kind = 'CONNECTION_KIND_REDIS'

async function put(store: SoloTable, message: MessageInputs['Connection']): Promise<void> {
  const connection = { namespace: 'default', connectionId: 'a', kind, ...message } as const
  const value = apiCodec('Connection').encode(connection)
  const key = 'default/a'
  const expected = store.table.get('connection', key) === undefined ? 'absent' : 'any'
  await store.change({
    changes: [{ kind: 'connection', key, expected, value }],
    requestHash: 0,
    atMs: 1,
  })
}

function bookOf(credentials: Record<string, DecryptedCredential> = {}) {
  const store = new SoloTable()
  const allowed = { networks: ['127.0.0.0/8'] }
  const book = new ConnectionRegistry({
    clock: systemClock,
    resources: () => store.table,
    allowNetworks: () => allowed.networks,
    secrets: { credential: (_, id) => credentials[id] },
    warn: () => {},
  })
  return { store, book, allowed }
}

test('settings are the same object until something about them changes (BROKER-7)', async () => {
  const { store, book, allowed } = bookOf()
  assert.equal(book.settingsOf('default', 'a'), 'there is no connection default/a')
  await put(store, { addresses: ['127.0.0.1:1'] })
  const first = book.settingsOf('default', 'a')
  assert.equal(typeof first, 'object')
  await put(store, { addresses: ['127.0.0.1:1'], description: 'another' })
  assert.equal(book.settingsOf('default', 'a'), first)
  await put(store, { addresses: ['127.0.0.1:2'] })
  const second = book.settingsOf('default', 'a')
  assert.notEqual(second, first)
  allowed.networks = [...allowed.networks]
  assert.equal(book.settingsOf('default', 'a'), second)
  allowed.networks = []
  assert.notEqual(book.settingsOf('default', 'a'), second, 'its connection is opened again')
})

test('a credential goes only where it may, and only if a broker can use it', async () => {
  const basic = { type: 'basic', username: 'u', password: 'p' } as const
  const { store, book } = bookOf({
    inner: { allowedHosts: ['*.internal', '127.0.0.1'], material: basic },
    other: { allowedHosts: ['elsewhere'], material: basic },
    header: { allowedHosts: [], material: { type: 'header', name: 'x', value: 'y' } },
  })
  const settingsWith = async (credential: string) => {
    await put(store, { addresses: ['127.0.0.1:1', 'mq.internal:1'], credential })
    const settings = book.settingsOf('default', 'a')
    return typeof settings === 'string' ? settings : JSON.stringify(settings.credential)
  }
  assert.equal(await settingsWith('inner'), JSON.stringify(basic))
  assert.match(await settingsWith('other'), /must not be sent to 127\.0\.0\.1/)
  assert.match(await settingsWith('header'), /which no broker takes/)
  assert.match(await settingsWith('none'), /there is no credential none/)
})
