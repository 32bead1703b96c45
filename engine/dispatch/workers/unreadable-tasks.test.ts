// Tests the leader's memory of refused tasks, also with a backlog too large for a test cluster.
// A failure means that tasks with a removed argument are handed out for ever, and never run.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptReport } from '#engine/delivery/attempt'
import type { TaskRecord } from '#machine'
import { unreadableLimits, UnreadableTasks } from './unreadable-tasks.ts'

const { tasksMax } = unreadableLimits
const definition = { queue: 'default', retry: { maxAgeMs: 0 } }
const refusal = { outcome: 'FAILED_PERMANENTLY', error: '' } as unknown as AttemptReport
const versions = { own: '2', others: [], canIgnoreFields: true }

function open(taskCount: number) {
  const waiting = new Map<string, TaskRecord>()
  for (let number = 1; number <= taskCount; number += 1) {
    const key = `default/${number}`
    waiting.set(key, { key, number, state: 'PENDING', definition } as TaskRecord)
  }
  const unreadable = new UnreadableTasks((key) => waiting.get(key))
  let nowMs = 0
  /** Hands out every waiting task once, at one a second, and returns how many are left. */
  const offerAll = (): number => {
    for (const task of waiting.values()) {
      nowMs += 1_000
      if (unreadable.mayIgnoreFields(task)) {
        unreadable.forget(task.number)
        waiting.delete(task.key)
      } else unreadable.decide(task, refusal, versions, nowMs)
    }
    return waiting.size
  }
  return { waiting, offerAll }
}

test('JOB-4: a slow backlog runs in the end, even if it is too large to be remembered', () => {
  const { offerAll } = open(2 * tasksMax + 1)
  assert.deepEqual([offerAll(), offerAll(), offerAll()], [2 * tasksMax + 1, tasksMax + 1, 1])
  assert.equal(offerAll(), 0)
})

test('JOB-4: deleted tasks make room for others', () => {
  const { waiting, offerAll } = open(tasksMax + 1)
  offerAll()
  for (let number = 1; number <= tasksMax; number += 1) waiting.delete(`default/${number}`)
  assert.deepEqual([offerAll(), offerAll()], [1, 0])
})

const job = { key: 'default/a', number: 1, nextAttemptAtMs: 0, definition } as TaskRecord

test('JOB-4: a task is kept from a version that has refused it for a second, if that can help', () => {
  const unreadable = new UnreadableTasks(() => job)
  unreadable.decide(job, refusal, { own: 'old', others: ['new'] }, 0)
  assert.ok(unreadable.isKeptFrom('old', job, 999))
  assert.ok(!unreadable.isKeptFrom('old', job, 1_000))
  assert.ok(!unreadable.isKeptFrom('new', job, 0))
  unreadable.decide(job, refusal, { own: 'new', others: ['old'], expectedUntilMs: 60_000 }, 0)
  assert.ok(!unreadable.isKeptFrom('old', job, 0), 'no version is left to try')
})

test('JOB-4: a task that may run without a field is due at once, but only the first time', () => {
  const unreadable = new UnreadableTasks(() => job)
  const refuse = () => unreadable.decide(job, refusal, versions, 0).outcome
  assert.deepEqual([refuse(), refuse()], ['NOT_SENT', 'SNOOZED'])
})
