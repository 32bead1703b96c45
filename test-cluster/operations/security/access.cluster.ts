// Tests three real nodes with TLS, access control and signed webhooks. A failure means that they
// admit strangers or plaintext, reject valid callers, accept a revoked key on some node, or send a
// webhook that a receiver that follows Standard Webhooks cannot verify.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHmac, timingSafeEqual } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { Agent, fetch } from 'undici'
import { type SchedulerClient, type SchedulerClientOptions, SchedulerError, Worker } from '#sdk'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { clientFor, eventually, startFixture, within } from '#test-cluster/rig/cluster-fixture'
import { makeCertificates } from './certificates.ts'

const schedctl = join(import.meta.dirname, '../../../cli/main.ts')

type Made = Awaited<ReturnType<typeof startGuarded>>

/** A cluster with access control, and a client with its root key. */
async function startGuarded(t: TestContext) {
  const { directory, authority, authorityFile, tls } = makeCertificates(t)
  const root = 'root'.repeat(10)
  const rootKeyFile = join(directory, 'root.key')
  writeFileSync(rootKeyFile, `${root}\n`)
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { access: { rootKeyFile }, tls },
    client: { apiKey: root, tls: { authority }, deadlineMs: 60_000 },
  })
  const connect = (options: Partial<SchedulerClientOptions>): SchedulerClient =>
    clientFor(t, cluster, { tls: { authority }, ...options })
  const dispatcher = new Agent({ connect: { ca: authority } })
  t.after(() => dispatcher.destroy())
  const keyFor = async (role: 'VIEWER' | 'EDITOR' | 'WORKER') => {
    const apiKey = { grants: [{ namespace: 'default', role: `ROLE_${role}` as const }] }
    const { key, apiKey: made } = await client.call('CreateApiKey', { apiKey })
    return { key, id: made?.apiKeyId ?? '' }
  }
  const run = async (...args: readonly string[]): Promise<string> => {
    const env = {
      ...compileCache,
      PATH: process.env['PATH'],
      XDG_CONFIG_HOME: directory,
      SCHEDCTL_ENDPOINTS: cluster.endpoints.join(','),
      SCHEDCTL_API_KEY: root,
    }
    const ran = promisify(execFile)(
      process.execPath,
      [schedctl, '--authority', authorityFile, ...args],
      { env },
    )
    return (await ran).stdout
  }
  return { cluster, client, receiver, keyFor, run, connect, dispatcher, authority, root }
}

function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'OK',
    (error: SchedulerError) => error.code,
  )
}

