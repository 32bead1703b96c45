// Runs the manual's configurations of nginx and HAProxy, with only addresses and paths replaced. A
// failure means that one is wrong, or that a client does not work if it can reach only the proxy.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { parseDocument } from 'yaml'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { freePorts } from '#engine/kernel/free-ports'
import { apiLimits } from '#proto'
import { SchedulerClient, Worker } from '#sdk'
import { type DriverOptions, DriverProcess } from '../conformance/driver-process.ts'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { startProxy } from '#test-cluster/rig/servers/proxies'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { buildGoDriver, findPythonDriver } from './drivers.ts'
import { createScratchFolder } from './programs.ts'

const page = join(import.meta.dirname, '../../../docs/operate/install.md')
const keys = createScratchFolder()
const authorityFile = join(keys, 'authority.pem')
const apiKey = 'root'.repeat(10)
/** One try takes a call's whole time, so a call fails if it goes to the node's own address. */
const timeouts = { deadlineMs: 60_000, attemptTimeoutMs: 60_000 }
const timeoutNames = {
  nginx: ['grpc_read_timeout', 'proxy_read_timeout'],
  haproxy: ['timeout client', 'timeout server'],
}

test('clients that can reach only a proxy', async (t) => {
  const node = await startHiddenNode(t)
  const drivers = { python: await findPythonDriver(t), go: await buildGoDriver(t) }
  for (const name of ['nginx', 'haproxy'] as const) {
    await t.test(name, async (sub) => {
      const [grpc = 0, admin = 0, closed = 0] = await freePorts(3)
      const [, block = ''] = readFileSync(page, 'utf8').split(`\`\`\`${name}\n`)
      // The first of the three nodes is down, and our node stands for the other two.
      const config = block
        .slice(0, block.indexOf('```'))
        .replaceAll(/10\.0\.0\.1:\d+/g, `127.0.0.3:${closed}`)
        .replaceAll(/[\d.]+:7400\b/g, `127.0.0.1:${node.grpc}`)
        .replaceAll(/[\d.]+:7402\b/g, `127.0.0.1:${node.admin}`)
        .replace('port 7402', `port ${node.admin}`)
        .replace('*:7400', `127.0.0.1:${grpc}`)
        .replace('*:7402', `127.0.0.1:${admin}`)
        .replaceAll('/etc/ssl/schedd', keys)
      assertOutlastsWaits(config, timeoutNames[name])
      await sub.test('the limits of the API', async (own) => {
        if (await serverFor(own, () => startProxy(name, config, admin)))
          await checkSizes(own, grpc, admin)
      })
      // Our clients must also work with nginx's default limit of 1 MiB.
      const strict = config.replaceAll(/client_max_body_size.*/g, '')
      const proxy = await serverFor(sub, () => startProxy(name, strict, admin))
      if (proxy === undefined) return
      const client = await connect(sub, grpc)
      await sub.test('typescript', (own) => checkLargeJobs(own, client))
      for (const [language, driver] of Object.entries(drivers)) {
        if (driver === undefined) continue
        const namespace = `${name}-${language}`
        await client.namespaces.create(namespace)
        await sub.test(language, (own) => checkDriver(own, driver, namespace, admin))
      }
      assert.doesNotMatch(proxy.printed, /node[23] is DOWN/)
    })
  }
})

async function connect(t: TestContext, port: number): Promise<SchedulerClient> {
  const tls = { authority: readFileSync(authorityFile, 'utf8') }
  const client = new SchedulerClient({ endpoints: [`127.0.0.1:${port}`], tls, apiKey, ...timeouts })
  t.after(() => client.close())
  await client.connect()
  return client
}

/** Reads the timeouts, because the longest wait would take too long for a test. */
function assertOutlastsWaits(config: string, names: readonly string[]): void {
  const waitMs = Math.max(apiLimits.waitMsMax, apiLimits.leaseTasksWaitMsMax)
  for (const name of names) {
    const minutes = Number(new RegExp(`${name} (\\d+)m\\b`).exec(config)?.[1])
    assert.ok(minutes * 60_000 > waitMs, `${name} must exceed ${waitMs} ms`)
  }
}

