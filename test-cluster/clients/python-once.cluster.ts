// If this breaks, a Python application loses a task of its transaction, or does one twice.
// Covers: clients/python/ sdk/outbox-rows.ts sdk/worker-dedupe.ts

import { join } from 'node:path'
import { describe, test } from 'node:test'
import { pythonClient, pythonEnv, pythonFor } from '../servers/python.ts'
import { checkOnce } from './once-cases.ts'

const program = join(pythonClient, 'tests/once_program.py')

// Side by side, since both mostly wait for leases.
describe("Python's outbox and dedupe", { concurrency: 2 }, () => {
  for (const kind of ['blocking', 'asyncio']) {
    test(kind, { concurrency: 1 }, async (t) => {
      const command = await pythonFor(t, 'recent')
      if (command === undefined) return
      await checkOnce(t, { command, args: [program, kind], env: { ...process.env, ...pythonEnv } })
    })
  }
})
