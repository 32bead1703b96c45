// Tests running test jobs in parallel. A failure means that a timing-sensitive test does not run
// alone, or that CI overruns or drops a required job.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Job, runJobs } from './pool.ts'

const usual = { seconds: 1, isAlone: false, isOptional: false }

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
  await runJobs(jobs, { lanes: 2, deadlineMs: Infinity, nowMs: () => 0 })
  assert.deepEqual(seen, ['a', 'ab', 'bc', 'X', 'd', 'de'])
})

test('a slow machine drops the optional jobs that would end late (RUNNER-6)', async () => {
  let nowMs = 0
  const job = (name: string, seconds: number, isOptional: boolean): Job => ({
    ...usual,
    name,
    seconds,
    isOptional,
    run: async () => void (nowMs += 2_000 * seconds),
  })
  const jobs = [job('a', 10, false), job('b', 8, true), job('c', 4, true), job('d', 50, false)]
  const dropped = await runJobs(jobs, { lanes: 1, deadlineMs: 30_000, nowMs: () => nowMs })
  assert.deepEqual(
    dropped.map(({ name }) => name),
    ['b'],
  )
  assert.equal(nowMs, 128_000)
})
