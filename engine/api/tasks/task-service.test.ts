// Tests the task service on one node, with a real router, state machine and LevelDB. A failure
// means that a retried request takes effect twice, an update overwrites another, or a list loses a
// page.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '#engine/kernel/errors'
import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { apiCodec, apiLimits } from '#proto'
import { startTaskFixture, type TaskFixture } from '../testing/task-fixture.ts'

const url = 'https://example.com/hook'

interface Task {
  readonly taskId: string
  readonly state: string
  readonly etag: string
  readonly priority: number
}

async function create(
  { rpc }: TaskFixture,
  task: object,
  more: object = {},
): Promise<{ task: Task; existing: boolean }> {
  const whole = { task: { target: { webhook: { url } }, ...task }, ...more }
  return (await rpc('CreateTask', whole)) as never
}

async function get({ rpc }: TaskFixture, taskId: string): Promise<Task> {
  return ((await rpc('GetTask', { taskId })) as { task: Task }).task
}

test('a created task is there, with the id it was given or one of its own', async (t) => {
  const fixture = await startTaskFixture(t)
  const delay = { seconds: '60' }
  const { task } = await create(fixture, { taskId: 'a', delay })
  assert.equal(task.state, 'TASK_STATE_PENDING')
  const basic = await fixture.rpc('GetTask', { taskId: 'a', view: 'VIEW_BASIC' })
  assert.deepEqual(basic, { task })
  await assert.rejects(create(fixture, { taskId: 'a', delay }), { code: 'TASK_EXISTS' })
  const first = await create(fixture, { delay })
  const second = await create(fixture, { delay })
  assert.match(first.task.taskId, /^t-[0-9a-f]{32}$/)
  assert.notEqual(first.task.taskId, second.task.taskId)
  await assert.rejects(fixture.rpc('GetTask', { taskId: 'nowhere' }), { code: 'TASK_NOT_FOUND' })
})

test('a delay counts from the latest that its moment can be (CLOCK-5)', async (t) => {
  // Otherwise, a task accepted by a node with a slow clock would run before its delay is over.
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  const { clock } = fixture.shard
  const latestMs = clock.wallMs() + 80
  Object.assign(clock, { latestMs: () => latestMs })
  const delay = { seconds: '60' }
  const dueMs = async (taskId: string): Promise<number> => {
    const { scheduleTime } = (await get(fixture, taskId)) as never as {
      scheduleTime: WireTimestamp
    }
    return timestampMs(scheduleTime) ?? 0
  }
  await create(fixture, { taskId: 'one', delay })
  const target = { webhook: { url } }
  const batch = { tasks: [{ taskId: 'batch', target, delay }] }
  await rpc('BatchCreateTasks', batch)
  for (const taskId of ['one', 'batch']) assert.equal(await dueMs(taskId), latestMs + 60_000)
  const update = { task: { taskId: 'one', delay: { seconds: '70' } } }
  const updateMask = { paths: ['delay'] }
  await rpc('UpdateTask', { ...update, updateMask })
  assert.equal(await dueMs('one'), latestMs + 70_000)
  const moved = { taskId: 'batch', delay: { seconds: '80' } }
  await rpc('RescheduleTask', moved)
  assert.equal(await dueMs('batch'), latestMs + 80_000)
})

test('tasks of an ordering key are kept in one place, in their queue', async (t) => {
  const fixture = await startTaskFixture(t)
  const { rpc } = fixture
  const [orderingKey, delay] = ['account 7', { seconds: '60' }]
  const first = await create(fixture, { orderingKey, delay })
  const dedupe = { key: 'd' }
  const second = await create(fixture, { orderingKey, delay, dedupe })
  const other = await create(fixture, { orderingKey: 'account 8', delay, dedupe })
  const [place, ...others] = [first, second, other].map(({ task }) => task.taskId.split('@')[0])
  assert.equal(place, others[0])
  assert.notEqual(place, others[1], 'a dedupe key is known per ordering key')
  assert.equal((first.task as { orderingKey?: string }).orderingKey, orderingKey)
  const refused = (task: object, problem: RegExp): Promise<void> =>
    assert.rejects(create(fixture, { orderingKey, ...task }), problem)
  await refused({ taskId: 'mine' }, /task_id: has to be empty with an ordering key/)
  await refused({ jitter: { max: delay } }, /jitter: has to be empty with an ordering key/)
  const update = (task: object): Promise<object> => {
    const changes = { task: { taskId: first.task.taskId, ...task } }
    return rpc('UpdateTask', changes)
  }
  await assert.rejects(update({ queue: 'q' }), /queue: can not be changed/)
  await update({ priority: 3 })
  assert.equal((await get(fixture, first.task.taskId)).priority, 3)
})

