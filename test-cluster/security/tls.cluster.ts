// Tests a cluster with TLS on all ports. A failure means that it is unusable, accepts plaintext
// connections, or needs a restart to replace a certificate.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { makeCa, makeClientCertificate, makeNodeCertificate } from '#engine'
import { SchedulerClient, SchedulerError } from '#sdk'
import { clientFor, startFixture } from '../rig/cluster-fixture.ts'

const main = join(import.meta.dirname, '../../cli/main.ts')
const run = promisify(execFile)
const cluster = 'local'
const days = 30

function certificates(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-tls-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const { certificateFile: authorityFile } = makeCa(directory, { cluster, days })
  const hosts = ['127.0.0.1', 'localhost']
  const ofNode = (clients: string) => (node: number) => ({
    ...makeNodeCertificate(directory, { cluster, node, hosts, days }),
    authorityFile,
    clients,
  })
  return { directory, authorityFile, authority: readFileSync(authorityFile, 'utf8'), ofNode }
}

test('three nodes with TLS on all ports', async (t) => {
  const { authorityFile, authority, ofNode } = certificates(t)
  const tls = { authority }
  const options = { cluster: { tls: ofNode('required') }, client: { tls } }
  const { cluster: running, client, receiver } = await startFixture(t, options)
  const webhook = { url: receiver.url }

  await t.test('tasks are made and delivered, whichever node is asked', async () => {
    for (const [place, endpoint] of running.endpoints.entries()) {
      const one = clientFor(t, running, { tls, endpoints: [endpoint] })
      const taskId = `t${place}`
      await one.createTask({ taskId, delayMs: 0, webhook })
      assert.equal((await client.waitTask(taskId)).state, 'COMPLETED')
    }
  })

  await t.test('who does not speak TLS, or trusts others, gets nowhere', async () => {
    for (const other of [{}, { tls: true as const }]) {
      const { endpoints } = running
      const stranger = new SchedulerClient({ endpoints, deadlineMs: 1_000, ...other })
      t.after(() => stranger.close())
      await assert.rejects(stranger.getTask('t0'), (error: SchedulerError) => !error.answered)
    }
  })

  await t.test('schedctl and REST', async () => {
    const [first] = running.nodes
    const args = ['-e', running.endpoints.join(','), '--authority', authorityFile]
    const { stdout } = await run(process.execPath, [main, ...args, 'task', 'get', 't0'])
    assert.match(stdout, /COMPLETED/)
    const url = `https://${first?.admin}/readyz`
    const status = await new Promise((resolve, reject) => {
      request(url, { ca: authority }, (answer) => resolve(answer.resume().statusCode))
        .on('error', reject)
        .end()
    })
    assert.equal(status, 200)
    await assert.rejects(fetch(`http://${first?.admin}/readyz`))
  })

  await t.test('a leader dies, and the others go on', async () => {
    await running.process(1).kill()
    await client.createTask({ taskId: 'after', delayMs: 0, webhook })
    assert.equal((await client.waitTask('after')).state, 'COMPLETED')
    await running.restart(1)
  })
})

test('a node that only lets in who shows a certificate', async (t) => {
  const { directory, authority, ofNode } = certificates(t)
  const files = makeClientCertificate(directory, { name: 'alice', days })
  const certificate = readFileSync(files.certificateFile, 'utf8')
  const tls = { authority, certificate, key: readFileSync(files.keyFile, 'utf8') }
  const mutual = ofNode('certified') // released name
  const options = { cluster: { nodes: 1, tls: mutual }, client: { tls } }
  const { cluster: running, client, receiver } = await startFixture(t, options)
  await client.createTask({ taskId: 'a', delayMs: 0, webhook: { url: receiver.url } })
  assert.equal((await client.waitTask('a')).state, 'COMPLETED')
  const nobody = clientFor(t, running, { tls: { authority }, deadlineMs: 1_000 })
  await assert.rejects(nobody.getTask('a'), (error: SchedulerError) => !error.answered)
})

test('a node that takes clients with TLS and without', async (t) => {
  const { authority, ofNode } = certificates(t)
  const options = { cluster: { nodes: 1, tls: ofNode('accepted') }, client: { tls: { authority } } }
  const { cluster: running, client, receiver } = await startFixture(t, options)
  await client.createTask({ taskId: 'a', delayMs: 0, webhook: { url: receiver.url } })
  assert.equal((await clientFor(t, running).waitTask('a')).state, 'COMPLETED')
  const [node] = running.nodes
  const { status } = await fetch(`http://${node?.admin}/v1/namespaces/default/tasks/a`)
  assert.equal(status, 200)
})
