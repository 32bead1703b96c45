// Tests the summary of a log entry's effects. A failure means that every statistic counts attempts
// under the wrong queue, host or outcome.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EntrySummary } from './entry-summary.ts'
import { hostOfTask } from './task-host.ts'
import { attempted, started } from './testing/sample-measurements.ts'

test('attempts are summed by queue, host and outcome', () => {
  const { queues } = new EntrySummary(1, [
    attempted('http://a/1', 30),
    { ...attempted('http://a/1', 1), key: 'shop-2/t' },
    attempted('http://b', 2),
    attempted('http://a/1', 3, 'TIMED_OUT'),
    { ...attempted('http://a/1', 4), queue: 'sms' },
    attempted('http://A:80?to=/2', 10),
  ])
  const rows = [...queues.values()].flatMap(({ name, attempts }) =>
    attempts.map((group) => [name, group.host, group.outcome, group.count, group.durationSumMs]),
  )
  assert.deepEqual(rows, [
    ['shop/mail', 'shop/http://a', 'SUCCEEDED', 2, 40],
    ['shop/mail', 'shop/http://b', 'SUCCEEDED', 1, 2],
    ['shop/mail', 'shop/http://a', 'TIMED_OUT', 1, 3],
    ['shop-2/mail', 'shop-2/http://a', 'SUCCEEDED', 1, 1],
    ['shop/sms', 'shop/http://a', 'SUCCEEDED', 1, 4],
  ])
})

test('starts are summed by their delay', () => {
  const summary = new EntrySummary(1, [100, 100, 99].map(started))
  assert.deepEqual(
    summary.queues.get('shop/mail')?.starts.map(({ count }) => count),
    [2, 1],
  )
})

test('hosts and namespaces with the same hash keep their own names', () => {
  for (const namespace of ['na', '0c']) {
    for (const url of ['http://an', 'http://c0', 'http://an']) {
      assert.equal(hostOfTask({ ...attempted(url), key: `${namespace}/t` }), `${namespace}/${url}`)
    }
  }
})
