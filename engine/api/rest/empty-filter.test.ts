// If this breaks: a script that writes the value of a variable into the filter of a bulk call
// cancels every task when the variable is not set.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { JsonValue } from '#proto'
import { refuseEmptyFilter } from './empty-filter.ts'

type Json = Record<string, JsonValue>

test('a filter that names its parts and leaves all of them empty is refused', () => {
  const wrong: Json[] = [
    { filter: { labelSelector: '' } },
    { filter: { label_selector: ' ', queues: [] } },
    { filter: { queues: [''], states: [], scheduleTime: { from: null } } },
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

test('all is meant by {}, and a part that says something is enough', () => {
  const right: Json[] = [
    {},
    { filter: {} },
    { filter: null },
    { filter: { labelSelector: '', queues: ['mail'] } },
    { filter: {}, queueId: 'mail' },
    { filter: { minAttemptCount: 2 } },
  ]
  for (const json of right) refuseEmptyFilter('RedriveDeadLettersRequest', json)
  refuseEmptyFilter('ListTasksRequest', { filter: { labelSelector: '' } })
})
