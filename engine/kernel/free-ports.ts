// Finds ports for servers about to start, on a machine where other processes do the same.
// A port is unused until its server starts, and again while that restarts, so being free is not
// enough. Each process takes ports from blocks of its own, and claims a block by listening on its
// first port: the claim ends with the process, however that ends.

import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/**
 * The range lies below the ephemeral ports, so that no outgoing connection takes one meanwhile. It
 * lies above 10080, a port to which `fetch` and browsers refuse to connect.
 */
const firstPort = 10_100
const blockSize = 32
const blockCount = 700

/** Concurrent processes start their search at different blocks. */
let nextBlock = process.pid
/** The ports of the claimed blocks that have not been handed out yet. */
const unused: number[] = []

/** Returns free ports that no other call has returned, in this or any other running process. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = unused.shift()
    if (port === undefined) await claimBlock()
    else if (await isFree(port)) ports.push(port)
  }
  return ports
}

async function claimBlock(): Promise<void> {
  let refusal: unknown
  for (let tries = 0; tries < blockCount; tries += 1) {
    const first = firstPort + (nextBlock++ % blockCount) * blockSize
    try {
      const claim = await listen(first)
      claim.unref()
      for (let port = first + 1; port < first + blockSize; port += 1) unused.push(port)
      return
    } catch (error) {
      refusal = error
    }
  }
  throw new Error(`no port from ${firstPort} on is free on 127.0.0.1`, { cause: refusal })
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port).catch(() => undefined)
  if (server !== undefined) await once(server.close(), 'close')
  return server !== undefined
}

async function listen(port: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy())
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}