test('three nodes enforce TLS and API keys', async (t) => {
  const guarded = await startGuarded(t)
  const { cluster, client, keyFor, run, connect, authority } = guarded

  await t.test('a client without TLS, or with another CA, gets no answer', async () => {
    for (const other of [{}, { tls: true as const }]) {
      const stranger = clientFor(t, cluster, { deadlineMs: 1_000, ...other })
      await assert.rejects(stranger.getTask('a'), (error: SchedulerError) => !error.answered)
    }
    const ready = `${cluster.nodes[0]?.admin}/readyz`
    assert.equal((await fetch(`https://${ready}`, { dispatcher: guarded.dispatcher })).status, 200)
    await assert.rejects(fetch(`http://${ready}`))
  })

  await t.test('every node refuses a missing or wrong key', async () => {
    for (const endpoint of cluster.endpoints) {
      for (const shown of [{}, { apiKey: 'wrong' }]) {
        const stranger = connect({ endpoints: [endpoint], ...shown })
        assert.equal(await codeOf(stranger.getTask('a')), 'UNAUTHENTICATED')
      }
    }
  })

  await t.test('an editor makes tasks, and a viewer sees them without their payload', () =>
    editAndView(guarded),
  )

  await t.test('a worker reads what its task waited for, and starts nothing', () =>
    workOnGroup(guarded),
  )

  await t.test('a worker works until its key is revoked', async () => {
    const { key, id } = await keyFor('WORKER')
    const { promise: refused, resolve: refuse } = Promise.withResolvers<SchedulerError>()
    const { promise: ran, resolve: run } = Promise.withResolvers<string>()
    const worker = new Worker({
      endpoints: cluster.endpoints,
      apiKey: key,
      tls: { authority },
      queues: ['default'],
      handlers: { '*': async ({ taskId }) => run(taskId) },
      onError: (error) => {
        if (error instanceof SchedulerError && error.code === 'UNAUTHENTICATED') refuse(error)
      },
    })
    t.after(() => worker.stop())
    await worker.start()
    await client.createTask({ taskId: 'work', delayMs: 0, worker: { handler: 'any' } })
    assert.equal(await within(60_000, 'the task', ran), 'work')
    await client.call('DeleteApiKey', { apiKeyId: id })
    await within(60_000, 'the end of its stream', refused)
  })

  await t.test('every node refuses the keys that schedctl has deleted', async () => {
    const keys = [await keyFor('VIEWER'), await keyFor('VIEWER')]
    const who = cluster.endpoints.flatMap((endpoint) =>
      keys.map(({ key: apiKey }) => connect({ endpoints: [endpoint], apiKey })),
    )
    const answers = (): Promise<string[]> =>
      Promise.all(who.map((one) => codeOf(one.call('GetCaller', {}))))
    assert.deepEqual(new Set(await answers()), new Set(['OK']))
    const told = await run('key', 'delete', ...keys.map(({ id }) => id))
    assert.equal(told, keys.map(({ id }) => `key/${id} deleted\n`).join(''))
    await eventually('an end of both keys', async () => {
      const codes = new Set(await answers())
      return codes.has('OK') ? 'one of them goes on' : codes
    })
  })

  await t.test('the audit log names the key that made a change', async () => {
    const actor = await eventually('a record', async () => {
      const { auditEvents } = await client.call('ListAuditEvents', { resource: 'apiKeys/' })
      return auditEvents[0] ?? 'there is none'
    })
    assert.equal(actor.actor, 'key/root')
    assert.ok(!actor.change.includes('schedd_'))
  })

  await t.test('a key sees and acknowledges only the problems that its role allows', () =>
    checkProblems(guarded),
  )

  await t.test('every webhook verifies while its secret is rotated and a node restarts', (one) =>
    checkSignatures(one, guarded),
  )
})

async function editAndView(guarded: Made): Promise<void> {
  const { cluster, keyFor, receiver, connect, dispatcher } = guarded
  const [{ key: editor }, { key: viewer }] = [await keyFor('EDITOR'), await keyFor('VIEWER')]
  const writes = connect({ apiKey: editor })
  const task = { taskId: 'a', delayMs: 0, payload: 'hush', webhook: { url: receiver.url } }
  await writes.createTask(task)
  const payloadOf = async (who: typeof writes) =>
    Buffer.from((await who.getTask('a')).payload).toString()
  assert.equal(await payloadOf(writes), 'hush')
  const looks = connect({ apiKey: viewer })
  assert.equal(await payloadOf(looks), '')
  assert.equal(await codeOf(looks.cancelTask('a')), 'PERMISSION_DENIED')
  assert.equal(await codeOf(writes.queues.pause('default')), 'PERMISSION_DENIED')
  const [node] = cluster.nodes
  const url = `https://${node?.admin}/v1/namespaces/default/tasks/a`
  assert.equal((await fetch(url, { dispatcher })).status, 401)
  const headers = { authorization: `Bearer ${viewer}` }
  assert.equal((await fetch(url, { headers, dispatcher })).status, 200)
  const cancelled = await fetch(`${url}:cancel`, {
    dispatcher,
    method: 'POST',
    body: '{}',
    headers: { ...headers, 'content-type': 'application/json' },
  })
  assert.equal(cancelled.status, 403)
}

