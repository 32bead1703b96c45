// Checks that bulk calls reject a filter whose values are all empty. Otherwise, a script with an
// unset variable would cancel every task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { apiCodec, type JsonValue } from '#proto'
import { refuseEmptyFilter } from './empty-filter.ts'

type Json = Record<string, JsonValue>

test('a filter that names its parts and leaves all of them empty is refused', () => {
  const wrong: Json[] = [
    { filter: { labelSelector: '' } },
    { filter: { label_selector: ' ', queues: [] } },
    { filter: { queues: [''], states: [], scheduleTime: { from: null } } },
    { filter: { queues: [], states: [] } },
    { queueId: '' },
    { queue_id: '', filter: {} },
  ]
  for (const json of wrong) {
    for (const request of ['BulkCancelTasksRequest', 'PurgeDeadLettersRequest']) {
      const act = (): void => refuseEmptyFilter(request, json)
      assert.throws(act, /filter: says nothing: .* empty; give a value/, JSON.stringify(json))
    }
  }
})

test('all is meant by {}, and filled parts pass', () => {
  const right: Json[] = [
    {},
    { filter: {} },
    { filter: null },
    { filter: { queues: ['mail'], minAttemptCount: 0 } },
    { filter: {}, queueId: 'mail' },
    { filter: { minAttemptCount: 2 } },
  ]
  for (const json of right) refuseEmptyFilter('RedriveDeadLettersRequest', json)
})

test('an empty part beside a filled one is refused by name', () => {
  const wrong: [Json, RegExp][] = [
    [{ filter: { labelSelector: '', queues: ['mail'] } }, /filter.labelSelector: is empty/],
    [{ filter: { states: ['TASK_STATE_FAILED'], queues: [] } }, /filter.queues: is empty/],
    [{ filter: { target: 'a', queues: [''] } }, /filter.queues: is empty/],
    [{ filter: { failureKinds: [] }, queueId: 'mail' }, /filter.failureKinds: is empty/],
    [{ filter: { target: 'a', scheduleId: null } }, /filter.scheduleId: is empty/],
    [{ filter: { endTime: { from: '2027-01-01T00:00:00Z', until: null } } }, /endTime.until: is/],
    [{ filter: { target: 'a' }, queue_id: '' }, /queueId: is empty/],
  ]
  for (const [json, message] of wrong) {
    assert.throws(() => refuseEmptyFilter('PurgeDeadLettersRequest', json), message)
  }
})

test('an encoder that writes all defaults need not know the newer fields', () => {
  const texts = { labelSelector: '', scheduleIdPrefix: '', target: '' }
  const filter = { ...texts, states: [], queues: ['mail'], minConsecutiveFailures: 0 }
  refuseEmptyFilter('BulkPauseSchedulesRequest', { filter })
})

test('a filter from an encoder that writes all defaults passes', () => {
  const filters = {
    BulkCancelTasksRequest: 'TaskFilter',
    BulkPauseSchedulesRequest: 'ScheduleFilter',
  } as const
  for (const [request, name] of Object.entries(filters)) {
    const defaults = Object.entries(apiCodec(name).decode(new Uint8Array(0)))
    for (const written of [defaults, defaults.filter(([, value]) => value !== null)]) {
      refuseEmptyFilter(request, { filter: { ...Object.fromEntries(written), queues: ['mail'] } })
    }
  }
})

test('empty lists pass only if all lists of 0.9.0 are spelled out', () => {
  const names = [
    ...['states', 'queues', 'triggerSources', 'failure_kinds', 'httpStatuses'],
    ...['deadLetterReasons', 'skipReasons', 'targetKinds'],
  ]
  const check = (lists: string[], conditions: Json, more: Json = {}): void => {
    const filter = { ...Object.fromEntries(lists.map((name) => [name, []])), ...conditions }
    refuseEmptyFilter('PurgeDeadLettersRequest', { filter, ...more })
  }
  check(names, { target: 'a' })
  check(names, {}, { queueId: 'mail' })
  assert.throws(() => check(names, {}), /says nothing/)
  for (const at of names.keys())
    assert.throws(() => check(names.toSpliced(at, 1), { target: 'a' }), /is empty/)
})
