// Tests the API of a real node without the SDK. A failure means that someone with only curl cannot
// use it, that hand-written JSON is misread or refused without a reason, or that a method is
// missing.

import assert from 'node:assert/strict'
import { readdirSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Client, credentials, status } from '@grpc/grpc-js'
import { loadSchedV1 } from '#proto'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

const joinCluster = shareCluster({ nodes: 1 })

interface RestAnswer {
  readonly status: number
  readonly json: Record<string, unknown>
}

const jsonHeaders = { 'content-type': 'application/json' }

/** Paths are relative to `/v1/`, as in `ask('POST', 'namespaces/default/tasks', { task })`. */
async function startRestFixture(t: TestContext) {
  const { cluster, receiver } = await joinCluster(t, { client: { namespace: 'default' } })
  const [node] = cluster.nodes
  assert.ok(node !== undefined)
  const ask = async (
    verb: string,
    path: string,
    body?: object,
    headers = jsonHeaders,
  ): Promise<RestAnswer> => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body), headers }
    const answer = await fetch(`http://${node.admin}/v1/${path}`, { method: verb, ...sent })
    return { status: answer.status, json: (await answer.json()) as RestAnswer['json'] }
  }
  return { cluster, receiver, node, ask, target: { webhook: { url: receiver.url } } }
}

test('the API works over REST', async (t) => {
  const { cluster, receiver, node, ask, target } = await startRestFixture(t)
  const tasks = 'namespaces/default/tasks'

  await t.test('a task is made, read, listed and delivered', async () => {
    const task = { taskId: 'now', scheduleTime: new Date().toISOString(), target, payload: 'aGk=' }
    const made = await ask('POST', tasks, { task: { ...task, labels: { tier: 'gold' } } })
    assert.equal(made.status, 200, JSON.stringify(made.json))
    const waited = await ask('GET', `${tasks}/now:wait?timeout=30s`)
    const { state } = waited.json['task'] as { state: string }
    assert.equal(state, 'TASK_STATE_COMPLETED')
    const query = 'filter.label_selector=tier%3Dgold&filter.states=TASK_STATE_COMPLETED'
    const listed = await ask('GET', `${tasks}?${query}`)
    assert.deepEqual(
      (listed.json['tasks'] as { taskId: string }[]).map(({ taskId }) => taskId),
      ['now'],
    )
    assert.equal(receiver.of('now').length, 1)
  })

  await t.test('a wrong request gets its status, and the error names the field', async () => {
    const messageOf = async (...asked: Parameters<typeof ask>): Promise<[number, string]> => {
      const { status, json } = await ask(...asked)
      return [status, (json['error'] as { message: string }).message]
    }
    const late = { task: { taskId: 'late', scheduleTime: '2027-13-01T00:00:00Z', target } }
    const [status, message] = await messageOf('POST', tasks, late)
    assert.equal(status, 400)
    assert.match(message, /^task\.scheduleTime: /)
    assert.equal((await messageOf('GET', `${tasks}/none`))[0], 404)
    assert.match((await messageOf('GET', `${tasks}?filter.nope=1`))[1], /"filter\.nope"/)
    assert.deepEqual((await messageOf('PUT', `${tasks}/now`))[0], 405)
    assert.deepEqual((await messageOf('GET', 'nothing'))[0], 404)
    assert.equal((await messageOf('GET', `${tasks}/100%`))[0], 400)
  })

  await t.test('a malformed path is refused', async () => {
    const [host = '', port = ''] = (node?.admin ?? '').split(':')
    for (const path of ['//', 'http://', '/v1//']) {
      const socket = connect(Number(port), host)
      socket.end(`GET ${path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n`)
      assert.match(String(Buffer.concat(await socket.toArray())), /^HTTP\/1.1 4/)
    }
  })

  await t.test('a request under an unknown host name is refused (ACCESS-6)', () =>
    askByOtherNames(node.admin),
  )

  await t.test('only the owner can read the data files', () => lookAtModes(cluster.directory))

  await t.test('a page of another origin can not write (HTTP-1)', async () => {
    const plain = { 'content-type': 'text/plain' }
    const { status } = await ask('POST', `${tasks}/now:cancel`, {}, plain)
    assert.equal(status, 415)
  })
})

async function askByOtherNames(admin: string): Promise<void> {
  const [host = '', port = ''] = admin.split(':')
  const askAs = async (name: string, path: string): Promise<string> => {
    const socket = connect(Number(port), host)
    const page = `host: ${name}:${port}\r\naccept-language: en`
    // Keep the socket open, because a client that has hung up gets no asynchronous answer.
    socket.write(`GET ${path} HTTP/1.1\r\n${page}\r\nconnection: close\r\n\r\n`)
    return String(Buffer.concat(await socket.toArray()))
  }
  for (const path of ['/v1/namespaces/default/tasks', '/metrics', '/a/../metrics']) {
    assert.match(await askAs('evil.example', path), /^HTTP\/1.1 403[^]*admin\.names/, path)
    assert.match(await askAs('localhost', path), /^HTTP\/1.1 200/, path)
  }
  assert.match(await askAs('evil.example', '/'), /^HTTP\/1.1 200/, 'the page shows why')
}

