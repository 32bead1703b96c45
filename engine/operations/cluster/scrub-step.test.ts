// Tests the scrub, which checks every node's files for damage. A failure means that damage is
// attributed to the wrong node, or that the scrub waits forever for a dead one.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { Clock } from '#base/clock'
import { ScrubJobs, type ScrubState } from '#engine/cluster/scrub-jobs'
import { FrozenClock, until } from '#engine/testing/solo-raft-group'
import type { PageResult } from '#engine/api/operations/operation-page'
import { scrubStep } from './scrub-step.ts'

/** A clock whose timers fire in the next turn of the event loop. */
const clock: Clock = Object.assign(new FrozenClock(), {
  after: (_: number, act: () => void) => {
    setImmediate(act)
    return { cancel: () => {} }
  },
})

async function run(scrub: (node: number, job: string) => Promise<ScrubState>) {
  const call = (node: number, _name: string, { job }: { job: string }) => scrub(node, job)
  const step = scrubStep({ clock, cluster: { call } as never })
  const request = { details: { nodes: [1, 2, 3], job: 'j' } }
  const options = { onlyCounts: false, limit: 1, timeoutMs: 1 }
  const failures: PageResult['failures'][number][] = []
  let unchanged = 0
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page: PageResult = await step(request as never, cursor, options)
    failures.push(...page.failures)
    unchanged += page.unchanged
    cursor = page.cursor
  }
  return { unchanged, failures: failures.map((f) => `${f.resourceId}: ${f.error?.message}`) }
}

test('each node is read, and what is damaged has the name of its node and its file', async () => {
  let served = 0
  const damage = [{ file: 'state/000005.ldb', what: 'a bit', isServed: true }]
  const jobsByNode = [1, 2, 3].map(
    (node) =>
      new ScrubJobs(
        async () => (node === 2 ? damage : []),
        () => void (served += 1),
      ),
  )
  const ran = await run(async (node, job) => (jobsByNode[node - 1] as ScrubJobs).startOrPoll(job))
  assert.deepEqual(ran, { unchanged: 2, failures: ['node 2: state/000005.ldb: a bit'] })
  assert.equal(served, 1)
})

test('a node that is away for a while is waited for, one that stays away is named', async () => {
  let asked = 0
  const ran = await run(async (node) => {
    asked += 1
    if (node === 3 || asked < 50) throw new Error('no answer')
    return { isDone: true, damage: [] }
  })
  assert.deepEqual(ran, { unchanged: 2, failures: ['node 3: was not read: no answer'] })
})

test('what could not be read is read again, one reading after the other', async () => {
  let [reads, atOnce] = [0, 0]
  const jobs = new ScrubJobs(
    async () => {
      reads += 1
      atOnce += 1
      assert.equal(atOnce, 1)
      await new Promise(setImmediate)
      atOnce -= 1
      if (reads === 1) throw new Error('too many files')
      return []
    },
    () => {},
  )
  jobs.startOrPoll('a')
  jobs.startOrPoll('b')
  await until(() => jobs.startOrPoll('b').isDone)
  assert.match(jobs.startOrPoll('a').problem ?? '', /too many files/)
  await until(() => jobs.startOrPoll('a').isDone)
  assert.equal(reads, 3)
})
