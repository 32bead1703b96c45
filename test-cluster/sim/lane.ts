// A worker thread that runs the simulation for each seed that lanes.ts sends it.

import { parentPort } from 'node:worker_threads'
import { defined } from '#base/assert'
import { runSeed } from './run.ts'

const port = defined(parentPort ?? undefined, 'this file is run as a thread')

port.on('message', (seed: number) => {
  runSeed(seed).then(
    (result) => port.postMessage(result),
    // An error outside the simulation is fatal. It ends this thread and with it the whole batch.
    (error: unknown) =>
      setImmediate(() => {
        throw error
      }),
  )
})
