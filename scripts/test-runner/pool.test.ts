// Tests running test jobs in parallel. A failure means that a timing-sensitive test does not run
// alone.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Job, runJobs } from './pool.ts'

const usual = { seconds: 1, isAlone: false }

test('jobs fill the lanes, but one that is alone has them all', async () => {
  const running = new Set<string>()
  const seen: string[] = []
  const job = (name: string): Job => ({
    ...usual,
    name,
    isAlone: name === 'X',
    run: async () => {
      seen.push([...running.add(name)].join(''))
      await setImmediate()
      running.delete(name)
    },
  })
  const jobs = ['a', 'b', 'c', 'X', 'd', 'e'].map(job)
  await runJobs(jobs, 2)
  assert.deepEqual(seen, ['a', 'ab', 'bc', 'X', 'd', 'de'])
})
