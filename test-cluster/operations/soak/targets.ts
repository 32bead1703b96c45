// Starts what runs the soak run's tasks: a webhook receiver, and a worker process in each language.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { goFor } from '#test-cluster/rig/servers/go'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import type { Traffic, Work } from './traffic.ts'

/** Returns the receiver's URL. */
export async function startSlowReceiver(
  t: { after(close: () => void): void },
  traffic: Pick<Traffic, 'noteStart'>,
): Promise<string> {
  const server = createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
    const run = (body: unknown): void => {
      const { id, ms, filler } = body as Work
      traffic.noteStart(id, filler.length)
      setTimeout(() => response.end(), ms).unref()
    }
    // A cancel may cut a request off before its body has arrived.
    json(request).then(run, () => response.destroy())
  })
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}

/** Returns false, having skipped the test, if Python or Go is not available. */
export async function startWorkers(
  t: TestContext,
  cluster: ProcessCluster,
  traffic: Traffic,
): Promise<boolean> {
  const [python, go] = [await pythonFor(t), await goFor(t)]
  if (python === undefined || go === undefined) return false
  const here = (path: string): string => join(import.meta.dirname, path)
  const goWorker = join(cluster.directory, 'worker')
  await go.run(`go build -o '${goWorker}' '${here('worker.go')}'`, here('../../../clients/go'))
  const urls = cluster.nodes.map(({ admin }) => `http://${admin}`).join()
  for (const [program, ...args] of [
    [process.execPath, here('worker-main.ts'), cluster.endpoints.join()],
    [python, here('worker.py'), urls],
    [goWorker, urls],
  ] as const) {
    const env = { ...process.env, ...pythonEnv }
    const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] })
    child.stderr.pipe(createWriteStream(join(cluster.directory, 'workers.log'), { flags: 'a' }))
    t.after(() => child.kill('SIGKILL'))
    createInterface({ input: child.stdout }).on('line', (line) => {
      const [id = '', length] = line.split(' ')
      traffic.noteStart(id, Number(length))
    })
  }
  return true
}