async function workOnGroup({ connect, client }: Made): Promise<void> {
  const namespace = 'shop'
  await client.call('CreateNamespace', { namespace: { namespace } })
  const withRole = async (role: 'ROLE_EDITOR' | 'ROLE_WORKER' | 'ROLE_VIEWER') => {
    const { key } = await client.call('CreateApiKey', { apiKey: { grants: [{ namespace, role }] } })
    return connect({ apiKey: key })
  }
  const [editor, worker] = [await withRole('ROLE_EDITOR'), await withRole('ROLE_WORKER')]
  const task = { target: { worker: {} } }
  const group = { task: { ...task, namespace }, children: [{ name: 'a', task }] }
  assert.equal(await codeOf(worker.call('CreateGroup', group)), 'PERMISSION_DENIED')
  const foreign = [{ name: 'a', task: { ...task, namespace: 'default' } }]
  assert.equal(
    await codeOf(editor.call('CreateGroup', { ...group, children: foreign })),
    'INVALID_ARGUMENT',
  )
  await editor.call('CreateGroup', group)
  const lease = () =>
    eventually('a task', async () => {
      const [one] = (
        await worker.call('LeaseTasks', { namespace, workerId: 'w', queues: ['default'] })
      ).assignments
      return one
        ? { namespace, taskId: one.task?.taskId ?? '', leaseToken: one.attempt?.leaseToken ?? '' }
        : 'none is due'
    })
  await worker.call('CompleteTask', {
    report: await lease(),
    completed: { data: Buffer.from('7') },
  })
  const report = await lease()
  const { tasks } = await worker.call('ListAwaitedTasks', { report })
  assert.equal(String(tasks[0]?.result?.data), '7')
  const viewer = await withRole('ROLE_VIEWER')
  assert.equal(await codeOf(viewer.call('ListAwaitedTasks', { report })), 'PERMISSION_DENIED')
  assert.equal(await codeOf(worker.call('AddChildren', report)), 'PERMISSION_DENIED')
  const step = { ...report, name: 'a' }
  assert.equal(await codeOf(worker.call('EnqueueStep', { ...step, task })), 'PERMISSION_DENIED')
  await worker.call('SaveStep', { ...step, result: '"secret"', log: [{ message: 'secret' }] })
  const signal = { namespace, taskId: report.taskId, name: 'b', value: '"secret"' }
  for (const sender of [worker, viewer])
    assert.equal(await codeOf(sender.call('SignalTask', signal)), 'PERMISSION_DENIED')
  await editor.call('SignalTask', signal)
  assert.match((await viewer.getTaskSteps(report.taskId, { namespace }))[1]?.sender ?? '', /key/)
  for (const [reader, count] of [
    [editor, 3],
    [viewer, 0],
  ] as const) {
    const steps = JSON.stringify(await reader.getTaskSteps(report.taskId, { namespace }))
    assert.equal(steps.split('secret').length - 1, count)
  }
}

async function checkProblems({ client, connect, keyFor }: Made): Promise<void> {
  const viewer = connect({ apiKey: (await keyFor('VIEWER')).key })
  const editor = connect({ apiKey: (await keyFor('EDITOR')).key })
  await client.namespaces.create('other')
  // A queue's first worker has a minute to start.
  const longAgo = { seconds: String(Math.floor(Date.now() / 1_000) - 60) }
  for (const namespace of ['default', 'other']) {
    const task = { namespace, target: { worker: { handler: 'h' } }, scheduleTime: longAgo }
    await client.call('CreateTask', { task })
  }
  const problemId = 'no-worker/default'
  const awaitProblems = (reader: SchedulerClient, expected: RegExp): Promise<true> =>
    eventually(
      `problems like ${expected}`,
      async () => {
        const found = (await reader.call('ListProblems', { namespace: '-' })).problems
          .filter((one) => one.problemId === problemId)
          .map((one) => `${one.namespace} ${one.acknowledgement?.actor ?? 'open'}`)
          .join()
        return expected.test(found) || found
      },
      { timeoutMs: 120_000, everyMs: 1_000 },
    )
  await awaitProblems(client, /default open,other open/)
  const denied = { code: 'PERMISSION_DENIED' }
  await assert.rejects(viewer.call('ListProblems', { namespace: 'other' }), denied)
  await assert.rejects(viewer.call('AcknowledgeProblem', { problemId }), denied)
  await assert.rejects(editor.call('AcknowledgeProblem', { problemId, namespace: 'other' }), denied)
  await editor.call('AcknowledgeProblem', { problemId })
  await awaitProblems(viewer, /^default key\/\w+$/)
}

