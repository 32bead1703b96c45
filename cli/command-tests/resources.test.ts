// Tests what `schedctl queue`, `ns` and `op` send and print. A failure means that an update clears
// a field that it did not name, or that a failed operation looks successful to a script.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageOutputs } from '#proto'
import { exitCodes } from '../process/exit-codes.ts'
import { lines, setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

test('an update names the paths of its options, and no others', async () => {
  node.answers = { UpdateQueue: { queue: { queueId: 'mail' } } }
  const args = [
    'queue',
    'update',
    'mail',
    '--rate',
    '2.5',
    '--max-attempts',
    '3',
    '--retention',
    '1d',
  ]
  const ran = await run(args)
  assert.equal(ran.code, exitCodes.ok)
  const request = node.calls[0]?.request as {
    readonly queue: { readonly rateLimit: object; readonly labels: object }
    readonly updateMask: { readonly paths: string[] }
  }
  assert.deepEqual(request.updateMask.paths, [
    'rate_limit.max_dispatches_per_second',
    'retry_policy.max_attempts',
    'retention.max_age',
  ])
  assert.deepEqual(request.queue.rateLimit, {
    maxDispatchesPerSecond: 2.5,
    maxBurstSize: 0,
    maxConcurrentDispatches: 0,
  })
})

test('dead letters, quotas of bytes and rate, retention: each is an option', async () => {
  node.answers = { CreateQueue: { queue: { queueId: 'q' } }, UpdateNamespace: { namespace: {} } }
  const policy = ['--dlq-retention', '2d', '--dlq-keep', '5', '--max-tasks', '9', '--label', 'a=b']
  assert.equal((await run(['queue', 'create', 'q', ...policy])).code, exitCodes.ok)
  const queue = node.calls[0]?.request['queue'] as MessageOutputs['Queue']
  const { retention, maxCount } = queue.deadLetterPolicy ?? {}
  assert.deepEqual([retention?.seconds, maxCount, queue.maxTasks], ['172800', '5', '9'])
  assert.deepEqual([queue.labels, queue.rateLimit], [{ a: 'b' }, null])
  node.calls.length = 0
  const quotas = ['--max-payload-bytes', '1000', '--retention', '1h', '--no-paused']
  assert.equal((await run(['ns', 'update', 'shop', ...quotas])).code, exitCodes.ok)
  const request = node.calls[0]?.request as unknown as MessageOutputs['UpdateNamespaceRequest']
  const paths = ['paused', 'quotas.max_payload_bytes', 'retention.max_age']
  assert.deepEqual(request.updateMask?.paths, paths)
  assert.equal(request.namespace?.quotas?.maxPayloadBytes, '1000')
})

test('an update without options is refused before anything is sent', async () => {
  for (const args of [
    ['queue', 'update', 'q'],
    ['ns', 'update', 'n'],
    ['calendar', 'update', 'c'],
  ]) {
    const ran = await run(args)
    assert.equal(ran.code, exitCodes.usage, args.join(' '))
    assert.match(ran.stderr, /nothing to change/)
  }
  assert.equal(node.calls.length, 0)
})

test('--wait follows an operation to its end, and fails when it does', async () => {
  const operation = { operationId: 'op-1', detail: 'cancels', state: 'OPERATION_STATE_RUNNING' }
  const failed = {
    ...operation,
    state: 'OPERATION_STATE_FAILED',
    error: { code: 9, message: 'too many' },
    totalCount: '7',
  }
  node.answers = { PurgeQueue: { operation }, WaitOperation: { operation: failed } }
  const ran = await run(['queue', 'purge', 'mail', '--max', '3'])
  assert.equal(ran.code, exitCodes.failed)
  assert.deepEqual(lines(ran.stdout), ['operation/op-1 failed: too many (0 of 7 changed)'])
  const purge = node.calls.find(({ method }) => method === 'PurgeQueue')
  const { options } = (purge ?? assert.fail('nothing was sent')).request as unknown as {
    options: { maxAffected: string }
  }
  assert.equal(options.maxAffected, '3')
  const without = await run(['queue', 'purge', 'mail'])
  assert.equal(without.code, exitCodes.ok)
  assert.match(without.stdout, /operation\/op-1 started/)
})

test('the progress of a backup is counted in parts', async () => {
  const state = 'OPERATION_STATE_SUCCEEDED'
  const kind = 'OPERATION_KIND_BACKUP'
  const operation = { operationId: 'op-1', kind, state, succeededCount: '3' }
  node.answers = { CreateBackup: { operation } }
  const ran = await run(['backup', 'create', '--wait'])
  assert.deepEqual(lines(ran.stdout), ['operation/op-1 succeeded (3 parts done)'])
})

test('a running backup shows its bytes and the time left', async () => {
  const begun = { operationId: 'op-1', kind: 'OPERATION_KIND_BACKUP' }
  const transfer = { doneBytes: 2 ** 20, totalBytes: 2 ** 30, timeLeft: { seconds: 120 } }
  const operation = { ...begun, state: 'OPERATION_STATE_RUNNING', transfer }
  node.answers = {
    CreateBackup: { operation },
    ListOperations: { operations: [operation] },
    WaitOperation: { operation: { ...begun, state: 'OPERATION_STATE_SUCCEEDED' } },
  }
  const shown = /1.0 MiB of about 1.0 GiB copied, 2m left/
  assert.match((await run(['backup', 'create', '--wait'])).stderr, shown)
  assert.match((await run(['op', 'list'])).stdout, shown)
})

test('events are asked for by type; an unknown type is named with those there are', async () => {
  const event = { eventId: '1-2-0', type: 'EVENT_TYPE_TASK_FAILED', taskId: 'a', queueId: 'q' }
  node.answers = { ListEvents: { events: [event], nextPageToken: 'more' } }
  const ran = await run(['events', '--type', 'task_failed', '--limit', '1'])
  assert.equal(ran.code, exitCodes.ok)
  assert.match(lines(ran.stdout)[1] ?? '', /TASK_FAILED\s+a\s+q/)
  assert.equal(node.calls.length, 1, 'no page is asked for that is not wanted')
  assert.deepEqual(node.calls[0]?.request['types'], ['EVENT_TYPE_TASK_FAILED'])
  const wrong = await run(['events', '--type', 'task_exploded'])
  assert.equal(wrong.code, exitCodes.usage)
  assert.match(wrong.stderr, /"task_exploded" is not an event[^]*task_failed/)
})

test('stats of a queue: what waits and what it waits for, for people and for scripts', async () => {
  const stats = { pendingCount: '3', readyCount: '1', blockedBy: ['BLOCK_REASON_QUEUE_PAUSED'] }
  node.answers = { GetQueueStats: { stats } }
  const once = await run(['queue', 'stats', 'mail'])
  assert.equal(once.code, exitCodes.ok)
  assert.match(once.stdout, /pending: +3\n/)
  assert.match(once.stdout, /blocked by: +QUEUE_PAUSED/)
  const json = await run(['queue', 'stats', 'mail', '-o', 'json'])
  assert.equal(JSON.parse(json.stdout).readyCount, '1')
})

test('deleting a queue: at once, or as an operation that is named', async () => {
  node.answers = { DeleteQueue: { operation: null } }
  const gone = await run(['queue', 'delete', 'mail', '--if-exists'])
  assert.equal(gone.code, exitCodes.ok)
  assert.match(gone.stdout, /queue\/mail deleted/)
  assert.equal(node.calls[0]?.request['allowMissing'], true)
  const state = 'OPERATION_STATE_PENDING'
  node.answers = { DeleteQueue: { operation: { operationId: 'op-1', detail: 'cancels', state } } }
  const begun = await run(['queue', 'delete', 'mail', '--force'])
  assert.match(begun.stdout, /op-1 started/)
  assert.equal(node.calls.at(-1)?.request['force'], true)
})

test('keys of a queue: listed with what holds them; limits are replaced as a whole', async () => {
  const key = { key: 'tenant 7', queueId: 'mail', readyCount: '4', pause: { reason: 'abuse' } }
  node.answers = { ListKeys: { keys: [key] }, PauseKey: { key }, SetKeyLimit: { key } }
  const listed = await run(['queue', 'keys', 'mail', '--held'])
  assert.match(listed.stdout, /tenant 7 +0 +4 +0 +abuse/)
  assert.equal(node.calls[0]?.request['onlyHeld'], true)
  const paused = await run(['queue', 'key', 'pause', 'mail', 'tenant 7', '--for', '10m'])
  assert.match(paused.stdout, /key tenant 7 of queue\/mail paused until /)
  const nothing = await run(['queue', 'key', 'limit', 'mail', 'tenant 7'])
  assert.equal(nothing.code, exitCodes.usage)
  await run(['queue', 'key', 'limit', 'mail', 'tenant 7', '--clear'])
  assert.equal(node.calls.at(-1)?.request['limit'], null)
})

test('a calendar follows a file: what is wrong with that is said, and refresh fails', async () => {
  const icsUrl = 'https://example.com/days.ics'
  const calendar = { calendarId: 'ch', icsUrl, etag: 'v7', lastError: 'example.com answered 404' }
  const warnings = [{ code: 'NO_FUTURE_DAYS', field: 'calendar.days', message: 'have passed' }]
  const answer = { calendar: { ...calendar, days: [{ date: '2020-01-01' }] }, warnings }
  node.answers = Object.fromEntries(
    ['CreateCalendar', 'GetCalendar', 'UpdateCalendar'].map((method) => [method, answer]),
  )
  const made = await run(['calendar', 'create', 'ch', '--ics-url', icsUrl])
  assert.equal(made.code, exitCodes.ok)
  assert.equal(made.stdout, 'calendar/ch created (dates: 1)\n')
  assert.match(made.stderr, /^warning: calendar\.days: have passed$/m)
  assert.match(made.stderr, /days\.ics cannot be used: example\.com answered 404/)
  const refreshed = await run(['calendar', 'refresh', 'ch'])
  assert.equal(refreshed.code, exitCodes.failed)
  const request = node.calls.at(-1)?.request as unknown as MessageOutputs['UpdateCalendarRequest']
  assert.deepEqual(request.updateMask?.paths, ['ics_url'])
  assert.deepEqual([request.calendar?.icsUrl, request.calendar?.etag], [icsUrl, 'v7'])
  node.answers = { GetCalendar: { calendar: { calendarId: 'ch' } } }
  const without = await run(['calendar', 'refresh', 'ch'])
  assert.equal(without.code, exitCodes.usage)
  assert.match(without.stderr, /not subscribed to a file/)
})

test('the name of a calendar day may contain "="', async () => {
  await run(['calendar', 'create', 'c', '--day', '2027-01-01=a=b'])
  assert.match(JSON.stringify(node.calls[0]?.request), /"name":"a=b"/)
})

test('count quotas and the failures filter refuse fractions', async () => {
  for (const words of ['ns create a --max-tasks 1.5', 'schedule list --filter failures=1.5']) {
    assert.match((await run(words.split(' '))).stderr, /not a whole number/, words)
  }
})
