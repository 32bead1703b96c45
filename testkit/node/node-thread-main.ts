// The entry point of the thread that runs the nodes of test clusters. A thread has globals of its
// own, so a test's fake timers do not reach the nodes, and nothing here reaches the test.

import { parentPort } from 'node:worker_threads'
import { defined } from '#base/assert'
import { systemClock, type Timer } from '#base/clock'
import { freePorts } from '#engine/kernel/free-ports'
import { TestNode } from './test-node.ts'
import type { Addresses, NodeSettings, ThreadCall, ThreadMessage } from '../thread-messages.ts'

/** The thread stays this long after its last cluster, so that the next test need not load it. */
const idleMs = 5_000
/** Opening is retried, because another process may take a free port before the node binds it. */
const openTriesMax = 10

const port = defined(parentPort ?? undefined, 'this file is run as a thread')
const nodes = new Map<number, TestNode>()
let idle: Timer | undefined

port.on('message', (call: ThreadCall) => {
  const { id } = call
  idle?.cancel()
  void answer(call)
    .then(
      (addresses) => send({ type: 'done', id, addresses }),
      (error: unknown) => {
        const message = error instanceof Error ? error.message : String(error)
        send({ type: 'failed', id, message, isBadInput: error instanceof RangeError })
      },
    )
    .then(() => {
      if (nodes.size === 0) idle = systemClock.after(idleMs, () => send({ type: 'idle' }))
    })
})

function send(message: ThreadMessage): void {
  port.postMessage(message)
}

async function answer({ cluster, request }: ThreadCall): Promise<Addresses> {
  if (request.type === 'open') {
    const dateOffsetMs = request.dateMs - systemClock.wallMs()
    nodes.set(cluster, await open({ ...request.settings, dateOffsetMs }))
  }
  const node = defined(nodes.get(cluster), 'a test uses only a cluster that is open')
  if (request.type === 'route') node.routes.add(request.origin, request.port)
  if (request.type === 'advance') {
    node.dateOffsetMs = request.dateMs - systemClock.wallMs()
    await node.advance(request.move)
  }
  if (request.type === 'close') {
    nodes.delete(cluster)
    await node.close()
  }
  return node.addresses
}

async function open(settings: NodeSettings): Promise<TestNode> {
  for (let tries = 1; ; tries += 1) {
    const [free = 0, freeForRest = 0] = await freePorts(2)
    const ports = { port: settings.port || free, restPort: settings.restPort || freeForRest }
    try {
      return await TestNode.open({ ...settings, ...ports })
    } catch (error) {
      const { code, port: taken } = error as { code?: string; port?: number }
      if (code !== 'EADDRINUSE') throw error
      const isChosen = taken === settings.port || taken === settings.restPort
      if (isChosen || tries === openTriesMax) {
        const message = `port ${taken} is in use: stop what listens there, or choose another`
        throw new Error(message, { cause: error })
      }
    }
  }
}
