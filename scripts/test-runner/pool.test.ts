// Tests running test jobs in parallel. A failure means that a run overloads the machine, or leaves
// it idle.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Job, runJobs, sortForPacking } from './pool.ts'

test('jobs fill the lanes, beginning with those marked first and then the longest', async () => {
  const running = new Set<string>()
  const seen: string[] = []
  const job = (name: string): Job => ({
    seconds: name === 'c' ? 2 : 1,
    name,
    isFirst: name === 'X',
    run: async () => {
      seen.push([...running.add(name)].join(''))
      await setImmediate()
      running.delete(name)
    },
  })
  const jobs = ['a', 'b', 'c', 'X', 'd', 'e'].map(job)
  await runJobs(sortForPacking(jobs), 2)
  assert.deepEqual(seen, ['X', 'Xc', 'ca', 'ab', 'bd', 'de'])
})
