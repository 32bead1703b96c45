// Tests the search for free ports. A failure means that tests that run side by side start their
// servers on each other's ports.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { freePorts } from './free-ports.ts'

test('ports that are still unused are not given to another caller', async (t) => {
  const own = await freePorts(40)
  // A thread has its own copy of the module and our pid, so it searches where we did.
  const other = new Worker(
    `import(${JSON.stringify(import.meta.resolve('./free-ports.ts'))})
      .then(({ freePorts }) => freePorts(40))
      .then((ports) => require('node:worker_threads').parentPort.postMessage(ports))`,
    { eval: true },
  )
  t.after(() => other.terminate())
  const [others] = (await once(other, 'message')) as [number[]]
  assert.equal(new Set([...own, ...others]).size, 80)
})

test('a port on which something listens is passed over', async (t) => {
  const [last = 0] = await freePorts(1)
  const server = createServer().listen(last + 1, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  assert.ok(!(await freePorts(3)).includes(last + 1))
})
