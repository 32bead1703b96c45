// The soak run's Node worker. Like the other two, it prints a line for each job that it starts.

import { setTimeout } from 'node:timers/promises'
import { Worker } from '#sdk'
import type { Work } from './traffic.ts'

const worker = new Worker({
  endpoints: process.argv[2]?.split(',') ?? [],
  concurrency: 20,
  handlers: {
    async node({ payload }) {
      const { id, ms, filler } = payload as Work
      console.log(`${id} ${filler.length}`)
      await setTimeout(ms)
    },
  },
})
await worker.start()
