// Tests access control on a real cluster. A failure means that it admits strangers, rejects valid
// callers, or still accepts a revoked key on some node.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { SchedulerError, Worker } from '#sdk'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { clientFor, eventually, startFixture, within } from '../rig/cluster-fixture.ts'

const schedctl = join(import.meta.dirname, '../../cli/main.ts')

type Made = Awaited<ReturnType<typeof startGuarded>>

/** A cluster with access control, and a client with its root key. */
async function startGuarded(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-access-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const root = 'root'.repeat(10)
  const rootKeyFile = join(directory, 'root.key')
  writeFileSync(rootKeyFile, `${root}\n`)
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { access: { rootKeyFile } },
    client: { apiKey: root },
  })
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
    const ran = promisify(execFile)(process.execPath, [schedctl, ...args], { env })
    return (await ran).stdout
  }
  return { cluster, client, receiver, keyFor, run }
}

function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'OK',
    (error: SchedulerError) => error.code,
  )
}

test('three nodes that want to know who asks', async (t) => {
  const guarded = await startGuarded(t)
  const { cluster, client, keyFor, run } = guarded

  await t.test('strangers get nowhere, whichever node they ask', async () => {
    for (const endpoint of cluster.endpoints) {
      for (const shown of [{}, { apiKey: 'wrong' }]) {
        const stranger = clientFor(t, cluster, { endpoints: [endpoint], ...shown })
        assert.equal(await codeOf(stranger.getTask('a')), 'UNAUTHENTICATED')
      }
    }
  })

  await t.test('an editor makes tasks, and a viewer sees them without their payload', (one) =>
    editAndView(one, guarded),
  )

  await t.test('a worker reads what its task waited for, and starts nothing', (one) =>
    workOnGroup(one, guarded),
  )

  await t.test('a worker works until its key is revoked', async () => {
    const { key, id } = await keyFor('WORKER')
    const { promise: refused, resolve: refuse } = Promise.withResolvers<SchedulerError>()
    const { promise: ran, resolve: run } = Promise.withResolvers<string>()
    const worker = new Worker({
      endpoints: cluster.endpoints,
      apiKey: key,
      queues: ['default'],
      handlers: { '*': async ({ taskId }) => run(taskId) },
      onError: (error) => {
        if (error instanceof SchedulerError && error.code === 'UNAUTHENTICATED') refuse(error)
      },
    })
    t.after(() => worker.stop())
    await worker.start()
    await client.createTask({ taskId: 'work', delayMs: 0, worker: { handler: 'any' } })
    assert.equal(await within(10_000, 'the task', ran), 'work')
    await client.call('DeleteApiKey', { apiKeyId: id })
    await within(10_000, 'the end of its stream', refused)
  })

  await t.test('keys that schedctl deletes open nothing any more, at any node', async () => {
    const keys = [await keyFor('VIEWER'), await keyFor('VIEWER')]
    const who = cluster.endpoints.flatMap((endpoint) =>
      keys.map(({ key: apiKey }) => clientFor(t, cluster, { endpoints: [endpoint], apiKey })),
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

  await t.test('what was changed is on record with the key that did it', async () => {
    const actor = await eventually('a record', async () => {
      const { auditEvents } = await client.call('ListAuditEvents', { resource: 'apiKeys/' })
      return auditEvents[0] ?? 'there is none'
    })
    assert.equal(actor.actor, 'key/root')
    assert.ok(!actor.change.includes('schedd_'))
  })
})

async function editAndView(t: TestContext, guarded: Made): Promise<void> {
  const { cluster, keyFor, receiver } = guarded
  const [{ key: editor }, { key: viewer }] = [await keyFor('EDITOR'), await keyFor('VIEWER')]
  const writes = clientFor(t, cluster, { apiKey: editor })
  const task = { taskId: 'a', delayMs: 0, payload: 'hush', webhook: { url: receiver.url } }
  await writes.createTask(task)
  const payloadOf = async (who: typeof writes) =>
    Buffer.from((await who.getTask('a')).payload).toString()
  assert.equal(await payloadOf(writes), 'hush')
  const looks = clientFor(t, cluster, { apiKey: viewer })
  assert.equal(await payloadOf(looks), '')
  assert.equal(await codeOf(looks.cancelTask('a')), 'PERMISSION_DENIED')
  assert.equal(await codeOf(writes.queues.pause('default')), 'PERMISSION_DENIED')
  const [node] = cluster.nodes
  const url = `http://${node?.admin}/v1/namespaces/default/tasks/a`
  assert.equal((await fetch(url)).status, 401)
  const headers = { authorization: `Bearer ${viewer}` }
  assert.equal((await fetch(url, { headers })).status, 200)
  const cancelled = await fetch(`${url}:cancel`, {
    method: 'POST',
    body: '{}',
    headers: { ...headers, 'content-type': 'application/json' },
  })
  assert.equal(cancelled.status, 403)
}

async function workOnGroup(t: TestContext, { cluster, client }: Made): Promise<void> {
  const namespace = 'shop'
  await client.call('CreateNamespace', { namespace: { namespace } })
  const withRole = async (role: 'ROLE_EDITOR' | 'ROLE_WORKER' | 'ROLE_VIEWER') => {
    const { key } = await client.call('CreateApiKey', { apiKey: { grants: [{ namespace, role }] } })
    return clientFor(t, cluster, { apiKey: key })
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
}
