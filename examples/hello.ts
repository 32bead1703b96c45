// The first example of the README. It connects to the cluster that `npm start` runs.

import { z } from 'zod'
import { application, job } from '#sdk' // in your own project: '@schedd/client'

const greet = job('greet', {
  input: z.object({ name: z.string() }),
  retry: { after: ['1m', '1h'] },
  run: ({ name }) => `hello ${name}`,
})
const worker = await application({ name: 'hello', jobs: [greet] }).start()

const run = await greet.enqueue({ name: 'Ada' }, { in: '2s' })
console.log(await run.result())
await worker.stop()
