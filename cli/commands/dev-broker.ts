// Starts a Redis for `schedctl dev --demo`, if one is installed, and reads the messages it
// receives.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SchedulerClient, TaskInput } from '#sdk'

const stream = 'demo'
const connectionId = 'demo-redis'
const startTries = 50
const tryAgainMs = 100

export interface DevBroker {
  readonly port: number
  readonly target: NonNullable<TaskInput['message']>
  stop(): Promise<void>
}

export interface DevMessage {
  readonly taskId: string
  readonly attempt: number
  readonly dueMs: number
}

/**
 * Starts Redis and registers it with the cluster. Returns undefined if `redis-server` is not
 * installed or does not start.
 */
export async function startDevBroker(options: {
  readonly client: SchedulerClient
  readonly onMessage: (message: DevMessage) => void
}): Promise<DevBroker | undefined> {
  const port = await findFreePort()
  const args = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no']
  const server = spawn('redis-server', args, { stdio: 'ignore' })
  // Ctrl-C in a terminal also reaches Redis, which may then exit before `stop` is called.
  const closed = new Promise((resolve) => server.once('close', resolve))
  const isSpawned = await once(server, 'spawn').then(Boolean, () => false)
  if (!isSpawned) return undefined
  let isConnected = false
  try {
    isConnected = await registerConnection(options.client, port)
  } finally {
    if (!isConnected) server.kill()
  }
  if (!isConnected) return undefined
  const reader = readMessages(port, options.onMessage)
  return {
    port,
    target: { connection: connectionId, redisStream: { key: stream } },
    async stop(): Promise<void> {
      reader.stop()
      server.kill()
      await closed
    },
  }
}

/** Registers the connection, and waits until a node reaches the broker. */
async function registerConnection(client: SchedulerClient, port: number): Promise<boolean> {
  const addresses = [`127.0.0.1:${port}`]
  try {
    await client.connections.create({ connectionId, kind: 'REDIS', addresses })
  } catch (error) {
    if ((error as { code?: string }).code !== 'RESOURCE_EXISTS') throw error
    await client.connections.update(connectionId, { addresses })
  }
  for (let tries = 0; tries < startTries; tries += 1) {
    const { error } = await client.connections.test(connectionId)
    if (error === undefined) return true
    await sleep(tryAgainMs)
  }
  return false
}

/** Follows the demo's stream by running `redis-cli`, which ships with Redis, once per message. */
function readMessages(
  port: number,
  onMessage: (message: DevMessage) => void,
): { readonly stop: () => void } {
  let last = '0'
  let child: ChildProcess | undefined
  let isStopped = false
  const read = (): void => {
    if (isStopped) return
    const ask = ['XREAD', 'COUNT', '1', 'BLOCK', '0', 'STREAMS', stream, last]
    const reading = spawn('redis-cli', ['-p', `${port}`, '--json', ...ask], {
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    child = reading
    let text = ''
    createInterface({ input: reading.stdout }).on('line', (each) => {
      text += each
    })
    reading.once('error', () => {})
    reading.once('close', () => {
      const found = parseStreamEntry(text)
      if (found === undefined) return
      last = found.id
      onMessage(found.message)
      read()
    })
  }
  read()
  return {
    stop: () => {
      isStopped = true
      child?.kill()
    },
  }
}

/** Parses a reply to XREAD, such as `{"demo": [["1-0", ["idempotency-key", "…", …]]]}`. */
function parseStreamEntry(
  text: string,
): { readonly id: string; readonly message: DevMessage } | undefined {
  if (text === '') return undefined
  const streams = JSON.parse(text) as Record<string, readonly [string, readonly string[]][]>
  const [id, fields = []] = streams[stream]?.[0] ?? []
  if (id === undefined) return undefined
  const valueOf = (name: string): string => fields[fields.indexOf(name) + 1] ?? ''
  return {
    id,
    message: {
      taskId: valueOf('idempotency-key'),
      attempt: Number(valueOf('task-attempt')),
      dueMs: Date.parse(valueOf('scheduled-time')),
    },
  }
}

async function findFreePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  return port
}
