// Tests the Python client with the conformance suite. A failure means that the Python client loses
// or repeats work when the cluster has a fault.

import { describe, test } from 'node:test'
import { runConformance } from '../conformance/suite.ts'
import { findPythonDriver } from './drivers.ts'

// The two variants run concurrently, because both mostly wait for leases. The blocking worker wraps
// the asyncio worker, which is therefore tested on both Python versions.
describe('the Python client passes the conformance suite', { concurrency: 2 }, () => {
  test('blocking, on the oldest Python', async (t) => {
    const driver = await findPythonDriver(t, 'oldest', 'blocking')
    if (driver !== undefined) await runConformance(t, driver)
  })

  test('asyncio, on a recent Python', async (t) => {
    const driver = await findPythonDriver(t, 'recent', 'asyncio')
    if (driver !== undefined) await runConformance(t, driver)
  })
})