test('a request id makes a repetition the same request', async (t) => {
  const fixture = await startTaskFixture(t)
  const delay = { seconds: '60' }
  const first = await create(fixture, { delay }, { requestId: 'r1' })
  const again = await create(fixture, { delay }, { requestId: 'r1' })
  assert.equal(first.existing, false)
  assert.equal(again.existing, true)
  assert.equal(again.task.taskId, first.task.taskId)
  const other = await create(fixture, { delay }, { requestId: 'r2' })
  assert.notEqual(other.task.taskId, first.task.taskId)

  const { taskId } = first.task
  const cancel = { taskId, requestId: 'r3' }
  const cancelled = (await fixture.rpc('CancelTask', cancel)) as { task: Task }
  const repeated = (await fixture.rpc('CancelTask', cancel)) as { task: Task }
  assert.deepEqual(repeated, cancelled)
  const value = { task: { taskId, priority: 1 }, updateMask: { paths: ['priority'] } }
  const update = fixture.rpc('UpdateTask', value)
  await assert.rejects(update, { code: 'TASK_ENDED' })
})

test('a request id that comes again with other content is refused', async (t) => {
  const fixture = await startTaskFixture(t)
  const task = { taskId: 'a', delay: { seconds: '60' }, payload: Buffer.from('1') }
  const made = await create(fixture, task, { requestId: 'r1' })
  const others = [
    { payload: Buffer.from('2') },
    { delay: { seconds: '61' } },
    { labels: { a: 'b' } },
    { target: { webhook: { url: 'http://127.0.0.1:9/other' } } },
  ]
  for (const other of others) {
    const reused = create(fixture, { ...task, ...other }, { requestId: 'r1' })
    await assert.rejects(reused, { code: 'REQUEST_REUSED' })
  }
  // The same holds for a task whose id is derived from the request id.
  await create(fixture, { payload: Buffer.from('1') }, { requestId: 'r2' })
  const reused = create(fixture, { payload: Buffer.from('2') }, { requestId: 'r2' })
  await assert.rejects(reused, { code: 'REQUEST_REUSED' })
  const update = async (priority: number): Promise<unknown> => {
    const value = { task: { taskId: 'a', priority }, updateMask: { paths: ['priority'] } }
    const asked = { ...value, requestId: 'r3' }
    return await fixture.rpc('UpdateTask', asked)
  }
  await update(3)
  await update(3)
  await assert.rejects(update(4), { code: 'REQUEST_REUSED' })
  const kept = await get(fixture, 'a')
  assert.equal(kept.priority, 3)
  // A retry may order its map entries differently and recompute its time.
  const [a, b] = [
    { a: '1', b: '2' },
    { b: '2', a: '1' },
  ]
  await create(fixture, { taskId: 'm', labels: a }, { requestId: 'r4' })
  assert.ok((await create(fixture, { taskId: 'm', labels: b }, { requestId: 'r4' })).existing)
  const again = await create(fixture, task, { requestId: 'r1' })
  assert.deepEqual([again.existing, again.task.taskId], [true, made.task.taskId])
})

test('validate_only says what is wrong and writes nothing', async (t) => {
  const fixture = await startTaskFixture(t)
  await create(fixture, { taskId: 'a' }, { validateOnly: true })
  await assert.rejects(get(fixture, 'a'), { code: 'TASK_NOT_FOUND' })
  await assert.rejects(create(fixture, { taskId: 'a', priority: 10 }, { validateOnly: true }), {
    code: 'INVALID_ARGUMENT',
  })
  await assert.rejects(create(fixture, { taskId: 'a@b' }), /task\.task_id: must be/)
})

test('updates at the same time: none is lost; with an etag the later is refused', async (t) => {
  const fixture = await startTaskFixture(t)
  await create(fixture, { taskId: 'a', delay: { seconds: '60' } })
  const update = async (changes: object, paths: string[], etag = ''): Promise<Task> => {
    const value = { task: { taskId: 'a', etag, ...changes }, updateMask: { paths } }
    const answer = await fixture.rpc('UpdateTask', value)
    return (answer as { task: Task }).task
  }
  const { etag } = await get(fixture, 'a')
  await Promise.all([
    update({ priority: 3 }, ['priority']),
    update({ queue: 'q' }, ['queue']),
    update({ labels: { k: 'v' } }, ['labels']),
  ])
  const task = (await get(fixture, 'a')) as Task & { queue: string; labels: object }
  assert.deepEqual([task.priority, task.queue, task.labels], [3, 'q', { k: 'v' }])
  const stale = update({ priority: 5 }, ['priority'], etag)
  await assert.rejects(stale, (error: SchedulerError) => {
    assert.equal(error.code, 'VERSION_MISMATCH')
    assert.equal(error.metadata['etag'], task.etag, 'the error names the etag of now')
    return true
  })
  assert.equal((await update({ priority: 6 }, ['priority'], task.etag)).priority, 6)
  await assert.rejects(update({}, ['priority'], 'nonsense'), /etag: is not an etag/)
})

