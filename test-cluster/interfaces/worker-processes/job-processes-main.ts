// The worker of job-processes.cluster.ts. Its argument holds its options as JSON. Each job writes
// its task's id and its process id to the file `began`.

import { spawn } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { trace } from '@opentelemetry/api'
import { application, isJobProcess, job, type Middleware, type RunContext } from '#sdk'
import { setUpTracing } from '../../../sdk/testing/application-tracing.ts'

const { batches, listens, starts, starves, traces, ...options } = JSON.parse(
  process.argv[2] ?? '{}',
)
const isHeld = (): boolean => existsSync('hold')
const note = (id: string, pid = process.pid): void => appendFileSync('began', `${id} ${pid}\n`)

function block(): void {
  while (isHeld()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
}

const define = (name: string, work: (context: RunContext) => unknown) =>
  job(name, { run: (_: unknown, context) => work(context) })

const kept: unknown[] = []
const jobs = [
  define('pid', () => process.pid),
  define('trace', () => trace.getActiveSpan()?.spanContext().traceId),
  define('obey', ({ signal }) => sleep(3_600_000, undefined, { signal })),
  define('block', ({ log, progress, step, task }) => {
    note(`${task.taskId}-program`, spawn('sleep', ['600']).pid)
    log.info('blocking')
    progress({ done: 1, total: 2 })
    return step.run('compute', block)
  }),
  define('exit', ({ log }) => {
    log.info('last words')
    process.exit(9)
  }),
  define('throw-later', async () => {
    setImmediate(() => {
      throw new RangeError('from a timer')
    })
    await sleep(3_600_000)
  }),
  define('litter', () => {
    setImmediate(() => {
      block()
      throw new Error('left behind')
    })
  }),
  define('exhaust', () => {
    for (;;) kept.push(Array.from({ length: 100_000 }))
  }),
  define('leak', () => void kept.push(Buffer.alloc(300 * 2 ** 20, 1))),
  job('batch', { queue: 'batches', batch: { size: 3, wait: '10ms' }, runBatch: block }),
  job('generator', {
    *run() {
      yield 1
    },
  }),
]

const noteStart: Middleware = ({ context }, next) => {
  note(context.task.taskId)
  return next()
}

if (isJobProcess()) process.on('SIGTERM', () => process.exit(2))
if (isJobProcess() && starves) {
  // The process runs out of memory while it reads a task that comes in several chunks.
  Buffer.concat = () => process.exit(137)
}
if (traces) setUpTracing()
if (listens) createServer().listen(listens, '127.0.0.1').unref()
if (isJobProcess() && existsSync('broken')) throw new Error('a broken deploy')
const version = existsSync('version') ? readFileSync('version', 'utf8') : 'first'
const client = { endpoints: [process.env['SCHEDCTL_ENDPOINTS'] ?? ''] }
const chosen = jobs.filter(({ name }) => (name === 'batch') === Boolean(batches))
const app = application({ name: 'trial', jobs: chosen, client, version, middleware: [noteStart] })
if (starts) await app.start({ ...options, entry: import.meta.url })
else await app.work(options)
appendFileSync('cleaned', `${process.pid}\n`)
