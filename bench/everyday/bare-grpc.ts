// Measures what one caller gets from a grpc-js server that only writes and syncs each request. It
// shows how much of a call to schedd is spent in the transport and the disk.

import { fork } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Client, credentials } from '@grpc/grpc-js'
import { CostMeter } from '../cost-meter.ts'
import type { Figure } from '../distribution.ts'
import type { MicroBench } from '../micro.ts'
import { countDelayedSyncs } from '../slow-fsync.ts'
import { divideJobTime } from './job-time.ts'

const request = Buffer.alloc(200, 'x')
const keep = (bytes: Buffer): Buffer => bytes

export const bareGrpc: MicroBench = {
  name: 'bare-grpc',
  summary: `one caller, and a grpc-js server that syncs each request of ${request.length} bytes`,
  async run(directory, count = 4_000) {
    const folder = mkdtempSync(join(directory, 'schedd-bench-'))
    const server = fork(join(import.meta.dirname, 'bare-grpc-main.ts'), [join(folder, 'log')])
    try {
      const [port] = await once(server, 'message', { signal: AbortSignal.timeout(60_000) })
      const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure())
      return await measureBoth(client, server.pid ?? 0, count).finally(() => client.close())
    } finally {
      server.kill()
      rmSync(folder, { recursive: true })
    }
  },
}

async function measureBoth(client: Client, pid: number, count: number): Promise<Figure[]> {
  const load = { pid, count }
  const unary = await measureCalls('unary', load, () => {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    client.makeUnaryRequest('/Bare/Unary', keep, keep, request, (error) =>
      error ? reject(error) : resolve(),
    )
    return promise
  })
  const stream = client.makeBidiStreamRequest('/Bare/Stream', keep, keep)
  const answers = on(stream, 'data')
  const streamed = await measureCalls('on a stream', load, () => {
    stream.write(request)
    return answers.next()
  })
  await once(stream.end(), 'status')
  return [...unary, ...streamed]
}

/** Times `count` calls, after as many to warm up. */
async function measureCalls(
  name: string,
  { pid, count }: { readonly pid: number; readonly count: number },
  call: () => Promise<unknown>,
): Promise<Figure[]> {
  for (let i = 0; i < count; i += 1) await call()
  const metered = { nodes: [pid], generator: process.pid, sink: 0, adminUrls: [] }
  const meter = await CostMeter.start(metered)
  const [syncsBefore, fromMs] = [countDelayedSyncs(), performance.now()]
  for (let i = 0; i < count; i += 1) await call()
  const value = (count * 1_000) / (performance.now() - fromMs)
  meter.stop()
  const parts = divideJobTime(await meter.lap(), count)
  return [
    { name, value, unit: 'calls/s' },
    ...parts.map((part) => ({ ...part, name: `${name}, ${part.name}` })),
    {
      name: `${name}, delayed`,
      value: (countDelayedSyncs() - syncsBefore) / count,
      unit: 'syncs/call',
    },
  ].filter((figure) => !Number.isNaN(figure.value))
}
