// Tests bulk commands as a script calls them: without a terminal, and with variables that may be
// empty. A failure means that something is cancelled or deleted unintentionally.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { omitDefaults, lines, setUpSchedctl, task } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()
const operation = { operationId: 'op-1', state: 'OPERATION_STATE_PENDING', detail: 'works' }
const methods = (): string[] => node.calls.map(({ method }) => method)

test('the number of matches is printed before the operation begins', async () => {
  const byState = [
    { state: 'TASK_STATE_PENDING', count: 40 },
    { state: 'TASK_STATE_RETRYING', count: 2 },
    { state: 'TASK_STATE_COMPLETED', count: 900 },
  ]
  node.answers = { CountTasks: { count: 942, byState }, BulkCancelTasks: { operation } }
  const cancelled = await run(['task', 'cancel', '--all'])
  assert.equal(cancelled.code, exitCodes.ok)
  assert.equal(cancelled.stderr, 'this cancels 42 tasks\n')
  assert.deepEqual(methods(), ['CountTasks', 'BulkCancelTasks'])
  node.answers = { CountSchedules: { count: 1 }, BulkDeleteSchedules: { operation } }
  const deleted = await run(['schedule', 'delete', '--filter', 'queue=mail'])
  assert.equal(deleted.stderr, 'this deletes 1 schedule\n')
  assert.deepEqual(omitDefaults(node.calls.at(-2)?.request), {
    namespace: 'default',
    filter: { queues: ['mail'] },
  })
})

test('a bulk delete refuses --force, and says how to undo it', async () => {
  const started = { ...operation, kind: 'OPERATION_KIND_DELETE_TASKS' }
  node.answers = { CountTasks: {}, BulkDeleteTasks: { operation: started } }
  const refused = await run(['task', 'delete', '--all', '--force'])
  assert.match(refused.stderr, /--force applies only to ids/)
  assert.deepEqual([refused.code, methods()], [exitCodes.usage, []])
  const { stderr } = await run(['task', 'delete', '--all'])
  assert.match(stderr, /"schedctl op undo op-1" undoes/)
})

test("a schedule's runs are counted by a dry run, which includes the buffered ones", async () => {
  const counted = { ...operation, state: 'OPERATION_STATE_SUCCEEDED', totalCount: 4 }
  const byState = [{ state: 'TASK_STATE_RUNNING', count: 1 }]
  node.answers = { CountTasks: { count: 1, byState }, BulkCancelTasks: { operation: counted } }
  const { stderr } = await run(['task', 'cancel', '--schedule', 's', '--request-id', 'mine'])
  assert.match(stderr, /^this cancels 4 tasks\n/)
  const sent = node.calls.map(({ request }) => JSON.stringify(request))
  assert.deepEqual(
    sent.map((text) => text.includes('"dryRun":true')),
    [true, false],
  )
  assert.deepEqual(
    sent.map((text) => text.includes('"mine"')),
    [false, true],
  )
})

test('an operation with failed items, or for a queue that does not exist, says so', async () => {
  const ended = { ...operation, state: 'OPERATION_STATE_SUCCEEDED' }
  node.answers = { BulkCancelTasks: { operation: { ...ended, succeededCount: 1, failedCount: 8 } } }
  const partly = await run(['task', 'cancel', '--all', '--wait'])
  assert.equal(partly.code, exitCodes.failed)
  assert.match(partly.stdout, /ended with failures \(1 changed, 8 failed\)/)
  const GetQueue = { refuse: 'RESOURCE_NOT_FOUND', grpc: 'NOT_FOUND', tryAgain: 'no', message: '' }
  node.answers = { BulkCancelTasks: { operation: { ...ended, dryRun: true } }, GetQueue }
  const none = await run(['task', 'cancel', '--queue', 'hoks', '--dry-run'])
  assert.match(none.stderr, /there is no queue hoks/)
})

test('the operation runs even if counting fails', async () => {
  // Existing scripts must keep working.
  node.answers = { PurgeDeadLetters: { operation } }
  const ran = await run(['dlq', 'purge', '--all'])
  assert.deepEqual([ran.code, ran.stderr], [exitCodes.ok, ''])
  assert.match(ran.stdout, /op-1 started/)
})

test('dead letters are redriven or deleted by ids, by a filter, or all of them', async () => {
  node.answers = { PurgeDeadLetters: { operation }, RedriveDeadLetters: { operation } }
  for (const args of [['purge'], ['redrive'], ['redrive', 'a', '--queue', 'mail']]) {
    assert.equal((await run(['dlq', ...args])).code, exitCodes.usage, args.join(' '))
  }
  assert.deepEqual(methods(), [])
  assert.equal((await run(['dlq', 'redrive', '--queue', 'mail'])).code, exitCodes.ok)
  assert.equal((await run(['dlq', 'purge', '--error', 'refused'])).code, exitCodes.ok)
})

