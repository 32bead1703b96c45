// Tests the certificates that nodes issue for themselves. A failure means that the nodes of a
// cluster created by `schedd init` lose contact after ninety days, or when the CA changes.
// Run: slow

import assert from 'node:assert/strict'
import { generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { defined } from '#base/assert'
import type { Timer } from '#base/clock'
import { parseConfig } from '#engine/kernel/config'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { type TlsMaterial, NodeCertificate, parseCertificateNode } from './node-certificate.ts'
import { lifeMs, openIssuer, renewAfterMs } from './own-issuer.ts'
import { dayMs, newKey, toPem, signAuthority } from './x509.ts'

class HandClock extends FrozenClock {
  fire: () => void = () => {}

  override after(_: number, act: () => void): Timer {
    this.fire = act
    return { cancel: () => {} }
  }
}

async function open(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-issuer-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const [authorityFile, authorityKeyFile] = [join(directory, 'pem'), join(directory, 'key')]
  const clock = new HandClock()
  const addAuthority = async (key: KeyObject): Promise<X509Certificate> => {
    const pem = await signAuthority(key, { cluster: 'prod', nowMs: clock.wall, days: 3_650 })
    appendFileSync(authorityFile, pem)
    writeFileSync(authorityKeyFile, toPem(key))
    return new X509Certificate(pem)
  }
  const authority = await addAuthority(newKey())
  const nodes = [{ id: 7, client: '[fd00::1]:1', peer: 'p:2', admin: '10.0.0.1:3' }]
  const settings = {
    node: { id: 7, dataDirectory: directory },
    cluster: { name: 'prod', nodes },
    tls: { authorityFile, authorityKeyFile, names: ['lb.example.com'] },
  }
  const config = parseConfig(settings, 'test')
  const tls = defined(config.tls, 'it is set')
  return { clock, tls, authority, addAuthority, issuer: await openIssuer(config, tls, clock) }
}

const parse = ({ certificate }: TlsMaterial): X509Certificate => new X509Certificate(certificate)

test('a node issues a certificate for its id and its hosts', async (t) => {
  const { issuer, authority } = await open(t)
  const own = parse(issuer.first)
  assert.ok(own.checkIssued(authority))
  assert.ok(own.verify(authority.publicKey))
  assert.equal(parseCertificateNode(own.subjectAltName, 'prod'), 7)
  for (const address of ['fd00::1', '10.0.0.1']) assert.equal(own.checkIP(address), address)
  assert.equal(own.checkHost('lb.example.com'), 'lb.example.com')
})

test('it is renewed after a third of its life, and the ports are told (TLS-3)', async (t) => {
  const { issuer, clock, tls } = await open(t)
  const warn = (message: string): never => assert.fail(message)
  const certificate = new NodeCertificate(
    tls,
    { cluster: 'prod', node: 7 },
    { clock, warn, issuer },
  )
  const renewal = new Promise<TlsMaterial>((resolve) => certificate.watch(resolve))
  clock.wall += renewAfterMs - 1_000
  assert.deepEqual(await issuer.renewed(issuer.first), issuer.first)
  clock.wall += 1_000
  assert.notDeepEqual(await issuer.renewed(issuer.first), issuer.first)
  clock.fire()
  const renewed = await renewal
  assert.equal(renewed.endsMs, clock.wall + lifeMs)
  assert.notDeepEqual(renewed.privateKey, issuer.first.privateKey)
  // A clock that is ahead must not make a certificate that the others take for not yet valid.
  assert.equal(parse(renewed).validFrom, parse(issuer.first).validFrom)
})

test('under an old CA, a certificate stays short enough for browsers', async (t) => {
  const { issuer, clock } = await open(t)
  clock.wall += 740 * dayMs
  const { validFromDate: from, validToDate: to } = parse(await issuer.renewed(issuer.first))
  assert.ok(to.getTime() - from.getTime() <= 398 * dayMs)
  assert.ok(from.getTime() < clock.wall - 100 * dayMs, 'it allows for a clock that is ahead')
})

test('a certificate from a clock that was a year fast is replaced once the clock is right', async (t) => {
  const { issuer, clock } = await open(t)
  clock.wall += 740 * dayMs
  const tooNew = await issuer.renewed(issuer.first)
  clock.wall -= 740 * dayMs
  assert.ok(parse(tooNew).validFromDate.getTime() > clock.wall)
  assert.ok(parse(await issuer.renewed(tooNew)).validFromDate.getTime() <= clock.wall)
})

test('a new CA signs as soon as its key is there; a key of none is refused', async (t) => {
  const { issuer, tls, addAuthority } = await open(t)
  const next = await addAuthority(generateKeyPairSync('ed25519').privateKey)
  assert.ok(parse(await issuer.renewed(issuer.first)).verify(next.publicKey))
  writeFileSync(tls.authorityKeyFile ?? '', toPem(newKey()))
  await assert.rejects(issuer.renewed(issuer.first), /tls\.authorityKeyFile: .* of no certificate/)
})
