// The Node worker of failures.cluster.ts. trial.ts says what its jobs do.

import { once } from 'node:events'
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { application, job, type JobContext } from '#sdk'

const isHeld = (): boolean => existsSync('hold')

const define = (name: string, work: (context: JobContext) => unknown) =>
  job(name, {
    retryOn: ['NothingIsRetried'],
    async run(_: unknown, context) {
      appendFileSync('began', `${context.idempotencyKey}\n`)
      await work(context)
    },
  })

const jobs = [
  define('hold', async ({ signal, stopping, log }) => {
    stopping.addEventListener('abort', () => log.info('noticed the stop'))
    while (isHeld()) await sleep(200, undefined, { signal })
  }),
  define('save', async ({ stopping }) => {
    if (!stopping.aborted) await once(stopping, 'abort')
    stopping.throwIfAborted()
  }),
  define('ignore', async () => {
    while (isHeld()) await sleep(200)
  }),
  define('block', () => {
    while (isHeld()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)
  }),
  define('crash', () => process.exit(9)),
]

const [, stopTimeout] = process.argv.slice(2)
// With the admin port's URL, the worker would look up the node's address and avoid any relay.
const client = { endpoints: [process.env['SCHEDCTL_ENDPOINTS'] ?? ''] }
await application({ name: 'trial', jobs, client }).work(stopTimeout ? { stopTimeout } : {})
