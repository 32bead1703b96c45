// A failure means that the benchmarks report less memory than a system needed during its run.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { MemoryWatch } from './memory-watch.ts'

const heldBytes = 64 * 2 ** 20
const options = { skip: process.platform !== 'linux' }

test('the largest memory includes processes that have ended since', options, async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const script = `held = Buffer.alloc(${heldBytes}, 1); console.log(); process.stdin.resume()`
  const children = [1, 2].map(() => spawn(process.execPath, ['-e', script]))
  const watch = new MemoryWatch(() => children.map(({ pid = 0 }) => pid))
  await Promise.all(children.map(({ stdout }) => once(stdout, 'data')))
  t.mock.timers.tick(1_000)
  for (const { stdin } of children) stdin.end()
  await Promise.all(children.map((child) => once(child, 'close')))
  watch.stop()
  assert.equal(watch.sample(), 0)
  const { totalBytes, processBytes } = watch.readLargest()
  assert.ok(processBytes > heldBytes, `one process held ${processBytes} bytes`)
  assert.ok(totalBytes > processBytes + heldBytes, `both held ${totalBytes} bytes`)
})
