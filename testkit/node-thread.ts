// Starts the thread that runs the test clusters (node/node-thread-main.ts), and sends it requests.
// All clusters share one thread, which keeps the process alive only while one of them is open. This
// file uses no timers, because the test may have installed fake ones.

import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { Addresses, ThreadCall, ThreadMessage, ThreadRequest } from './thread-messages.ts'

/** Sends a request to the node of one cluster. */
export type NodeLink = (request: ThreadRequest) => Promise<Addresses>

let current: NodeThread | undefined

/**
 * Creates the link for a new cluster. Its first request must be `open`. Its last must be `close`,
 * unless `open` fails.
 */
export function linkToNode(): NodeLink {
  current ??= new NodeThread()
  return current.link()
}

class NodeThread {
  private readonly worker: Worker
  private readonly pending = new Map<number, (message: Answer) => void>()
  private lastId = 0
  private linkCount = 0
  private endReason: string | undefined

  constructor() {
    const file = new URL(`./node/node-thread-main${extname(import.meta.url)}`, import.meta.url)
    // The loaders and hooks of a test framework are not meant for the engine.
    this.worker = new Worker(file, { execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } })
    this.worker.on('message', (message: ThreadMessage) => this.receive(message))
    this.worker.on('error', (error: Error) => this.end(error.stack ?? error.message))
    this.worker.on('exit', () => this.end('its thread has ended'))
  }

  link(): NodeLink {
    const cluster = ++this.lastId
    this.adjustLinkCount(1)
    return async (request) => {
      const answer = await this.call({ id: ++this.lastId, cluster, request })
      const isOver = request.type === 'open' ? answer.type === 'failed' : request.type === 'close'
      if (isOver) this.adjustLinkCount(-1)
      if (answer.type === 'done') return answer.addresses
      // Create the error in this thread, so that `instanceof` works in the test.
      throw answer.isBadInput ? new RangeError(answer.message) : new Error(answer.message)
    }
  }

  private adjustLinkCount(change: number): void {
    this.linkCount += change
    if (this.linkCount > 0) this.worker.ref()
    else this.worker.unref()
  }

  private call(call: ThreadCall): Promise<Answer> {
    return new Promise((resolve) => {
      this.pending.set(call.id, resolve)
      if (this.endReason === undefined) this.worker.postMessage(call)
      else this.end(this.endReason)
    })
  }

  private receive(message: ThreadMessage): void {
    if (message.type !== 'idle') {
      this.pending.get(message.id)?.(message)
      this.pending.delete(message.id)
    } else if (this.linkCount === 0) {
      this.end('its thread was idle')
      void this.worker.terminate()
    }
  }

  private end(reason: string): void {
    this.endReason ??= reason
    if (current === this) current = undefined
    const message = `the test cluster has failed: ${this.endReason}`
    for (const id of this.pending.keys()) {
      this.receive({ type: 'failed', id, message, isBadInput: false })
    }
  }
}

type Answer = Exclude<ThreadMessage, { type: 'idle' }>
