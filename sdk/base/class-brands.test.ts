// A failure means that a worker retries a NonRetryableError that comes from another bundle.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as own from '../worker/worker-outcomes.ts'

test("the errors of another copy of the package have the same effect as this one's", async () => {
  const url = `${import.meta.resolve('../worker/worker-outcomes.ts')}?copy`
  const other = (await import(url)) as typeof own
  assert.notEqual(other.Snooze, own.Snooze)
  class Declined extends other.NonRetryableError {}
  assert.equal(own.errorToOutcome(new Declined()).failed?.permanent, true)
  assert.ok(own.errorToOutcome(new other.RetryAfter('1m')).failed?.retryAfter)
  assert.ok(own.errorToOutcome(new other.Snooze('1m')).snoozed)
  assert.ok(new other.AttemptAborted('CANCELLED') instanceof own.AttemptAborted)
  assert.ok(!(new own.NonRetryableError() instanceof Declined))
  assert.ok(new Declined() instanceof Declined)
  assert.equal(own.errorToOutcome(null).failed?.permanent, false)
})
