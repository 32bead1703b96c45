// Tests Go's outbox and dedupe store. A failure means that a task of a committed transaction is
// lost, or handled twice.

import { test } from 'node:test'
import { buildGoDriver } from './drivers.ts'
import { checkOnce } from './once-cases.ts'

test("Go's outbox and dedupe", async (t) => {
  const driver = await buildGoDriver(t, { withPostgres: true })
  if (driver !== undefined) await checkOnce(t, driver)
})
