// The application of process-handle.test.ts, and the script of its job processes.

import { once } from 'node:events'
import { createServer } from 'node:net'
import { application, isJobProcess, job } from '../index.ts'

const mail = job('mail', {
  run(_: unknown, { task, log }) {
    if (task.taskId === 'crash') process.kill(process.pid, 'SIGKILL')
    log.info('blocking')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  },
})

export const createApplication = (endpoint: string) =>
  application({ name: 'shop', jobs: [mail], client: { endpoints: [endpoint] } })

if (isJobProcess()) {
  // Like many exporters of metrics, this program goes on if its port is taken.
  const first = createServer().listen(0, '127.0.0.1').unref()
  await once(first, 'listening')
  const { port } = first.address() as { port: number }
  await once(createServer().listen(port, '127.0.0.1'), 'error')
  await createApplication('127.0.0.1:1').work()
}
