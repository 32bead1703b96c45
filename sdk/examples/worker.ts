// An example worker with two handlers. In your own project, import from '@schedd/client'.
//
//   node sdk/examples/worker.ts 127.0.0.1:7400

import { setTimeout as sleep } from 'node:timers/promises'
import { NonRetryableError, Worker, type WorkerTask } from '../index.ts'

interface Guest {
  readonly name?: string
}

const worker = new Worker({
  endpoints: process.argv.slice(2),
  concurrency: 4,
  handlers: {
    greet: ({ payload }: WorkerTask<Guest>) => {
      if (payload.name === undefined) throw new NonRetryableError('whom?')
      return { greeting: `hello ${payload.name}` }
    },
    // A long-running handler reports progress, and stops when its signal aborts.
    count: async ({ payload }: WorkerTask<{ readonly to: number }>, { signal, heartbeat }) => {
      for (let at = 1; at <= payload.to; at += 1) {
        await sleep(100, undefined, { signal })
        heartbeat(`${at} of ${payload.to}`)
      }
      return payload.to
    },
  },
  onError: (error) => console.error(error.message),
})

await worker.start()
console.log(`${worker.workerId} is ready`)
// Running handlers get up to ten seconds to finish.
process.once('SIGTERM', () => void worker.stop({ deadlineMs: 10_000 }))