test('a batch answers entry by entry: the wrong ones do not stop the right ones', async (t) => {
  const fixture = await startTaskFixture(t)
  const good = (taskId: string): object => ({ taskId, target: { webhook: { url } } })
  await create(fixture, { taskId: 'taken' })
  const tasks = [good('a'), { ...good('b'), priority: 10 }, good('taken'), good('c')]
  const answer = (await fixture.rpc('BatchCreateTasks', { tasks })) as {
    results: { taskId: string; error: { message: string } | null }[]
    succeededCount: number
  }
  assert.equal(answer.succeededCount, 2)
  assert.deepEqual(
    answer.results.map(({ taskId, error }) => [taskId, error?.message.split(':')[0] ?? '']),
    [
      ['a', ''],
      ['b', 'tasks[1].priority'],
      [
        'taken',
        'task default/taken exists already, and is PENDING; ' +
          'choose another task_id, or set if_exists',
      ],
      ['c', ''],
    ],
  )
  await assert.rejects(fixture.rpc('BatchCreateTasks', { tasks: [] }), /tasks: is required/)
})

interface Page {
  readonly tasks: Task[]
  readonly nextPageToken: string
}

async function list(fixture: TaskFixture, value: object): Promise<Page> {
  const codec = apiCodec('ListTasksRequest')
  const request = codec.decode(codec.encode(value))
  return (await fixture.rpc('ListTasks', request)) as Page
}

test('a task with a request id of its own is the same in any batch, and alone', async (t) => {
  const fixture = await startTaskFixture(t)
  const ordered = { target: { webhook: { url } }, orderingKey: 'customer-7' }
  const plain = { target: { webhook: { url } } }
  interface Made {
    readonly results: readonly { readonly taskId: string; readonly existing: boolean }[]
  }
  const batch = async (tasks: readonly object[], requestIds: readonly string[]): Promise<Made> =>
    (await fixture.rpc('BatchCreateTasks', { tasks, requestIds, requestId: 'all' })) as Made
  const first = await batch([plain, ordered, ordered], ['a', 'b', 'c'])
  const ids = first.results.map(({ taskId }) => taskId)
  assert.equal(new Set(ids).size, 3)
  const again = await batch([ordered, plain], ['c', 'a'])
  assert.deepEqual(
    again.results.map(({ taskId, existing }) => [taskId, existing]),
    [
      [ids[2], true],
      [ids[0], true],
    ],
  )
  const alone = { task: ordered, requestId: 'b' }
  const { task } = (await fixture.rpc('CreateTask', alone)) as { task: Task }
  assert.equal(task.taskId, ids[1])
  await assert.rejects(batch([plain], ['a', 'b']), /request_ids: has 2 for 1 tasks/)
})

