// Tests the paths of update masks. A failure means that an update of one field changes another, or
// keeps what it should replace.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findValueKind, withField } from './field-path.ts'
import { apiCodec } from './schema.ts'

const task = {
  priority: 5,
  labels: { team: 'a', 'example.com/cost': '1' },
  retryPolicy: { maxAttempts: 3, minBackoff: { seconds: '1', nanos: 0 } },
  target: { kind: 'webhook', webhook: { url: 'https://a/', headers: { x: 'y' } } },
}

const change = (path: string, from: object): object | undefined =>
  withField('Task', path, { into: task, from: from as Record<string, unknown> })

test('a path changes its field alone', () => {
  assert.deepEqual(change('priority', { priority: 7 }), { ...task, priority: 7 })
  assert.deepEqual(change('retry_policy.max_attempts', { retryPolicy: { maxAttempts: 9 } }), {
    ...task,
    retryPolicy: { ...task.retryPolicy, maxAttempts: 9 },
  })
  assert.deepEqual(change('retry_policy', {}), { ...task, retryPolicy: null })
  assert.deepEqual(change('retry_policy.max_attempts', {}), {
    ...task,
    retryPolicy: { ...task.retryPolicy, maxAttempts: 0 },
  })
})

test('below a map is a key, with all its dots', () => {
  const labels = { 'example.com/cost': '2' }
  const changed = change('labels.example.com/cost', { labels })
  assert.deepEqual(changed, { ...task, labels: { ...task.labels, ...labels } })
  assert.deepEqual(change('labels.team', {}), {
    ...task,
    labels: { 'example.com/cost': '1' },
  })
})

test('a header is the same in any case, a label is not', () => {
  const of = (path: string, headers: object): unknown => {
    const changed = change(`target.webhook.headers.${path}`, { target: { webhook: { headers } } })
    return (changed as typeof task).target.webhook.headers
  }
  assert.deepEqual(of('X', { X: 'z' }), { X: 'z' })
  assert.deepEqual(of('X', {}), {})
  assert.deepEqual(of('a', { a: 'b' }), { x: 'y', a: 'b' })
  const { labels } = change('labels.TEAM', { labels: { TEAM: 'b' } }) as typeof task
  assert.deepEqual(labels, { ...task.labels, TEAM: 'b' })
})

test('a member of a oneof takes the place of the others', () => {
  const worker = { handler: 'mail' }
  const target = { kind: 'worker', worker }
  assert.deepEqual(change('target.worker', { target }), { ...task, target })
  assert.deepEqual(change('target.worker.handler', { target }), { ...task, target })
  const url = 'https://b/'
  const webhook = { url, headers: { x: 'y' } }
  assert.deepEqual(change('target.webhook.url', { target: { webhook: { url } } }), {
    ...task,
    target: { kind: 'webhook', webhook },
  })
})

test('what is no field is none', () => {
  for (const path of [
    'x',
    'retry_policy.x',
    'priority.x',
    'callbacks.target',
    'target.webhook?.url',
  ])
    assert.equal(change(path, {}), undefined, path)
})

test('what is cleared is as if it had never been set', () => {
  const rules = [{ action: 'RETRY_ACTION_STOP' }]
  const into = { retryPolicy: { maxAttempts: 3, rules } }
  const change = withField('Task', 'retry_policy.rules', { into, from: { retryPolicy: {} } })
  assert.deepEqual(change, { retryPolicy: { maxAttempts: 3, rules: [] } })
  assert.deepEqual(withField('Task', 'labels', { into: task, from: {} })?.['labels'], {})
  const unset = withField('Task', 'retry_policy', { into: task, from: { retryPolicy: null } })
  assert.equal(unset?.['retryPolicy'], null, 'as the codec gives it')
})

test('a field below a message that was not there comes with the rest of that message', () => {
  const made = withField('Queue', 'retry_policy.max_attempts', {
    into: { retryPolicy: null },
    from: { retryPolicy: { maxAttempts: 5 } },
  })
  const codec = apiCodec('Queue')
  const { retryPolicy } = codec.decode(codec.encode({ retryPolicy: { maxAttempts: 5 } }))
  assert.deepEqual(made, { retryPolicy })
})

test('a name says whether a text, JSON or another value is meant there', () => {
  const at = (path: string): string => findValueKind('Schedule', path.split('.'))
  for (const path of ['scheduleId', 'labels.a', 'spec.cron', 'task_template.payload_text']) {
    assert.equal(at(path), 'text', path)
  }
  for (const path of ['maxRuns', 'labels', 'spec', 'taskTemplate.payload', 'x.y']) {
    assert.equal(at(path), 'value', path)
  }
  assert.equal(at('taskTemplate.payloadJson.labels.a'), 'json')
})
