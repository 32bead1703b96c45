// Tests the calls that act on an existing task. A failure means that "run now" does not make a task
// due, a dead letter is lost, or a wait never returns. The services, router, state machine and
// LevelDB are real. One node holds the shard, and the test acts as its executor.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandToFields } from '#engine/shard/codec/command-codec'
import type { SoloShard } from '#engine/testing/solo-shard'
import type { AttemptResult, Command, Outcome } from '#machine'
import { keys, scanIndex } from '#storage'
import { startTaskFixture, type TaskFixture } from '../testing/task-fixture.ts'

const url = 'https://example.com/hook'
const sessionId = 7

interface Told {
  readonly taskId: string
  readonly state: string
  readonly etag: string
  readonly attemptCount: number
  readonly redriveCount: number
  readonly queue: string
  readonly payload: Uint8Array
  readonly triggerSource: string
  readonly labels: Record<string, string>
}

async function create({ rpc }: TaskFixture, task: object, more: object = {}): Promise<Told> {
  const whole = { task: { target: { webhook: { url } }, ...task }, ...more }
  const answer = await rpc('CreateTask', whole)
  return (answer as { task: Told }).task
}

async function get({ rpc }: TaskFixture, taskId: string): Promise<Told> {
  return ((await rpc('GetTask', { taskId })) as { task: Told }).task
}

async function apply({ shard }: TaskFixture, ...commands: Command[]): Promise<readonly Outcome[]> {
  const write = { commands: commands.map(commandToFields), bytes: 100 }
  const answer = await shard.local.write({ ...write, returnTasks: [], returnSchedules: [] }, 5_000)
  return answer.outcomes
}

/** Advances the shard's clock to now, and leases the tasks to the test's session. */
async function grant(fixture: TaskFixture, ...ids: string[]): Promise<void> {
  const { clock } = fixture.shard
  const keys = ids.map((id) => `default/${id}`)
  await apply(
    fixture,
    { type: 'AdvanceClock', clockMs: clock.wallMs(), sparesSessions: false },
    { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 600_000 },
    { type: 'GrantLeases', sessionId, start: true, keys },
  )
}

async function report(
  fixture: TaskFixture,
  id: string,
  more: Partial<AttemptResult> = {},
): Promise<readonly Outcome[]> {
  const { machine } = fixture.shard.replica
  const task = machine.readTask(`default/${id}`)
  const nowMs = fixture.shard.clock.wallMs()
  const result: AttemptResult = {
    task: task?.number ?? 0,
    token: task?.lease?.token ?? 0,
    outcome: 'FAILED_PERMANENT',
    status: 400,
    error: 'no good',
    response: new Uint8Array(0),
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    retryAfterMs: 0,
    jitter: 0,
    ...more,
  }
  return await apply(fixture, { type: 'CompleteAttempts', sessionId, results: [result] })
}

const later = { delay: { seconds: '3600' } }

test('run now, reschedule: the time is what was said last; what is refused says why', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc, shard } = fixture
  await create(fixture, { taskId: 'a', ...later })
  assert.equal((await get(fixture, 'a')).state, 'TASK_STATE_PENDING')
  await rpc('RunTask', { taskId: 'a', requestId: 'r1' })
  await grant(fixture)
  assert.equal((await get(fixture, 'a')).state, 'TASK_STATE_READY')
  const again = (await rpc('RunTask', { taskId: 'a', requestId: 'r1' })) as { task: Told }
  assert.equal(again.task.state, 'TASK_STATE_READY')
  const move = { taskId: 'a', delay: { seconds: '60' } }
  await rpc('RescheduleTask', move)
  assert.equal((await get(fixture, 'a')).state, 'TASK_STATE_PENDING')
  const timeless = { taskId: 'a' }
  await assert.rejects(rpc('RescheduleTask', timeless), /schedule_time: is required/)
  shard.clock.pass(61_000)
  await grant(fixture, 'a')
  await assert.rejects(rpc('RunTask', { taskId: 'a' }), { code: 'TASK_IN_FLIGHT' })
  const moved = await rpc('RescheduleTask', move)
  const { inFlightAttempt } = moved as { inFlightAttempt: { attemptNumber: number } }
  assert.equal(inFlightAttempt.attemptNumber, 1, 'the answer names what was under way')
  await report(fixture, 'a', { outcome: 'SUCCEEDED', status: 200, error: '' })
  await assert.rejects(rpc('RunTask', { taskId: 'a' }), { code: 'TASK_ENDED' })
  const ended = (await rpc('CancelTask', { taskId: 'a' })) as { task: Told }
  assert.equal(ended.task.state, 'TASK_STATE_COMPLETED', 'a terminal task is the answer as it is')
})

