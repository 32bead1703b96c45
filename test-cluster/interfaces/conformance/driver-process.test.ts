// A failure means that a test can fail only because it killed a driver while that was writing.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DriverProcess } from './driver-process.ts'

test('a driver that ends in the middle of a line still delivers its whole lines', async () => {
  const script = `read command; printf '{"id":1,"ok":{"count":2}}\\n{"event":"sta'`
  const driver = new DriverProcess({ command: '/bin/sh', args: ['-c', script] })
  assert.deepEqual(await driver.ask('count', {}), { count: 2 })
  assert.equal(await driver.ended, 0)
})