const succeededLate = {
  task: task('a', { attemptCount: 1, deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' }),
  lateSuccessTime: { seconds: 1 },
  hazard: { code: 'SUCCEEDED_LATE', message: 'task a did succeed' },
}

test('a dead letter that succeeded is marked, and runs again only with --force', async () => {
  node.answers = {
    ListDeadLetters: { deadLetters: [succeededLate] },
    GetDeadLetter: { deadLetter: succeededLate },
    RedriveDeadLetter: { task: task('a') },
    RetryTask: { task: task('a') },
  }
  assert.match((await run(['dlq', 'list'])).stdout, /^a .*SUCCEEDED LATE/m)
  const shown = await run(['dlq', 'get', 'a'])
  assert.match(shown.stdout, /^late success: .*would repeat the work$/m)
  assert.match(shown.stdout, /^attempts: +1 \(at most once\)$/m)
  for (const words of ['dlq redrive a', 'task retry a']) {
    assert.equal((await run(words.split(' '))).code, exitCodes.conflict)
    const { code, stdout, stderr } = await run([...words.split(' '), '--force'])
    assert.partialDeepStrictEqual(node.calls.at(-1)?.request, { force: true })
    assert.deepEqual([code, stdout], [exitCodes.ok, 'task/a requeued\n'])
    assert.match(stderr, /^warning: task\/a is forced/)
  }
  assert.match((await run(['dlq', 'redrive', 'a', '--dry-run'])).stderr, /task a did succeed/)
  node.answers = { ...node.answers, GetDeadLetter: { deadLetter: { task: task('a') } } }
  assert.equal((await run(['dlq', 'redrive', 'a'])).stderr, '')
})

test('a bulk redrive says what it leaves out, and why', async () => {
  const parent = { task: task('p', { endReason: 'END_REASON_DEPENDENCY_FAILED' }) }
  const deadLetters = [succeededLate, succeededLate, parent, { task: task('b') }]
  node.answers = {
    CountTasks: { byState: [{ state: 'TASK_STATE_FAILED', count: 4 }] },
    ListDeadLetters: { deadLetters },
    RedriveDeadLetters: { operation },
  }
  const { stderr } = await run(['dlq', 'redrive', '--all'])
  assert.match(
    stderr,
    /redrives 1 dead letter\n.* 2 that succeeded late.*\n.* 1 that failed because/,
  )
  node.answers = { ...node.answers, ListDeadLetters: { deadLetters, nextPageToken: 'more' } }
  assert.match(
    (await run(['dlq', 'redrive', '--all'])).stderr,
    /out any whose work is or may be done/,
  )
})

test('--skip-compensated reaches the node with a filter, and is refused with ids', async () => {
  node.answers = {
    CountTasks: { byState: [{ state: 'TASK_STATE_FAILED', count: 2 }] },
    ListDeadLetters: { deadLetters: [{ task: task('a'), mayHaveCompensated: true }] },
    RedriveDeadLetters: { operation },
    BulkRerunTasks: { operation },
    GetShardMap: { featureLevel: 16 },
  }
  assert.match(
    (await run(['dlq', 'redrive', '--all'])).stderr,
    /out 1 that may have compensated.*\(a\)/,
  )
  for (const words of ['dlq redrive', 'task rerun']) {
    const line = [...words.split(' '), '--skip-compensated']
    assert.equal((await run([...line, '--queue', 'mail'])).code, exitCodes.ok)
    assert.partialDeepStrictEqual(node.calls.at(-1)?.request, { skipCompensated: true })
    assert.equal((await run([...line, 'a'])).code, exitCodes.usage)
  }
})

test('a dry run changes nothing, with ids as with a filter', async () => {
  node.answers = {
    GetTask: { task: task('a') },
    GetSchedule: { schedule: { scheduleId: 's' } },
    GetDeadLetter: { deadLetter: { task: task('a') } },
  }
  const commands = [
    ...['task cancel a', 'task run a', 'task delete a --force', 'dlq redrive a'],
    ...['schedule pause s', 'schedule delete s'],
  ]
  for (const words of commands) {
    const ran = await run([...words.split(' '), '--dry-run'])
    assert.match(ran.stdout, /^\w+\/[as],? .*dry run\)$/m, words)
    assert.equal(ran.code, exitCodes.ok)
  }
  const unended = await run(['task', 'delete', 'a', '--dry-run'])
  assert.match(unended.stdout, /^task\/a, PENDING, would not be deleted/)
  assert.ok(methods().every((method) => method.startsWith('Get')))
})

test('filters of schedules are joined by AND, and none of them is empty', async () => {
  node.answers = { BulkDeleteSchedules: { operation } }
  const labels = ['--filter', 'labels=team=a', '--filter', 'labels=env=dev']
  await run(['schedule', 'delete', ...labels, '--dry-run'])
  assert.deepEqual(omitDefaults(node.calls[0]?.request['filter']), {
    labelSelector: 'team=a,env=dev',
  })
  node.calls.length = 0
  const wrong = ['queue=', 'id= ', 'labels=', 'state=,', 'target=']
  for (const filter of wrong) {
    const ran = await run(['schedule', 'delete', '--filter', filter])
    assert.equal(ran.code, exitCodes.usage, filter)
  }
  const twice = await run(['schedule', 'delete', '--filter', 'queue=a', '--filter', 'queue=b'])
  assert.match(lines(twice.stderr)[0] ?? '', /queue was given before/)
  assert.equal((await run(['task', 'cancel', '--queue', ' , '])).code, exitCodes.usage)
  assert.deepEqual(methods(), [])
})

test('queue purge refuses a --max that is not a number', async () => {
  // An invalid number would reach the server as 0, which means no limit.
  const ran = await run(['queue', 'purge', 'mail', '--max', 'ten'])
  assert.deepEqual([ran.code, methods()], [exitCodes.usage, []])
})

test('a node that would ignore a condition on the payload is not sent it', async () => {
  node.answers = { GetShardMap: {}, BulkCancelTasks: { operation } }
  const { code, stderr } = await run(['task', 'cancel', '--payload-field', 'user=a'])
  assert.notEqual(code, exitCodes.ok)
  assert.match(stderr, /needs schedd 0\.12\.0/)
  assert.doesNotMatch(methods().join(), /Cancel/)
})
