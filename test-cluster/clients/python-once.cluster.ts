// If this breaks, a Python application loses a task of its transaction, or does one twice.
// Covers: clients/python/ sdk/outbox-rows.ts sdk/worker-dedupe.ts

import { describe, test } from 'node:test'
import { findPythonDriver } from './drivers.ts'
import { checkOnce } from './once-cases.ts'

// Side by side, since both mostly wait for leases.
describe("Python's outbox and dedupe", { concurrency: 2 }, () => {
  for (const kind of ['blocking', 'asyncio'] as const) {
    test(kind, { concurrency: 1 }, async (t) => {
      const driver = await findPythonDriver(t, 'recent', kind)
      if (driver !== undefined) await checkOnce(t, driver)
    })
  }
})
