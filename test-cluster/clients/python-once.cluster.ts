// Tests Python's outbox and dedupe store. A failure means that a task of a committed transaction is
// lost, or handled twice.

import { describe, test } from 'node:test'
import { findPythonDriver } from './drivers.ts'
import { checkOnce } from './once-cases.ts'

// The two variants run concurrently, because both mostly wait for leases.
describe("Python's outbox and dedupe", { concurrency: 2 }, () => {
  for (const kind of ['blocking', 'asyncio'] as const) {
    test(kind, { concurrency: 1 }, async (t) => {
      const driver = await findPythonDriver(t, 'recent', kind)
      if (driver !== undefined) await checkOnce(t, driver)
    })
  }
})
