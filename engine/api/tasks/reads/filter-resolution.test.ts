// Tests who may search payloads, and when. A failure means that a viewer can guess a payload from
// counts, or that a condition is ignored and a bulk change reaches every task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CallContext, Caller } from '#engine/api/request/context'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

const filter = { payload: { contains: 'acme' } }
const reads = [
  'TaskService/ListTasks',
  'TaskService/CountTasks',
  'TaskService/CountFailures',
  'QueueService/ListDeadLetters',
]

test('only an editor of the namespace may search its payloads', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const editorOf = (namespace: string): Partial<CallContext> => {
    const grants: Caller['grants'] = [
      { role: 'ROLE_VIEWER', namespace: '' },
      { role: 'ROLE_EDITOR', namespace },
    ]
    return { caller: { actor: 'key/k', grants } as Caller }
  }
  const denied = { code: 'PERMISSION_DENIED' }
  for (const method of reads) {
    await assert.rejects(fixture.ask(method, { filter }, editorOf('other')), denied)
    await fixture.ask(method, { filter }, editorOf('default'))
  }
  const ofAll = { namespace: '-', filter }
  await assert.rejects(fixture.ask('TaskService/ListTasks', ofAll, editorOf('default')), denied)
})

test('conditions that are empty, or in another syntax, are refused', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const texts = ['a', 'a=', '=b', 'a!=b', 'a==b', 'a>=1', '$.a=b', '.a=b', 'a[0]=b', 'a = b']
  for (const payload of [{}, { contains: ' ' }, ...texts.map((text) => ({ fields: [text] }))]) {
    const cancel = fixture.ask('OperationService/BulkCancelTasks', { filter: { payload } })
    await assert.rejects(cancel, { code: 'INVALID_ARGUMENT' })
  }
})
