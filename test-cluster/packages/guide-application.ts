// Runs the example applications of docs/guides/frameworks.md against a real node, and provides the
// checks that each must pass.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { freePorts } from '#engine/kernel/free-ports'
import type { SchedulerClient } from '#sdk'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'
import { Application, type Started } from './application.ts'
import { root, tarball } from './built.ts'

const page = readFileSync(join(root, 'docs/guides/frameworks.md'), 'utf8')
const patient = { timeoutMs: 90_000, everyMs: 100 }

export function guideFile(name: string): string {
  const block = page.split(`<!-- file: ${name} -->\n`)[1]
  const code = /^```\w+\n(.*?)```/s.exec(block ?? '')?.[1]
  assert.ok(code !== undefined, `the guide has no ${name}`)
  return code
}

export interface Server extends Started {
  readonly url: string
}

export interface GuideApplication {
  readonly application: Application
  readonly client: SchedulerClient
  /** Starts a server with the guide's variables, and waits until it listens. */
  readonly serve: (command: readonly string[]) => Promise<Server>
}

export async function guideApplication(
  t: TestContext,
  { files, packages }: { readonly files: readonly string[]; readonly packages: readonly string[] },
): Promise<GuideApplication> {
  const application = new Application(t, { type: 'module' })
  for (const name of files) application.write(name, guideFile(name))
  await application.install(await tarball('schedd-client'), '@types/node@20.19.9', ...packages)
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  await cluster.start()
  const client = clientFor(t, cluster, { deadlineMs: patient.timeoutMs })
  const { secret } = await client.secrets.create()
  const serve = async (command: readonly string[]): Promise<Server> => {
    const [port] = await freePorts(1)
    const env = {
      PORT: `${port}`,
      WEBHOOK_SECRET: secret,
      SCHEDD_ENDPOINT: cluster.endpoints[0] ?? '',
      NEXT_TELEMETRY_DISABLED: '1',
    }
    const started = await application.start(command, { node: 22, env })
    const url = `http://127.0.0.1:${port}`
    const answers = () => fetch(url).then((response) => response.blob(), String)
    await eventually(command.join(' '), answers, patient).catch(() => started.says(/listening/))
    return { ...started, url }
  }
  return { application, client, serve }
}

async function awaitResult(client: SchedulerClient, taskId: string): Promise<string> {
  assert.equal((await client.waitTask(taskId)).state, 'COMPLETED')
  return Buffer.from((await client.getTaskResult(taskId)).data).toString()
}

/** Asserts that the route accepts a large signed webhook and rejects an unsigned one. */
export async function assertReceivesTasks(client: SchedulerClient, { url }: Server): Promise<void> {
  const webhook = `${url}/hooks/reminder`
  // Parsing and serializing this payload would change its bytes and break the signature.
  const payload = `{ "order":  8, "note": "${'é'.repeat(100_000)}" }`
  const input = { webhook, payload, contentType: 'application/json', retry: { maxAttempts: 1 } }
  const { taskId } = await client.createTask(input)
  assert.equal(await awaitResult(client, taskId), 'reminder for order 8')

  const headers = { 'content-type': 'application/json', 'webhook-id': taskId }
  const unsigned = await fetch(webhook, { method: 'POST', headers, body: '{"order":9}' })
  assert.equal(unsigned.status, 401, await unsigned.text())
}

/** Asserts that the application can create a task and then receives it. */
export async function assertCreatesTasks(client: SchedulerClient, { url }: Server): Promise<void> {
  const response = await fetch(`${url}/orders`, { method: 'POST' })
  const { taskId } = (await response.json()) as { readonly taskId: string }
  assert.equal(await awaitResult(client, taskId), 'reminder for order 7')
}
