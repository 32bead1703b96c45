// Tests how a node describes its API. A failure means that a tool that knows only a node's address
// cannot learn the API from it (OpenAPI, gRPC reflection), that it learns or does more than its key
// allows, or that the node refuses an example from the manual.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Client, credentials, Metadata, status } from '@grpc/grpc-js'
import { reflectionDefinition } from '#engine/api/reflection/reflection-service'
import { serviceNames } from '#engine/server/server'
import { OpenApiChecker } from '#engine/api/testing/openapi-checker'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { rootKey, writeRootKey } from '#test-cluster/released/node-at'
import { condaProgram } from '#test-cluster/rig/servers/conda-packages'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { type ApiMethod, apiServices } from '../../../scripts/pages/list-methods.ts'
import { ProcessCluster } from '#cli/local-cluster'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'

interface Call {
  readonly body?: object
  readonly key?: string
  readonly type?: string
  readonly query?: string
  readonly expect?: number
}

interface Node {
  readonly address: string
  readonly origin: string
  readonly directory: string
  readonly checker: OpenApiChecker
  /** Calls an operation by what the document says, and checks the answer against it. */
  readonly call: <Answer>(id: string, call?: Call) => Promise<Answer>
}

const target = { worker: { handler: 'greet' } }

test('a node with access control describes its API', async (t) => {
  const node = await startNode(t)
  const newKey = async (role: string) => {
    const apiKey = { description: role, grants: [{ namespace: 'default', role }] }
    type Made = { apiKey: { apiKeyId: string }; key: string }
    return await node.call<Made>('CreateApiKey', { body: { apiKey } })
  }
  const viewer = await newKey('ROLE_VIEWER')
  const worker = await newKey('ROLE_WORKER')

  await t.test('OpenAPI: the document needs no key, and is only read', async () => {
    const url = `${node.origin}/v1/openapi.json`
    const head = await fetch(url, { method: 'HEAD' })
    assert.deepEqual([head.status, head.headers.get('content-type')], [200, 'application/json'])
    const post = await fetch(url, { method: 'POST' })
    assert.deepEqual([post.status, post.headers.get('allow')], [405, 'GET'])
  })
  await t.test("OpenAPI: the calls of a task's life match the document", () =>
    taskLife(node, worker.key),
  )
  await t.test('OpenAPI: errors match the document', () => errors(node, viewer.key))
  await t.test('reflection: grpcurl lists, describes and calls what its key allows', (each) =>
    withGrpcurl(each, node, viewer.key),
  )
  await t.test('reflection: both versions answer, until the key is revoked', async (each) => {
    const streams = ['v1', 'v1alpha'].map((version) => openStream(each, node, version, viewer.key))
    for (const { ask } of streams) {
      assert.match(await ask({ listServices: '' }), /sched\.v1\.TaskService/)
      assert.match(await ask({ fileByFilename: 'sched/v1/task.proto' }), /"descriptors"/)
      assert.match(await ask({ fileByFilename: 'sched/internal/v1/raft.proto' }), /no such file/)
      assert.match(await ask({}), /asks for nothing/)
    }
    const url = `${node.origin}/v1/apiKeys/${viewer.apiKey.apiKeyId}`
    await fetch(url, { method: 'DELETE', headers: { authorization: `Bearer ${rootKey}` } })
    for (const { ended } of streams) assert.equal(await ended, status.UNAUTHENTICATED)
  })
  await t.test('every example of the manual is accepted, and matches the document', (each) =>
    sendExamples(each, node),
  )
})