function lookAtModes(directory: string): void {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
  const folder = files.find(({ name }) => name === 'node.json')?.parentPath ?? ''
  for (const name of ['.', 'wal', 'state', 'node.json', 'state/CURRENT']) {
    assert.equal(statSync(join(folder, name)).mode & 0o077, 0, name)
  }
}

test('hand-written JSON is understood, or refused with a reason', async (t) => {
  const { ask, target } = await startRestFixture(t)
  const tasks = 'namespaces/default/tasks'

  await t.test('every wrong field is in the details of the error', async () => {
    const task = { taskId: 'w', attemptTimeout: 5_000, priority: 'high', target }
    const { status, json: told } = await ask('POST', tasks, { task })
    assert.equal(status, 400)
    const { details } = told['error'] as { details: Record<string, unknown>[] }
    const { fieldViolations } = details.find((one) => 'fieldViolations' in one) as {
      fieldViolations: { field: string }[]
    }
    const fields = fieldViolations.map(({ field }) => field)
    assert.deepEqual(fields, ['task.attemptTimeout', 'task.priority'])
  })

  await t.test('path and body name the same task, or it is refused', async () => {
    const body = { task: { namespace: 'other', taskId: 'p', target } }
    const { status, json: told } = await ask('POST', tasks, body)
    assert.equal(status, 400)
    // A GET response can be sent back unchanged, although its node id is a JSON number.
    const { node } = (await ask('GET', 'cluster/nodes/1')).json
    const same = await ask('PATCH', 'cluster/nodes/1', { node, updateMask: 'labels' })
    assert.equal(same.status, 200, JSON.stringify(same.json))
    assert.match(JSON.stringify(told), /"other\\" in the body and \\"default\\" in the path/)
  })

  await t.test('an id with a colon is found; a misspelt namespace is not empty', async () => {
    const task = { taskId: 'order:17', delay: '1h', target }
    assert.equal((await ask('POST', tasks, { task })).status, 200)
    assert.equal((await ask('GET', `${tasks}/order:17`)).status, 200)
    assert.equal((await ask('POST', `${tasks}/order:17:cancel`, {})).status, 200)
    assert.equal((await ask('GET', 'namespaces/defautl/tasks')).status, 404)
    const { json: none } = await ask('GET', `${tasks}?filter.states=expired`)
    assert.deepEqual(none['tasks'], [])
  })

  await t.test('an update mask keeps the spelling of a label', async () => {
    const labels = { myTeam: 'a', my_team: 'b' }
    await ask('POST', tasks, { task: { taskId: 'mask', delay: '1h', labels, target } })
    const changes = { task: { labels: { myTeam: 'c' } }, updateMask: 'labels.myTeam' }
    const { status, json: told } = await ask('PATCH', `${tasks}/mask`, changes)
    assert.equal(status, 200, JSON.stringify(told))
    assert.deepEqual((told['task'] as { labels: object }).labels, { myTeam: 'c', my_team: 'b' })
  })
})

/** The deadline of each call. It leaves time for a rejection, and cuts off calls that block. */
const callMs = 5_000

interface Called {
  readonly name: string
  readonly path: string
  readonly requestStream: boolean
  readonly responseStream: boolean
  readonly requestSerialize: (request: object) => Buffer
  readonly responseDeserialize: (bytes: Buffer) => object
}

/** Every method of every service: `Service/Method`. */
function everyMethod(): Called[] {
  return Object.entries(loadSchedV1())
    .filter(([service]) => service.endsWith('Service'))
    .flatMap(([service, methods]) =>
      Object.entries(methods).map(([method, definition]) => {
        const name = `${service.replace('sched.v1.', '')}/${method}`
        return { ...(definition as unknown as Called), name }
      }),
    )
}

/** Returns the status code for an empty request. */
function codeOf(client: Client, method: Called): Promise<number> {
  const { path, requestStream, responseStream, requestSerialize, responseDeserialize } = method
  const how = [path, requestSerialize, responseDeserialize] as const
  const options = { deadline: Date.now() + callMs }
  return new Promise((resolve) => {
    if (!requestStream && !responseStream) {
      client.makeUnaryRequest(...how, {}, options, (error) => resolve(error?.code ?? status.OK))
      return
    }
    const call = requestStream
      ? client.makeBidiStreamRequest(...how, options)
      : client.makeServerStreamRequest(...how, {}, options)
    call.on('error', () => {})
    call.on('data', () => call.cancel())
    call.on('status', ({ code }: { readonly code: number }) => resolve(code))
    // A stream that opens is implemented, because an unimplemented one is rejected immediately.
    call.on('metadata', () => call.cancel())
  })
}

// This test comes last, because some empty requests, such as a pause, change the whole cluster.
test('no method answers UNIMPLEMENTED', async (t) => {
  const { cluster } = await joinCluster(t)
  const [endpoint] = cluster.endpoints
  const client = new Client(endpoint as string, credentials.createInsecure())
  t.after(() => client.close())
  const methods = everyMethod()
  assert.ok(methods.length > 100, `${methods.length} methods`)
  const answered = await Promise.all(
    methods.map(async (method) => ({ name: method.name, code: await codeOf(client, method) })),
  )
  const missing = answered.filter(({ code }) => code === status.UNIMPLEMENTED)
  assert.deepEqual(missing, [])
  const internal = answered.filter(({ code }) => code === status.INTERNAL)
  assert.deepEqual(internal, [], 'an empty request is refused by name')
})
