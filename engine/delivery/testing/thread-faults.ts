// Lets a test run code inside the threads that the product starts. The code runs in an event
// handler, so an error in it is as stray as one from a library's socket handler.

import { syncBuiltinESMExports } from 'node:module'
import type { TestContext } from 'node:test'
import threads, { type WorkerOptions } from 'node:worker_threads'

const listener = `
  const channel = new BroadcastChannel('faults')
  channel.onmessage = ({ data }) => void setImmediate(new Function(data))
  channel.unref()`

/** Returns a function that runs JavaScript in every thread that was started after this call. */
export function allowThreadFaults(t: TestContext): (code: string) => void {
  const { Worker } = threads
  const preload = `--import=data:text/javascript,${encodeURIComponent(listener)}`
  threads.Worker = class extends Worker {
    constructor(file: string | URL, options: WorkerOptions = {}) {
      super(file, { ...options, execArgv: [preload] })
    }
  }
  syncBuiltinESMExports()
  const channel = new BroadcastChannel('faults')
  t.after(() => {
    channel.close()
    threads.Worker = Worker
    syncBuiltinESMExports()
  })
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- this is no window
  return (code) => channel.postMessage(code)
}