async function startNode(t: TestContext): Promise<Node> {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-discovery-'))
  t.after(() => rmSync(directory, { recursive: true, force: true }))
  const access = { rootKeyFile: writeRootKey(directory) }
  const cluster = await clusterFor(t, { nodes: 1, access })
  await cluster.start()
  const origin = `http://${cluster.nodes[0]?.admin}`
  const checker = new OpenApiChecker(await (await fetch(`${origin}/v1/openapi.json`)).text())
  const call = async <Answer>(id: string, options: Call = {}): Promise<Answer> => {
    const { body, key = rootKey, type = 'application/json', query = '', expect = 200 } = options
    const { verb, path } = checker.operation(id)
    const filled = path.replace('{namespace}', 'default').replace(/\{\w+\}/, 'described')
    if (body !== undefined && expect === 200)
      assert.deepEqual(checker.requestProblems(id, body), [])
    const response = await fetch(`${origin}${filled}${query}`, {
      method: verb,
      headers: { 'content-type': type, ...(key !== '' && { authorization: `Bearer ${key}` }) },
      body: body === undefined ? null : JSON.stringify(body),
    })
    const answer = await response.json()
    assert.equal(response.status, expect, `${id}: ${JSON.stringify(answer)}`)
    assert.deepEqual(checker.answerProblems(id, response.status, answer), [])
    return answer as Answer
  }
  return { address: cluster.endpoints[0] ?? '', origin, directory, checker, call }
}

async function taskLife({ call }: Node, key: string): Promise<void> {
  const task = { taskId: 'described', target, payloadJson: { order: 1 }, labels: { team: 'a' } }
  await call('CreateTask', { body: { task: { ...task, delay: '0s' } } })
  const body = { workerId: 'w', queues: ['default'], handlers: ['greet'], wait: '30s' }
  type Leased = { assignments: { attempt: { leaseToken: string } }[] }
  const { assignments } = await call<Leased>('LeaseTasks', { body, key })
  const report = { leaseToken: assignments[0]?.attempt.leaseToken }
  await call('HeartbeatTask', { body: { report }, key })
  await call('ExplainTask')
  await call('CompleteTask', { body: { report, completed: { dataText: 'done' } }, key })
  for (const id of ['GetTask', 'GetTaskResult', 'ListAttempts', 'ListEvents']) await call(id)
  const query = '?filter.states=TASK_STATE_FAILED&filter.states=TASK_STATE_COMPLETED'
  const { tasks } = await call<{ tasks: object[] }>('ListTasks', { query })
  assert.equal(tasks.length, 1)
}

async function errors({ call }: Node, key: string): Promise<void> {
  const body = { task: { taskId: 'twice', target } }
  await call('CreateTask', { body })
  await call('CreateTask', { body, expect: 409 })
  await call('CreateTask', { body, key: '', expect: 401 })
  await call('CreateTask', { body, key, expect: 403 })
  await call('CreateTask', { body, type: 'text/plain', expect: 415 })
  await call('GetQueue', { expect: 404 })
  await call('CreateTask', { body: { task: { target, priority: 10 } }, expect: 400 })
  await call('ListTasks', { query: '?size=1', expect: 400 })
  // A batch has its errors inside an answer.
  const batch = await call('BatchCreateTasks', { body: { tasks: [{ target, priority: 10 }] } })
  assert.match(JSON.stringify(batch), /"fieldViolations"/)
}

async function withGrpcurl(t: TestContext, { address }: Node, viewerKey: string): Promise<void> {
  const program = await orSkip(t, condaProgram('grpcurl', { versionMin: '1.8' }))
  if (program === undefined) return
  const grpcurl = (key: string, words: string, data?: object) => {
    const args = [
      '-plaintext',
      ...(key === '' ? [] : ['-H', `authorization: Bearer ${key}`]),
      ...(data === undefined ? [] : ['-d', JSON.stringify(data)]),
      address,
      ...words.split(' '),
    ]
    return new Promise<string>((resolve) => {
      execFile(program, args, (_, stdout, stderr) => resolve(stdout + stderr))
    })
  }
  const services = ['grpc.health.v1.Health', ...serviceNames.map((name) => `sched.v1.${name}`)]
  assert.deepEqual((await grpcurl(viewerKey, 'list')).trim().split('\n'), services.sort())
  const described = await grpcurl(viewerKey, 'describe')
  for (const name of services) assert.ok(described.includes(`${name} is a service`), name)
  const task = await grpcurl(viewerKey, 'describe sched.v1.Task')
  assert.match(task, /\/\/ Where the attempts go\.\s+\.sched\.v1\.Target target = 4;/)
  assert.match(task, /map<string, string> labels = 10;/)
  assert.match(await grpcurl(rootKey, 'describe sched.internal.v1.TaskSpec'), /not found/i)

  const create = 'sched.v1.TaskService/CreateTask'
  const request = { task: { task_id: 'by-grpcurl', target, delay: '3600s', labels: { a: 'b' } } }
  assert.match(await grpcurl(viewerKey, create, request), /PermissionDenied/)
  assert.match(await grpcurl(rootKey, create, request), /"state": "TASK_STATE_PENDING"/)
  assert.match(await grpcurl(rootKey, create, { task: {} }), /"reason": "INVALID_ARGUMENT"/)
  assert.match(await grpcurl(viewerKey, 'grpc.health.v1.Health/Check'), /"SERVING"/)
  for (const key of ['', 'wrong']) assert.match(await grpcurl(key, 'list'), /Unauthenticated/)
}