test('pages of a list are all of it, once, whatever their size', async (t) => {
  const fixture = await startTaskFixture(t)
  const ids = Array.from({ length: 25 }, (_, i) => `id-${String(i).padStart(2, '0')}`)
  for (const [i, taskId] of ids.entries()) {
    await create(fixture, { taskId, delay: { seconds: i % 2 === 0 ? '0' : '60' } })
    // The list must combine tasks on disk with tasks in memory.
    if (i === 12) await fixture.shard.replica.flush()
  }
  await create(fixture, { namespace: 'other', taskId: 'elsewhere' })
  for (const pageSize of [1, 7, 25, 100]) {
    const seen: string[] = []
    let pageToken = ''
    do {
      const page = await list(fixture, { pageSize, pageToken })
      assert.ok(page.tasks.length <= pageSize)
      seen.push(...page.tasks.map(({ taskId }) => taskId))
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    assert.deepEqual(seen, ids, `pages of ${pageSize}`)
  }
  const pending = await list(fixture, { filter: { states: ['TASK_STATE_PENDING'] } })
  assert.ok(pending.tasks.every(({ state }) => state === 'TASK_STATE_PENDING'))
})

test('no answer is larger than a message, and nothing is left out of the next one', async (t) => {
  const fixture = await startTaskFixture(t)
  const ids = Array.from({ length: 20 }, (_, i) => `id-${String(i).padStart(2, '0')}`)
  const payload = Buffer.alloc(apiLimits.payloadBytesDefaultMax, 'a')
  for (const taskId of ids) await create(fixture, { taskId, payload, delay: { seconds: '60' } })
  const answers = apiCodec('ListTasksResponse')
  // The first filter scans by key, and the second uses an index.
  for (const filter of [{}, { states: ['TASK_STATE_PENDING'] }]) {
    const seen: string[] = []
    let pageToken = ''
    do {
      const page = await list(fixture, { view: 'VIEW_FULL', filter, pageToken })
      assert.ok(answers.encode(page as never).length <= apiLimits.requestBytesMax)
      seen.push(...page.tasks.map(({ taskId }) => taskId))
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    assert.deepEqual(seen, ids)
  }
  const codec = apiCodec('BatchGetTasksRequest')
  const asked = codec.decode(codec.encode({ taskIds: ids, view: 'VIEW_FULL' }))
  const { results } = (await fixture.rpc('BatchGetTasks', asked)) as {
    results: { task: object | null; error: { message: string } | null }[]
  }
  const full = results.filter(({ error }) => error !== null)
  assert.ok(full.length > 0 && full.length < ids.length)
  assert.match(full[0]?.error?.message ?? '', /ask for this task again/)
})

test('a page token works for its own list only, and only as it was given', async (t) => {
  const fixture = await startTaskFixture(t)
  for (const taskId of ['a', 'b', 'c']) await create(fixture, { taskId })
  const { nextPageToken } = await list(fixture, { pageSize: 1 })
  const next = await list(fixture, { pageSize: 1, pageToken: nextPageToken })
  assert.equal(next.tasks[0]?.taskId, 'b')
  const others: readonly (readonly [object, RegExp])[] = [
    [{ namespace: 'other' }, /another namespace or filter/],
    [{ filter: { states: ['TASK_STATE_FAILED'] } }, /another namespace or filter/],
  ]
  for (const [value, problem] of others) {
    await assert.rejects(list(fixture, { ...value, pageToken: nextPageToken }), problem)
  }
  const [version, shard, after, filter] = JSON.parse(
    Buffer.from(nextPageToken, 'base64url').toString(),
  ) as [number, number, string, string]
  const forged = [
    [2, shard, after, filter],
    [version, 0, after, filter],
    [version, -1, after, filter],
    [version, 1.5, after, filter],
    [version, shard, 7, filter],
    'text',
    null,
  ]
  for (const fields of forged) {
    const pageToken = Buffer.from(JSON.stringify(fields)).toString('base64url')
    await assert.rejects(list(fixture, { pageToken }), /page_token: is not a token/)
  }
  await assert.rejects(list(fixture, { pageToken: '%%%' }), /page_token: is not a token/)
})

test('tasks that wait are listed as they are due, page by page', async (t) => {
  const fixture = await startTaskFixture(t)
  const delays = [50, 20, 90, 20, 70, 10]
  for (const [i, delay] of delays.entries()) {
    await create(fixture, { taskId: `t-${i}`, delay: { seconds: String(delay) } })
  }
  const orderBy = 'next_attempt_time'
  const filter = { states: ['TASK_STATE_PENDING'] }
  const seen: string[] = []
  let pageToken = ''
  do {
    const page = await list(fixture, { orderBy, filter, pageSize: 2, pageToken })
    seen.push(...page.tasks.map(({ taskId }) => taskId))
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  assert.deepEqual(seen, ['t-5', 't-1', 't-3', 't-0', 't-4', 't-2'])
  const refused = [{ filter: { queues: ['q'] } }, { filter: { taskIdPrefix: 't' } }]
  for (const more of [...refused, { namespace: '-' }]) {
    await assert.rejects(list(fixture, { orderBy, ...more }), /order_by: "next_attempt_time" is/)
  }
})

test('what a list can not do yet it refuses by name', async (t) => {
  const fixture = await startTaskFixture(t)
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ pageSize: 1_001 }, /page_size: must be 1 to 1000/],
    [{ pageSize: -1 }, /page_size: must be/],
    [{ orderBy: 'priority' }, /order_by: has to be "create_time desc", "next_attempt_time"/],
    [{ filter: { labelSelector: 'a b' } }, /filter\.label_selector: "a b" is not/],
    [{ filter: { states: [99] } }, /filter\.states: 99 is not/],
  ]
  for (const [value, problem] of cases) await assert.rejects(list(fixture, value), problem)
})
