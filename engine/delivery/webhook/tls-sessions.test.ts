// Tests how long TLS sessions are resumed. A failure means that webhooks go to a receiver whose
// certificate has expired, or that every connection pays for a full handshake (REUSE-12).

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { Client } from 'undici'
import { systemClock } from '#base/clock'
import { createAddressGuard } from '../address-guard.ts'
import { listen } from '../testing/test-servers.ts'
import { createConnector } from './connector.ts'
import {
  type ChainLink,
  computeSessionLifetimeMs,
  sessionLimits,
  TlsSessions,
} from './tls-sessions.ts'

const read = (name: string): string =>
  readFileSync(join(import.meta.dirname, 'testdata', name), 'utf8')
const keys = { cert: read('certificate.pem'), key: read('key.pem') }
const hourMs = sessionLimits.verifiedMsMax

test('a session ends with its certificate, or after an hour (REUSE-12)', async (t) => {
  const endMs = Date.parse(new X509Certificate(keys.cert).validTo)
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const server = createServer({ ...keys, maxVersion }, ({ socket }, response) =>
      response.end((socket as TLSSocket).isSessionReused() ? 'resumed' : 'full'),
    )
    const { port } = await listen(t, server)
    for (const validMs of [10_000, 2 * hourMs]) {
      let nowMs = 0
      // OpenSSL reads the real time, so a full handshake succeeds here even after the end.
      const { connect } = createConnector({
        clock: { ...systemClock, monotonicMs: () => nowMs, wallMs: () => endMs - validMs + nowMs },
        guard: createAddressGuard(['127.0.0.1/32']),
        resolve: (_, done) => process.nextTick(done, null, [{ address: '127.0.0.1', family: 4 }]),
        certificateAuthority: keys.cert,
      })
      const lifetimeMs = Math.min(validMs, hourMs)
      const handshakes: string[] = []
      for (nowMs of [0, 1, lifetimeMs - 1, lifetimeMs]) {
        const client = new Client(`https://receiver.example:${port}`, { connect })
        handshakes.push(await (await client.request({ method: 'GET', path: '/' })).body.text())
        await client.destroy()
      }
      assert.equal(handshakes.join(), 'full,resumed,resumed,full', `${maxVersion}, ${validMs} ms`)
    }
  }
})

test('an issuer that expires first ends the session, unless it had expired already', () => {
  const format = (seconds: number): string => new Date(seconds * 1_000).toUTCString()
  const link = (seconds: number, issuerCertificate: ChainLink): ChainLink => ({
    valid_to: format(seconds),
    issuerCertificate,
  })
  const root = { valid_to: format(500) }
  Object.assign(root, { issuerCertificate: root })
  const compute = (leaf: ChainLink): number => computeSessionLifetimeMs(leaf, 100_000)
  assert.equal(compute(link(400, link(200, root))), 100_000)
  assert.equal(compute(link(400, link(50, root))), 300_000)
})

test('the oldest sessions are dropped when the sessions take too much memory', () => {
  const sessions = new TlsSessions()
  const session = { bytes: Buffer.alloc(sessionLimits.bytesMax / 2), untilMs: 1 }
  for (const key of 'abac') sessions.save(key, session)
  assert.deepEqual(
    ['a', 'b', 'c'].filter((key) => sessions.find(key, 0)),
    ['a', 'c'],
  )
})

test('a session does not keep the pool from which Node has cut it', () => {
  const sessions = new TlsSessions()
  sessions.save('a', { bytes: Buffer.from('ticket'), untilMs: 1 })
  assert.equal(sessions.find('a', 0)?.bytes.buffer.byteLength, 'ticket'.length)
})