function openStream(t: TestContext, { address }: Node, version: string, key: string) {
  const client = new Client(address, credentials.createInsecure())
  t.after(() => client.close())
  const method = reflectionDefinition[version]
  assert.ok(method !== undefined)
  const metadata = new Metadata()
  metadata.set('authorization', `Bearer ${key}`)
  const { path, requestSerialize, responseDeserialize } = method
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata)
  const ended = new Promise((resolve) => {
    call.on('error', ({ code }: { code: number }) => resolve(code))
  })
  const ask = async (request: object): Promise<string> => {
    call.write(request)
    const answered = new Promise((resolve) => call.once('data', resolve))
    return JSON.stringify(await Promise.race([answered, ended]))
  }
  return { ask, ended }
}

/** Errors that are no fault of the example: this cluster has no node 2, or no such lease. */
const aboutState = /"reason":"(?!INVALID_ARGUMENT|INTERNAL)|there is no node/

/** Creations come first and deletions last, so that most calls find their resource. */
function turnOf({ name }: ApiMethod): number {
  if (name.startsWith('Create')) return 0
  if (name.startsWith('Delete')) return 2
  // The node never starts, and a larger cluster could lose its majority over it.
  return name === 'AddNode' ? 3 : 1
}

/** Sends the examples of docs/reference/methods.md. They change the whole cluster. */
async function sendExamples(t: TestContext, { origin, checker, directory }: Node): Promise<void> {
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const spare = await ProcessCluster.freeAddresses()
  const localized = (text: string): string =>
    text
      .replaceAll(/https:\/\/[\w.]*example\.com/g, receiver.url.slice(0, -1))
      .replaceAll(/[\w.]*example\.com:7401/g, spare.peer)
      .replaceAll(/[\w.]*example\.com:7402/g, spare.admin)
      .replaceAll(/[\w.]*example\.com:\d+/g, spare.client)
      .replaceAll('"api.example.com"', '"127.0.0.1"')
      .replaceAll('/mnt/backups/schedd', directory)

  const undescribed: string[] = []
  const methods = apiServices().flatMap((service) => service.methods)
  const refused: string[] = []
  let acceptedCount = 0
  for (const { name, example } of methods.toSorted((a, b) => turnOf(a) - turnOf(b))) {
    if (example === undefined) continue
    const body = example.body === undefined ? null : localized(example.body)
    assert.doesNotMatch(body ?? '', /example\.com/, `${name} would leave this machine`)
    const response = await fetch(`${origin}${localized(example.path)}`, {
      method: example.verb,
      headers: { 'content-type': 'application/json', authorization: `Bearer ${rootKey}` },
      body,
    })
    const answer = await response.text()
    const problems = [
      ...(body === null ? [] : checker.requestProblems(name, JSON.parse(body))),
      ...checker.answerProblems(name, response.status, JSON.parse(answer)),
    ]
    undescribed.push(...problems.map((problem) => `${name}: ${problem}`))
    if (response.ok) acceptedCount += 1
    else if (!aboutState.test(answer)) refused.push(`${name}: ${answer}`)
  }
  assert.deepEqual(refused, [])
  assert.deepEqual(undescribed, [])
  assert.ok(acceptedCount > 100, `only ${acceptedCount} calls succeeded`)
}