async function deadRows({ store, local }: SoloShard): Promise<number> {
  let rows = 0
  for await (const page of scanIndex(store, keys.allDeadRange(local.group))) rows += page.length
  return rows
}

test('dead letters: newest first over pages, read, redriven as they are or changed', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc, shard } = fixture
  const ids = Array.from({ length: 7 }, (_, i) => `dead-${i}`)
  for (const [i, taskId] of ids.entries()) {
    await create(fixture, { taskId, queue: i % 2 === 0 ? 'q' : '', labels: { team: 'blue' } })
    await grant(fixture, taskId)
    await report(fixture, taskId)
    // Some end in the same millisecond, some are on disk.
    if (i % 3 === 0) shard.clock.pass(5)
    if (i === 3) await shard.replica.flush()
  }
  await create(fixture, { taskId: 'alive', ...later })
  const listed = async (query: object): Promise<string[]> => {
    const found: string[] = []
    let pageToken = ''
    do {
      const page = (await rpc('ListDeadLetters', { ...query, pageToken })) as {
        deadLetters: { task: Told }[]
        nextPageToken: string
      }
      found.push(...page.deadLetters.map(({ task }) => task.taskId))
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    return found
  }
  const all = await listed({})
  assert.deepEqual(all.toSorted(), ids)
  assert.deepEqual(all.slice(0, 3), ['dead-4', 'dead-5', 'dead-6'], 'the newest come first')
  assert.equal(all.at(-1), 'dead-0')
  for (const pageSize of [1, 2, 3]) assert.deepEqual(await listed({ pageSize }), all)
  const odd = ids.filter((_, i) => i % 2 === 0)
  assert.deepEqual((await listed({ queueId: 'q', pageSize: 2 })).toSorted(), odd)
  assert.deepEqual(await listed({ filter: { labelSelector: 'team=red' } }), [])
  const states = { filter: { states: ['TASK_STATE_FAILED'] } }
  await assert.rejects(listed(states), /filter.states: has to be empty/)

  const letter = (await rpc('GetDeadLetter', { taskId: 'dead-0' })) as {
    deadLetter: { reason: string; attempts: { error: { message: string } }[] }
  }
  assert.equal(letter.deadLetter.reason, 'DEAD_LETTER_REASON_PERMANENT_ERROR')
  assert.equal(letter.deadLetter.attempts[0]?.error.message, 'no good')
  const alive = rpc('GetDeadLetter', { taskId: 'alive' })
  await assert.rejects(alive, { code: 'TASK_NOT_FOUND' })

  const overrides = { payload: Buffer.from('new'), overridePayload: true, labels: { a: 'b' } }
  const edited = { taskId: 'dead-0', overrides, requestId: 'r' }
  await rpc('RedriveDeadLetter', edited)
  await rpc('RedriveDeadLetter', edited)
  const redriven = await get(fixture, 'dead-0')
  assert.equal(redriven.redriveCount, 1, 'repeated, it is the same redrive')
  assert.equal(Buffer.from(redriven.payload).toString(), 'new')
  assert.deepEqual(redriven.labels, { team: 'blue', a: 'b' })
  assert.equal(redriven.triggerSource, 'TRIGGER_SOURCE_REDRIVE')
  assert.equal((await listed({})).includes('dead-0'), false)
  // After a second failure the task is listed once, with nothing left of its first failure.
  shard.clock.pass(5)
  await grant(fixture, 'dead-0')
  await report(fixture, 'dead-0')
  assert.equal((await listed({})).filter((id) => id === 'dead-0').length, 1)
  assert.equal((await listed({}))[0], 'dead-0')
  await shard.replica.flush()
  assert.equal(await deadRows(shard), 2 * ids.length, 'one row by queue, one by namespace')
  await rpc('RedriveDeadLetter', { taskId: 'dead-0' })
  const twice = fixture.rpc('RetryTask', { taskId: 'dead-0' })
  await assert.rejects(twice, { code: 'TASK_NOT_FAILED' })
})

test('delete: what has ended goes, what has not takes force, a repetition is known', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  await create(fixture, { taskId: 'a', ...later })
  await assert.rejects(rpc('DeleteTask', { taskId: 'a' }), { code: 'TASK_NOT_ENDED' })
  const gone = { taskId: 'a', force: true, requestId: 'r1' }
  await rpc('DeleteTask', gone)
  await rpc('DeleteTask', gone)
  await assert.rejects(get(fixture, 'a'), { code: 'TASK_NOT_FOUND' })
  await assert.rejects(rpc('DeleteTask', { taskId: 'a' }), { code: 'TASK_NOT_FOUND' })
  await rpc('DeleteTask', { taskId: 'a', allowMissing: true })
  await create(fixture, { taskId: 'a', ...later })
  await rpc('DeleteTask', gone)
  assert.equal((await get(fixture, 'a')).state, 'TASK_STATE_PENDING', 'a new one is not meant')
})

