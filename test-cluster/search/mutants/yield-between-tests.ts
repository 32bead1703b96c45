// Gives the event loop a turn before each test. Without one, a file of synchronous tests reports
// nothing before its end, and a test that spins hides the failures before it.

import { flushCompileCache } from 'node:module'
import { beforeEach } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'

// Threads and forks inherit this import from the command line, but they are not test files.
if (isMainThread && process.send === undefined) {
  beforeEach(async () => {
    // Node writes the cache at exit, which a killed test process never reaches.
    flushCompileCache()
    await setImmediate()
  })
}