/** Sends the largest requests and a long URL, and provokes an error with many details. */
async function checkSizes(t: TestContext, grpc: number, admin: number): Promise<void> {
  const send = async (method: string, path: string, body = ''): Promise<number | undefined> => {
    const headers = { authorization: `Bearer ${apiKey}`, 'content-type': 'application/json' }
    const options = { method, headers, ca: readFileSync(authorityFile), agent: false }
    const sent = request(`https://127.0.0.1:${admin}/v1/namespaces/default/${path}`, options)
    const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage]
    return response.resume().statusCode
  }
  const task = { target: { worker: { handler: 'none' } } }
  const largest = JSON.stringify({ task }).padEnd(apiLimits.requestBytesMax)
  assert.equal(await send('POST', 'tasks', largest), 200)
  assert.equal(await send('GET', 'tasks?pageSize=1'.padEnd(15_000, '&')), 200)

  const client = await connect(t, grpc)
  const payload = Buffer.alloc(apiLimits.requestBytesMax - 1_000)
  await assert.rejects(client.call('CreateTask', { task: { ...task, payload } }), /payload/)
  const names = Array.from({ length: apiLimits.labelCountMax }, (_, at) => `${at}`.padEnd(200, '!'))
  const labels = Object.fromEntries(names.map((name) => [name, name]))
  await assert.rejects(client.call('CreateTask', { task: { ...task, labels } }), /labels/)
}

/** Starts a node with TLS that advertises a silent address, and returns its real ports. */
async function startHiddenNode(t: TestContext): Promise<{ grpc: number; admin: number }> {
  const subject = { cluster: 'local', days: 30 }
  makeCa(keys, subject)
  const hosts = ['127.0.0.1', '127.0.0.2', 'schedd.example.com']
  const own = makeNodeCertificate(keys, { ...subject, node: 1, hosts })
  copyFileSync(own.certificateFile, join(keys, 'proxy.pem'))
  copyFileSync(own.keyFile, join(keys, 'proxy.key'))
  const rootKeyFile = join(keys, 'root.key')
  writeFileSync(rootKeyFile, apiKey, { mode: 0o600 })
  const cluster = await clusterFor(t, {
    nodes: 1,
    tls: () => ({ ...own, authorityFile, clients: 'required' }),
    access: { rootKeyFile },
    tasks: { payloadBytesMax: 512 * 1024 },
  })
  const findPort = (kind: 'client' | 'admin'): number =>
    Number(cluster.nodes[0]?.[kind].split(':')[1])
  const grpc = findPort('client')
  const { configPath } = cluster.process(1)
  const config = parseDocument(readFileSync(configPath, 'utf8'))
  config.setIn(['cluster', 'nodes', 0, 'client'], `127.0.0.2:${grpc}`)
  config.setIn(['client', 'listenHost'], '127.0.0.1')
  writeFileSync(configPath, JSON.stringify(config))
  const silent = createServer((socket) => socket.on('error', () => {}).resume())
  t.after(() => silent.close())
  await once(silent.listen(grpc, '127.0.0.2'), 'listening')
  await cluster.start()
  return { grpc, admin: findPort('admin') }
}

/** Both the tasks and the results, which are ready together, exceed 1 MiB. */
async function checkLargeJobs(t: TestContext, client: SchedulerClient): Promise<void> {
  const concurrency = 100
  const task = { worker: { handler: 'render' }, payload: 'x'.repeat(30_000) }
  const inputs = Array.from({ length: concurrency }, () => task)
  const tasks = await Promise.all(inputs.map((input) => client.createTask(input)))
  const together = Promise.withResolvers<string>()
  let runCount = 0
  const render = (): Promise<string> => {
    runCount += 1
    if (runCount === concurrency) together.resolve('x'.repeat(50_000))
    return together.promise
  }
  const worker = new Worker({ client, concurrency, handlers: { render }, onError: () => {} })
  t.after(() => worker.stop())
  await worker.start()
  for (const { taskId } of tasks) {
    assert.equal((await client.waitTask(taskId, { timeoutMs: 60_000 })).state, 'COMPLETED')
  }
  assert.equal(runCount, concurrency)
}

async function checkDriver(
  t: TestContext,
  options: DriverOptions,
  session: string,
  port: number,
): Promise<void> {
  const env = { ...options.env, SSL_CERT_FILE: authorityFile }
  const driver = new DriverProcess({ ...options, env })
  t.after(() => driver.kill())
  const rest = [`https://127.0.0.1:${port}`]
  await driver.ask('connect', { session, namespace: session, grpc: [], rest, apiKey, ...timeouts })
  await driver.ask('startWorker', { session, concurrency: 1, leaseTtlMs: 30_000 })
  // The batch has two tasks, which together exceed 1 MiB as JSON.
  await driver.ask('createBatch', { session, payload: 'x'.repeat(400_000) })
  const { run, taskId = '' } = await driver.events.find('a run', ({ event }) => event === 'started')
  await driver.ask('finish', { session, run, outcome: { type: 'return', text: 'done' } })
  const ended = await driver.ask('waitTask', { session, taskId, timeoutMs: 30_000 })
  assert.partialDeepStrictEqual(ended, { state: 'COMPLETED' })
}