test('a dedupe key: the four answers, and an id where the key is', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  const dedupe = (onConflict: string, more: object = {}): object => ({
    ...later,
    dedupe: { key: 'order 7', onConflict: `DEDUPE_CONFLICT_${onConflict}` },
    ...more,
  })
  const first = await create(fixture, dedupe('REJECT'))
  assert.match(first.taskId, /^d-[0-9a-f]{26}@[0-9a-f]{32}$/)
  await assert.rejects(create(fixture, dedupe('REJECT')), (error: Error & { metadata: object }) => {
    assert.deepEqual(error.metadata, { task: `default/${first.taskId}`, task_id: first.taskId })
    return true
  })
  assert.deepEqual((await create(fixture, dedupe('RETURN_EXISTING'))).taskId, first.taskId)
  const replaced = await create(fixture, dedupe('REPLACE', { labels: { n: '2' } }))
  assert.equal(replaced.taskId, first.taskId)
  assert.deepEqual(replaced.labels, { n: '2' })
  const elsewhere = await create(fixture, dedupe('REJECT', { queue: 'q' }))
  assert.notEqual(elsewhere.taskId, first.taskId, 'a key is of its queue')
  const tasksOfOne = [dedupe('DEBOUNCE'), dedupe('REJECT')].map((task) => ({
    target: { webhook: { url } },
    ...task,
  }))
  const batch = (await rpc('BatchCreateTasks', { tasks: tasksOfOne })) as {
    results: { taskId: string; existing: boolean; error: object | null }[]
  }
  assert.equal(batch.results[0]?.taskId, first.taskId)
  assert.equal(batch.results[0]?.existing, true)
  assert.notEqual(batch.results[1]?.error, null)
  await assert.rejects(create(fixture, dedupe('REJECT', { taskId: 'mine' })), /task_id: has to be/)
})

test('a callback carries the JSON of the event, the same bytes each time', async (t) => {
  const fixture = await startTaskFixture(t)
  const callbacks = [
    { events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook: { url } }, includePayload: true },
    { events: ['CALLBACK_EVENT_SUCCESS'], target: { webhook: { url: 'https://b/' } } },
  ]
  await create(fixture, { taskId: 'a', payload: Buffer.from('in'), callbacks })
  await grant(fixture, 'a')
  const response = Buffer.from('out')
  await report(fixture, 'a', { outcome: 'SUCCEEDED', status: 201, error: '', response })
  const keys = [...fixture.shard.replica.machine.dirtyTasks().keys()]
  const told = keys.filter((key) => key.includes('@callback-')).sort()
  assert.equal(told.length, 2)
  const [full, basic] = await Promise.all(
    told.map(async (key) => await get(fixture, key.slice('default/'.length))),
  )
  assert.ok(full !== undefined && basic !== undefined)
  assert.equal(full.triggerSource, 'TRIGGER_SOURCE_CALLBACK')
  const event = JSON.parse(Buffer.from(full.payload).toString()) as Record<string, unknown>
  assert.equal(event['type'], 'EVENT_TYPE_TASK_COMPLETED')
  assert.equal(event['taskId'], 'a')
  const task = event['task'] as { payload: string; result: { data: string; httpStatus: number } }
  assert.equal(Buffer.from(task.payload, 'base64').toString(), 'in')
  assert.equal(Buffer.from(task.result.data, 'base64').toString(), 'out')
  assert.equal(task.result.httpStatus, 201)
  assert.equal(Buffer.from(basic.payload).includes(Buffer.from('in').toString('base64')), false)
  // The task must read the same from disk as from memory.
  await fixture.shard.replica.flush()
  const again = await get(fixture, full.taskId)
  assert.deepEqual(Buffer.from(again.payload), Buffer.from(full.payload))
})

test('waiting ends with the change that was waited for, or with its time', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  await create(fixture, { taskId: 'a' })
  await grant(fixture, 'a')
  const wait = (more: object): Promise<{ task: Told; timedOut: boolean }> =>
    rpc('WaitTask', { taskId: 'a', ...more }) as never
  const none = await wait({ timeout: { seconds: '0' } })
  assert.equal(none.timedOut, true)
  assert.equal(none.task.state, 'TASK_STATE_RUNNING')
  const already = await wait({ states: ['TASK_STATE_RUNNING'] })
  assert.equal(already.timedOut, false)
  const pending = wait({})
  await report(fixture, 'a', { outcome: 'SUCCEEDED', status: 200, error: '' })
  const done = await pending
  assert.equal(done.timedOut, false)
  assert.equal(done.task.state, 'TASK_STATE_COMPLETED')
  await assert.rejects(rpc('WaitTask', { taskId: 'b' }), {
    code: 'TASK_NOT_FOUND',
  })
})

