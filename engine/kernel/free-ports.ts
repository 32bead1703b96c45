// Finds free ports for servers about to start. They are not reserved: another process may win one.

import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** Below the ephemeral range, so that no outgoing connection takes a port meanwhile. */
const firstPort = 10_000
const endPort = 32_768
const triesMax = 100
/** Concurrent processes start their search at different ports. */
let cursor = process.pid * 101

/** Free ports, held open together so that none is returned twice, then released. */
export async function freePorts(count: number): Promise<number[]> {
  const held = await Promise.all(Array.from({ length: count }, hold))
  await Promise.all(held.map(({ server }) => once(server.close(), 'close')))
  return held.map(({ port }) => port)
}

async function hold(): Promise<{ readonly server: Server; readonly port: number }> {
  for (let tries = 1; ; tries += 1) {
    cursor += 1
    const port = firstPort + (cursor % (endPort - firstPort))
    const server = createServer()
    try {
      await once(server.listen(port, '127.0.0.1'), 'listening')
      return { server, port }
    } catch (error) {
      if (tries === triesMax) throw error
    }
  }
}
