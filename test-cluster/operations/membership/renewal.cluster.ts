// Checks that running nodes use their renewed certificates. Otherwise they would lose contact when
// the old certificate expires or its CA is removed (TLS-3).

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { lifeMs, renewAfterMs } from '#engine/cluster/tls/own-issuer'
import { newKey, toPem, signAuthority } from '#engine/cluster/tls/x509'
import { hostAndPort } from '#engine/kernel/addresses'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'

const hook = join(import.meta.dirname, '../../rig/clock-file-hook.ts')
const patiently = { timeoutMs: 90_000, everyMs: 500 }

async function newAuthority() {
  const key = newKey()
  const pem = await signAuthority(key, { cluster: 'c', nowMs: Date.now(), days: 3_650 })
  return { pem, key: toPem(key), publicKey: new X509Certificate(pem).publicKey }
}

async function shownAt(address: string, ca: string): Promise<X509Certificate> {
  const socket = connect({ ...hostAndPort(address), ca })
  await once(socket, 'secureConnect')
  const { raw } = socket.getPeerCertificate()
  socket.destroy()
  return new X509Certificate(raw)
}

test('running nodes renew their certificates', { timeout: 400_000 }, async (t) => {
  const folder = temporaryDirectory(t)
  const [authorityFile, authorityKeyFile] = [join(folder, 'ca.pem'), join(folder, 'ca.key')]
  const clockFile = join(folder, 'clock')
  const [old, next] = [await newAuthority(), await newAuthority()]
  writeFileSync(authorityFile, old.pem)
  writeFileSync(authorityKeyFile, old.key, { mode: 0o600 })
  writeFileSync(clockFile, '0')
  const cluster = await clusterFor(t, {
    nodes: 2,
    shards: 2,
    replicationFactor: 1,
    tls: () => ({ authorityFile, authorityKeyFile }),
    env: { SCHEDD_TEST_CLOCK_FILE: clockFile },
    execArguments: ['--import', hook],
  })
  await cluster.start()
  const addresses = cluster.nodes.flatMap(({ client, admin }) => [client, admin])
  const allShow = (what: string, fits: (shown: X509Certificate) => boolean) => {
    const ask = async (): Promise<true | string> => {
      const shown = await Promise.all(addresses.map((one) => shownAt(one, old.pem + next.pem)))
      return shown.every(fits) || shown.map(({ validTo }) => validTo).join()
    }
    return eventually(what, ask, patiently)
  }
  const setAhead = (ms: number): void => {
    writeFileSync(clockFile, String(ms))
    for (const node of cluster.processes) node.signal('SIGUSR2')
  }
  const lastsBeyond = (ms: number) => (shown: X509Certificate) => Date.parse(shown.validTo) > ms

  await t.test('after a third of their life', async () => {
    const firstEndMs = Date.now() + lifeMs
    writeFileSync(authorityFile, old.pem + next.pem)
    setAhead(renewAfterMs + 1_000)
    await allShow('the renewal', lastsBeyond(firstEndMs + renewAfterMs / 2))
  })

  await t.test('with the key of another CA', async () => {
    writeFileSync(authorityKeyFile, next.key)
    await allShow('the new CA', (shown) => shown.verify(next.publicKey))
  })

  // The returning node trusts only the new CA, so the running node must use its new certificate as
  // both client and server.
  await t.test('a node that was down past its end comes back', async () => {
    writeFileSync(authorityFile, next.pem)
    await cluster.process(2).kill()
    setAhead(3 * lifeMs)
    await cluster.restart(2)
    await allShow('the renewal', lastsBeyond(Date.now() + 3 * lifeMs))
    const tls = { authority: readFileSync(authorityFile, 'utf8') }
    const client = clientFor(t, cluster, { tls, deadlineMs: 60_000 })
    await client.queues.create({ queueId: 'after' })
    const areAlive = async (): Promise<true | string> => {
      const { nodes } = await client.call('GetClusterStatus', {})
      return nodes.filter(({ alive }) => alive).length === 2 || 'one is not'
    }
    await eventually('both nodes are alive', areAlive, patiently)
    assert.equal(cluster.process(1).starts, 1)
  })
})
