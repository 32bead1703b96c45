// What sending a webhook costs its thread, beside plain undici with the same request. The receiver
// is nginx in a process of its own, so its work is not counted.

import { Pool } from 'undici'
import { systemClock } from '#base/clock'
import { attemptOn } from '#engine/delivery/testing/test-servers'
import { requestHeaders } from '#engine/delivery/webhook/request-headers'
import { createWebhookExecutor } from '#engine/delivery/webhook/webhook'
import { startNginx } from '../test-cluster/servers/nginx.ts'
import type { Figure } from './distribution.ts'
import type { MicroBench } from './micro.ts'

const requestsDefault = 20_000
const rounds = 5
const connections = 64
const body = Buffer.alloc(100, 'x')

export const webhooksBench: MicroBench = {
  name: 'webhooks',
  summary: `${rounds} rounds of requests to nginx, in turns with plain undici`,
  run,
}

/** Sends one request, and tells the status of its response. */
type Send = (number: number, done: (status: number) => void) => void

async function run(_directory: string, requests = requestsDefault): Promise<Figure[]> {
  const nginx = await startNginx()
  const origin = `http://127.0.0.1:${nginx.port}`
  const pool = new Pool(origin, { connections })
  const executor = createWebhookExecutor({
    concurrency: 2 * connections,
    connectionsPerOrigin: connections,
    allowNetworks: ['127.0.0.0/8'],
    clock: systemClock,
  })
  const attempt = attemptOn(`${origin}/hook`, { webhook: { body } })
  const headers = requestHeaders(attempt, Date.now()) as string[]
  const request = { path: '/hook', method: 'POST', headers, body }
  const senders: Record<string, Send> = {
    schedd: (number, done) =>
      void executor.start({ ...attempt, taskId: `task-${number}` }, ({ status }) => done(status)),
    'undici dispatch': (_, done) => void pool.dispatch(request, statusHandler(done)),
    'undici request': (_, done) =>
      void pool.request(request).then(async (response) => {
        await response.body.dump()
        done(response.statusCode)
      }),
  }
  try {
    return await inTurns(senders, requests)
  } finally {
    await executor.stop(0)
    await pool.destroy()
    await nginx.stop()
  }
}

function statusHandler(done: (status: number) => void): Parameters<Pool['dispatch']>[1] {
  let found = 0
  return {
    onRequestStart: () => {},
    onResponseStart: (_, status) => void (found = status),
    onResponseData: () => {},
    onResponseEnd: () => done(found),
    onResponseError: () => done(0),
  }
}

async function inTurns(
  senders: Readonly<Record<string, Send>>,
  requests: number,
): Promise<Figure[]> {
  const runs = Object.entries(senders).map(([name, send]) => ({ name, send, us: [] as number[] }))
  for (const { send } of runs) await cpuUsOf(send, requests) // Compiles.
  for (let round = 0; round < rounds; round += 1) {
    for (const { send, us } of runs) us.push(await cpuUsOf(send, requests))
  }
  return runs.flatMap(({ name, us }) => {
    const sorted = us.toSorted((a, b) => a - b)
    const places = { least: 0, median: rounds >> 1, most: rounds - 1 }
    return Object.entries(places).map(([which, at]) => {
      return { name: `${name}: ${which}`, value: sorted[at] ?? Number.NaN, unit: 'µs/task' }
    })
  })
}

/** CPU of this thread for one request, with all connections busy. */
async function cpuUsOf(send: Send, requests: number): Promise<number> {
  const before = process.threadCpuUsage()
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let [sent, answered] = [0, 0]
  const done = (status: number): void => {
    if (status !== 200) reject(new Error(`a request ended with the status ${status}`))
    else if (++answered === requests) resolve()
    else if (sent < requests) send(sent++, done)
  }
  while (sent < Math.min(connections, requests)) send(sent++, done)
  await promise
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / requests
}
