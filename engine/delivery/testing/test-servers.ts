// Loopback servers, executors and sample attempts for tests of webhook delivery. Everything is
// closed automatically when the test ends.

import { createServer, type RequestListener } from 'node:http'
import {
  type AddressInfo,
  connect,
  createServer as createSocketServer,
  type Server,
  type Socket,
} from 'node:net'
import type { TestContext } from 'node:test'
import { systemClock } from '#base/clock'
import type {
  AttemptBase,
  AttemptReport,
  Executor,
  WebhookAttempt,
  WebhookRequest,
} from '../attempt.ts'
import { WebhookExecutor, type WebhookExecutorOptions } from '../webhook/webhook.ts'

export interface TestServer {
  readonly url: string
  readonly port: number
  /** Returns the number of connections accepted so far. */
  readonly accepted: () => number
  /** Resolves when no connection is open. */
  readonly quiet: () => Promise<void>
}

export function httpServer(t: TestContext, listener: RequestListener): Promise<TestServer> {
  return listen(t, createServer(listener))
}

/**
 * Starts a TCP server that calls `answer` with the socket and each chunk of data that it receives.
 */
export function rawServer(
  t: TestContext,
  answer: (socket: Socket, text: string) => void,
): Promise<TestServer> {
  const server = createSocketServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk) => answer(socket, chunk.toString('latin1')))
  })
  return listen(t, server)
}

export async function listen(
  t: TestContext,
  server: Server,
  options: { readonly scheme?: string; readonly host?: string; readonly port?: number } = {},
): Promise<TestServer> {
  const host = options.host ?? '127.0.0.1'
  const sockets = new Set<Socket>()
  let accepted = 0
  let waiting: (() => void)[] = []
  server.on('connection', (socket: Socket) => {
    accepted += 1
    sockets.add(socket)
    socket.on('close', () => {
      sockets.delete(socket)
      if (sockets.size > 0) return
      for (const resolve of waiting) resolve()
      waiting = []
    })
  })
  await new Promise<void>((resolve) => server.listen(options.port ?? 0, host, resolve))
  const { port } = server.address() as AddressInfo
  t.after(async () => {
    for (const socket of sockets) socket.destroy()
    await new Promise<void>((resolve) => server.close(() => resolve()))
  })
  return {
    port,
    url: `${options.scheme ?? 'http'}://127.0.0.1:${port}/`,
    accepted: () => accepted,
    quiet: async () => {
      if (sockets.size > 0) await new Promise<void>((resolve) => waiting.push(resolve))
    },
  }
}

/** Returns a port on which nothing listens. */
export async function closedPort(): Promise<number> {
  const server = createSocketServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await new Promise<void>((resolve) => server.close(() => resolve()))
  return port
}

export function testExecutor(
  t: TestContext,
  options: Partial<WebhookExecutorOptions> = {},
): WebhookExecutor {
  const executor = new WebhookExecutor({
    concurrency: 64,
    connectionsPerOrigin: 8,
    allowNetworks: ['127.0.0.0/8'],
    clock: systemClock,
    ...options,
  })
  t.after(async () => {
    await executor.stop(0)
  })
  return executor
}

export function buildAttempt(
  url: string,
  more: Partial<AttemptBase> & { readonly webhook?: Partial<WebhookRequest> } = {},
): WebhookAttempt {
  return {
    namespace: 'default',
    taskId: 'task-1',
    attempt: 1,
    maxAttempts: 10,
    token: 7,
    scheduledMs: 1_790_000_000_123,
    scheduleId: '',
    // The default is long. A test that needs a timeout passes a short one.
    timeoutMs: 60_000,
    ...more,
    webhook: {
      url,
      method: 'POST',
      headers: {},
      body: Buffer.from('{"n":1}'),
      contentType: 'application/json',
      responseBytesMax: 1_024,
      ...more.webhook,
    },
  }
}

export function report<Sent extends WebhookAttempt>(
  executor: Executor<Sent>,
  attempt: Sent,
): Promise<AttemptReport> {
  return new Promise((resolve) => executor.start(attempt, resolve))
}

/**
 * Polls the condition after each turn of the event loop. It relies on the test's timeout to give
 * up.
 */
export async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise((resolve) => setImmediate(resolve))
}

export interface TestProxy extends TestServer {
  /** The target and the Proxy-Authorization of each CONNECT. */
  readonly asked: readonly string[]
}

/**
 * Starts an HTTP proxy whose tunnels all lead to `toPort` on loopback. Without a port it refuses
 * every tunnel.
 */
export async function proxyServer(t: TestContext, toPort?: number): Promise<TestProxy> {
  const asked: string[] = []
  const server = createServer().on('connect', ({ url, headers }, client) => {
    asked.push(`${url} ${headers['proxy-authorization'] ?? ''}`.trim())
    client.on('error', () => {})
    if (toPort === undefined) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n')
    const target = connect(toPort, '127.0.0.1').on('error', () => client.destroy())
    client.on('close', () => target.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
    client.pipe(target).pipe(client)
  })
  return { ...(await listen(t, server)), asked }
}
