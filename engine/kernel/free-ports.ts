// Ports for servers that tests and benchmarks are about to start.
// Owns: finding them.  Does not: keep them: who is slow may lose one to another who looks.

import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** Below those that a system gives to connections on their way out: none can take one meanwhile. */
const firstPort = 10_000
const endPort = 32_768
const triesMax = 100
/** Processes that look at the same time begin at different places. */
let place = process.pid * 101

/** Free ports, held open together so that none is handed out twice, then let go. */
export async function freePorts(count: number): Promise<number[]> {
  const held = await Promise.all(Array.from({ length: count }, hold))
  await Promise.all(held.map(({ server }) => once(server.close(), 'close')))
  return held.map(({ port }) => port)
}

async function hold(): Promise<{ readonly server: Server; readonly port: number }> {
  for (let tries = 1; ; tries += 1) {
    place += 1
    const port = firstPort + (place % (endPort - firstPort))
    const server = createServer()
    try {
      await once(server.listen(port, '127.0.0.1'), 'listening')
      return { server, port }
    } catch (error) {
      if (tries === triesMax) throw error
    }
  }
}
