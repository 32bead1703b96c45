// Finds ports for tests of `schedctl dev`, which needs a hundred consecutive ones.

import { once } from 'node:events'
import { createServer } from 'node:net'
import type { TestContext } from 'node:test'

/** The demo uses ports up to 90 above its first one. */
const blockSize = 100
/** This range is below that of `freePorts`, and above the ports of a developer's `npm start`. */
const ports = { from: 8_200, until: 10_000 }

/**
 * Returns the first port of a free block. The port just below it stays bound until the test ends,
 * so that other tests skip the block.
 */
export async function claimPorts(t: TestContext): Promise<number> {
  for (let claim = ports.from; claim < ports.until; claim += blockSize) {
    const servers = Array.from({ length: blockSize }, () => createServer())
    let isFree = true
    for (const [offset, server] of servers.entries()) {
      isFree &&= await once(server.listen(claim + offset, '127.0.0.1'), 'listening').then(
        Boolean,
        () => false,
      )
    }
    const [held, ...probes] = servers
    await Promise.all(probes.map((server) => once(server.close(), 'close')))
    t.after(() => held?.close())
    if (isFree) return claim + 1
  }
  throw new Error(`no ${blockSize} ports in a row are free from ${ports.from} to ${ports.until}`)
}
