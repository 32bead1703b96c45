// Generates Java clients from the last release's OpenAPI document, with the manual's Maven
// setup, and runs a program with each against today's node. A failure means that upgrading the
// cluster breaks a generated client, or that the node misreads the fields that such a client adds.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { freePorts } from '#engine/kernel/free-ports'
import { lastRelease } from '../released-program.ts'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import {
  findJava,
  findMaven,
  formatDependency,
  quickStartFlags,
} from '#test-cluster/rig/servers/maven-artifacts'
import { MissingTool, orSkip } from '#test-cluster/rig/servers/missing-tool'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { checkout, type Project, projectFor, run } from './project.ts'
import { readReleasedDocument } from './released-document.ts'

const operations = ['CreateTask', 'GetTask', 'UpdateTask', 'BulkCancelTasks']
const readPage = (path: string): string => readFileSync(join(checkout, 'docs', path), 'utf8')
const [, guide = ''] = readPage('guides/spring-boot.md').split('\n## Generate a client\n')
const readBlock = (language: string): string =>
  guide.split(`\`\`\`${language}\n`)[1]?.split('```')[0] ?? ''
const classPath = /^java -cp '(.*?)'/m.exec(guide)?.[1] ?? ''
const mavenArgs = /^mvn (.*)/m.exec(guide)?.[1]?.split(' ') ?? []

const okHttpArtifacts = [
  'com.squareup.okhttp3:logging-interceptor:4.12.0',
  'com.google.code.gson:gson:2.10.1',
  'io.gsonfire:gson-fire:1.9.0',
]

/** Returns the guide's pom.xml. For OkHttp, it gets the options that the reference lists. */
function buildPom(library: string): string {
  if (library === 'native') return readBlock('xml')
  const options = [...readPage('reference/api.md').matchAll(/^\| `(\w+)=(\w+)/gm)].map(
    ([, name, value]) => `<${name}>${value}</${name}>`,
  )
  return readBlock('xml')
    .replace('>native<', `>${library}<`)
    .replace(/<enumUnknownDefaultCase>.*/, options.join(''))
    .replace('<dependencies>', `$&${okHttpArtifacts.map(formatDependency).join('')}`)
}

const joinCluster = shareCluster({ nodes: 1 })

/** The guide's program must accept its task's webhook, and no request that is forged or old. */
async function assertShopVerifies(
  project: Project,
  { java, secret, port }: { java: string[]; secret: string; port: number },
): Promise<void> {
  const [file = '', ...args] = java
  const env = { ...project.env, WEBHOOK_SECRET: secret }
  const shop = spawn(file, [...args, 'Shop'], { cwd: project.cwd, env })
  const closed = once(shop, 'close')
  let said = ''
  for (const output of [shop.stdout, shop.stderr]) output.on('data', (text) => (said += text))
  const post = async (ageSeconds: number, body: string): Promise<number> => {
    const sent = `${Math.floor(Date.now() / 1_000) - ageSeconds}`
    const mac = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'))
    const signature = `v1,other v1,${mac.update(`a.${sent}.signed`).digest('base64')}`
    const headers = { 'webhook-id': 'a', 'webhook-timestamp': sent, 'webhook-signature': signature }
    return (await fetch(`http://127.0.0.1:${port}/remind`, { method: 'POST', headers, body }))
      .status
  }
  try {
    const hasArrived = async () => said.includes('verified {"order":7}') || `it says: ${said}`
    await eventually('the webhook', hasArrived, { timeoutMs: 90_000 })
    const statuses = [await post(0, 'signed'), await post(0, 'changed'), await post(600, 'signed')]
    assert.deepEqual(statuses, [204, 401, 401])
  } finally {
    shop.kill('SIGKILL')
    await closed
  }
}

for (const library of ['native', 'okhttp-gson']) {
  test(
    `a Java client of ${lastRelease.version} works with ${library}`,
    withColdCache,
    async (t) => {
      if (process.env['SCHEDD_FETCH'] === '0') {
        return await orSkip(t, Promise.reject(new MissingTool('Maven Central', 'SCHEDD_FETCH=0')))
      }
      const tools = await orSkip(t, findMaven())
      const project = tools && (await projectFor(t, []))
      if (tools === undefined || project === undefined) return
      const { cluster, client, receiver, namespace } = await joinCluster(t)
      const url = `http://${cluster.nodes[0]?.admin}`
      let document = await readReleasedDocument(lastRelease, operations)
      if (process.env['JAVA_ALL'] === '1' && library === 'native') {
        // A reader of the guide compiles today's whole API, which takes another minute.
        document = (await (await fetch(`${url}/v1/openapi.json`)).json()) as typeof document
      }
      // This makes one field new to the client, even if nothing has been added since the release.
      delete document.components.schemas['Task']?.properties?.['createTime']
      const sources = join(project.cwd, 'src/main/java')
      const [port = 0] = await freePorts(1)
      const shop = readBlock('java')
        .replaceAll('8080', `${port}`)
        .replace('http://127.0.0.1:7402', url)
        .replace('"default"', `"${namespace}"`)
      cpSync(join(import.meta.dirname, 'use-tasks.java'), join(sources, 'UseTasks.java'))
      if (library === 'native') writeFileSync(join(sources, 'Shop.java'), shop)
      writeFileSync(
        join(project.cwd, 'openapi.json'),
        JSON.stringify({ ...document, servers: [{ url }] }),
      )
      writeFileSync(join(project.cwd, 'pom.xml'), buildPom(library))
      await run({ ...project, env: tools.env }, [tools.maven, '-B', ...mavenArgs])

      await client.createTask({ taskId: 'done', webhook: receiver.url, payload: 'sent' })
      await client.waitTask('done')
      const java = [await findJava(), ...quickStartFlags, '-cp', classPath]
      const output = await run(project, [...java, 'UseTasks', namespace])
      assert.deepEqual(output.trim().split('\n'), [
        'text: 5 text/plain; charset=utf-8 hello',
        'bytes: 5 image/png ABC',
        'json: 5 application/json {"order":7}',
        'empty: 5 null null',
        'done: TASK_STATE_COMPLETED',
        'a filter without values: 400',
      ])
      assert.equal((await client.waitTask('text')).state, 'CANCELLED')
      assert.equal((await client.getTask('json')).state, 'PENDING')
      if (library !== 'native') return
      const { secret } = await client.secrets.create()
      await assertShopVerifies(project, { java, secret, port })
    },
  )
}