test('a batch cancellation names the attempts that may still reach their targets', async (t) => {
  const fixture = await startTaskFixture(t)
  for (const taskId of ['waits', 'runs']) await create(fixture, { taskId })
  await grant(fixture, 'runs')
  const batch = await fixture.rpc('BatchCancelTasks', { taskIds: ['waits', 'runs'] })
  const results = [{ inFlightAttempt: null }, { inFlightAttempt: { attemptNumber: 1 } }]
  assert.partialDeepStrictEqual(batch, { results })
})

test('counts, batches, results and explanations are of the records', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  for (const taskId of ['a', 'b', 'c']) await create(fixture, { taskId, queue: 'q', ...later })
  await create(fixture, { taskId: 'now' })
  await create(fixture, { taskId: 'bad' })
  await grant(fixture, 'bad')
  await report(fixture, 'bad')
  const count = async (filter: object): Promise<object> => {
    return await rpc('CountTasks', { filter })
  }
  assert.deepEqual(await count({}), {
    count: '5',
    byState: [
      { state: 'TASK_STATE_FAILED', count: '1' },
      { state: 'TASK_STATE_PENDING', count: '3' },
      { state: 'TASK_STATE_READY', count: '1' },
    ],
    lowerBound: false,
  })
  const inQueue = await count({ queues: ['q'], states: ['TASK_STATE_PENDING'] })
  assert.deepEqual((inQueue as { count: string }).count, '3')
  assert.equal(((await count({ taskIdPrefix: 'ba' })) as { count: string }).count, '1')

  const batch = (await rpc('BatchCancelTasks', {
    taskIds: ['a', 'nowhere', 'bad'],
    reason: 'enough',
  })) as { results: { state: string; error: { code: number } | null }[] }
  assert.deepEqual(
    batch.results.map(({ state, error }) => [state, error === null]),
    [
      ['TASK_STATE_CANCELLED', true],
      ['TASK_STATE_UNSPECIFIED', false],
      ['TASK_STATE_FAILED', true],
    ],
  )
  const read = (await rpc('BatchGetTasks', { taskIds: ['b', 'nowhere', 'a'] })) as {
    results: { task: Told | null; error: object | null }[]
  }
  assert.deepEqual(
    read.results.map(({ task }) => task?.state),
    ['TASK_STATE_PENDING', undefined, 'TASK_STATE_CANCELLED'],
  )
  await assert.rejects(rpc('GetTaskResult', { taskId: 'bad' }), { code: 'TASK_NOT_COMPLETED' })
  const codes = async (taskId: string): Promise<string[]> => {
    const answer = (await rpc('ExplainTask', { taskId })) as { explanations: { code: string }[] }
    return answer.explanations.map(({ code }) => code)
  }
  assert.deepEqual(await codes('bad'), ['CREATED', 'ATTEMPT_FAILED_PERMANENT', 'FAILED'])
  assert.deepEqual(await codes('b'), ['CREATED', 'NOT_DUE', 'MAX_AGE'])
  assert.deepEqual(await codes('now'), ['CREATED', 'CAPACITY', 'MAX_AGE'])
  const attempts = (await rpc('ListAttempts', { taskId: 'bad' })) as {
    attempts: { outcome: string }[]
  }
  assert.deepEqual(
    attempts.attempts.map(({ outcome }) => outcome),
    ['ATTEMPT_OUTCOME_FAILED_PERMANENT'],
  )
})

test('a task that was read from a shard of this node stays as it was read', async (t) => {
  const fixture = await startTaskFixture(t)
  const { router, shard, rpc } = fixture
  await create(fixture, { taskId: 'a' })
  const { group } = shard.local
  const read = { tasks: ['default/a', 'default/none'], schedules: [], stale: false }
  const page = { namespace: 'default', afterId: '', scanMax: 9, limit: 9, filter: {}, stale: false }
  const answers = [
    await router.call(group, 'read', read, Infinity),
    await router.call(group, 'list', { ...page, kind: 'task' }, Infinity),
  ]
  await rpc('CancelTask', { taskId: 'a' })
  assert.deepEqual(
    answers.map(({ tasks }) => tasks.map((task) => task?.state)),
    [['PENDING', undefined], ['PENDING']],
  )
})