interface Received {
  readonly id: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

const toleranceMs = 5 * 60_000

/**
 * Returns whether one of the signatures was made with this secret. It follows the text of Standard
 * Webhooks 1.0.0, independently of our signing code.
 */
function verifies(secret: string, { headers, body }: Received): boolean {
  const id = String(headers['webhook-id'])
  const timestamp = String(headers['webhook-timestamp'])
  assert.match(timestamp, /^\d+$/)
  assert.ok(Math.abs(Date.now() - Number(timestamp) * 1_000) < toleranceMs, 'an old timestamp')
  assert.ok(!id.includes('.'), 'an id that holds the delimiter')
  const key = Buffer.from(secret.replace(/^whsec_/, ''), 'base64')
  const expected = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest()
  return String(headers['webhook-signature'])
    .split(' ')
    .filter((signature) => signature.startsWith('v1,'))
    .map((signature) => Buffer.from(signature.slice(3), 'base64'))
    .some((given) => given.length === expected.length && timingSafeEqual(given, expected))
}

async function receiverOf(t: TestContext): Promise<{ url: string; received: Received[] }> {
  const received: Received[] = []
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const { headers } = request
      const id = String(headers['idempotency-key'])
      received.push({ id, headers, body: Buffer.concat(chunks).toString() })
      response.end()
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, received }
}

/** A node that reads a secret has applied all that was acknowledged before. */
async function readEverywhere({ cluster, dispatcher, root }: Made): Promise<void> {
  const headers = { authorization: `Bearer ${root}` }
  for (const { admin } of cluster.nodes) {
    await eventually(`${admin} reads the secret`, async () => {
      const answer = await fetch(`https://${admin}/v1/namespaces/default/webhookSecrets/default`, {
        headers,
        dispatcher,
      })
      return answer.ok || (await answer.text())
    })
  }
}

/** Every file of every node, logs included. */
function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
}

// If this broke, a rotation would make receivers reject genuine webhooks, or a secret would be
// stored in plaintext.
async function checkSignatures(t: TestContext, guarded: Made): Promise<void> {
  const { cluster, client } = guarded
  const { url, received } = await receiverOf(t)
  const { secret: old } = await client.secrets.create()
  await readEverywhere(guarded)
  const send = async (prefix: string, count: number, overMs = 0): Promise<void> => {
    const inputs = Array.from({ length: count }, (_, i) => ({
      taskId: `${prefix}.${i}`,
      webhook: url,
      payload: { prefix, i },
      delayMs: (overMs * i) / count,
    }))
    const results = await client.batchCreateTasks(inputs)
    assert.ok(results.every(({ error }) => error === undefined))
  }
  const arrived = (prefix: string, count: number): Promise<Received[]> =>
    eventually(prefix, async () => {
      const found = received.filter(({ id }) => id.startsWith(`${prefix}.`))
      return found.length < count ? `${found.length} of ${count} have come` : found
    })

  await send('during', 60, 2_000)
  await arrived('during', 20)
  const { secret: next } = await client.secrets.rotate('default', { overlapMs: 3_600_000 })
  assert.notEqual(next, old)
  for (const one of await arrived('during', 60)) assert.ok(verifies(old, one), one.id)

  await cluster.process(1).kill()
  await cluster.restart(1)
  await readEverywhere(guarded)
  await send('overlap', 30)
  for (const one of await arrived('overlap', 30)) {
    assert.ok(verifies(old, one), `${one.id} for who has the old secret`)
    assert.ok(verifies(next, one), `${one.id} for who has the new one`)
  }

  const { secret: last } = await client.secrets.rotate('default', { overlapMs: 0 })
  await readEverywhere(guarded)
  await send('after', 30)
  for (const one of await arrived('after', 30)) {
    assert.ok(verifies(last, one), one.id)
    assert.ok(!verifies(next, one), `${one.id} is signed by a secret that has ended`)
  }

  const files = filesBelow(cluster.directory).map((path) => ({ path, bytes: readFileSync(path) }))
  assert.ok(files.length > 6, 'the nodes have files')
  for (const secret of [old, next, last]) {
    const text = secret.slice('whsec_'.length)
    const hidden = [Buffer.from(text), Buffer.from(text, 'base64')]
    const found = files.filter(({ bytes }) => hidden.some((one) => bytes.includes(one)))
    assert.deepEqual(
      found.map(({ path }) => path),
      [],
      'a secret lies in the open',
    )
  }
}
