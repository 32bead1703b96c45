// Compares indexed searches with the task records. A failure means that a list or bulk operation
// misses matching tasks or returns some twice (INDEX-1–INDEX-3).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import { nextTurn, soloRaftGroup } from '#engine/testing/solo-raft-group'
import { anyDefinition, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import {
  type Command,
  type DueOfQueue,
  namespaceOf,
  siblingKey,
  type TaskRecord,
  type VisibleTaskState,
} from '#machine'
import { listSeeds } from '#seeds'
import { keys, scanIndex } from '#storage'
import { commandToFields } from '../codec/command-codec.ts'
import { decodeTask } from '../codec/record-codec.ts'
import { encodeSpec } from '../codec/task-spec.ts'
import { computeEndTerm } from '../end-index.ts'
import { indexTermOf, computeIndexTerms } from '../index-terms.ts'
import { DueCounter } from './due-counter.ts'
import { causeId } from './failure-cause.ts'
import { groupFailures } from './failure-groups.ts'
import { findNewest, type NewestQuery } from './newest-tasks.ts'
import { countScanMax } from './task-counts.ts'
import { createTaskMatcher, type TaskFilter } from './task-filter.ts'
import { searchTasks } from './task-search.ts'

const namespaces = ['shop', 'shop-1'] as const
const session = { sessionId: 7, nodeId: 1, ttlMs: 3_600_000 }
const startMs = 1_700_000_000_000

async function write(shard: SoloShard, commands: readonly Command[]) {
  const request = { commands: commands.map(commandToFields), bytes: 100 }
  return await shard.local.write({ ...request, returnTasks: [], returnSchedules: [] }, 10_000)
}

function anyCreate(prng: Prng): Command {
  const namespace = prng.pick(namespaces)
  const key = `${namespace}/t${prng.range(0, 400)}`
  const labels: Record<string, string> = {}
  if (prng.chance({ numerator: 2, denominator: 3 })) labels['team'] = prng.pick(['a', 'b', ''])
  if (prng.chance({ numerator: 1, denominator: 3 })) labels['tier'] = prng.pick(['1', '2'])
  const webhook = { url: `http://h${prng.range(0, 3)}.example:80/x`, method: 0, headers: {} }
  // `send` is a host and a handler.
  const target = prng.pick([
    { webhook },
    { webhook },
    { webhook: { ...webhook, url: 'http://send/x' } },
    { worker: { handler: prng.pick(['send', 'mail:send', 'mail.send']) } },
  ])
  const empty = { payload: new Uint8Array(40), contentType: 'a/b', metadata: { m: 'x' } }
  const definition = {
    ...anyDefinition,
    queue: prng.pick(['default', 'mail', 'sms']),
    fireAtMs: startMs + prng.pick([-1_000, 0, 500, 60_000, 7_200_000, 86_400_000]),
    retentionMs: prng.pick([60_000, 3_600_000]),
    guarantee: 'AT_LEAST_ONCE' as const,
    spec: encodeSpec({ target, labels, ...empty }),
  }
  return { type: 'CreateTask', key, definition, requestHash: 0 }
}

/** Draws random commands of clients, the leader and its executors. */
function nextCommands(prng: Prng, { replica }: SoloShard, nowMs: number): Command[] {
  const { machine, due } = replica
  const commands: Command[] = [{ type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false }]
  commands.push({ type: 'OpenSession', ...session })
  for (let left = prng.range(0, 30); left > 0; left -= 1) commands.push(anyCreate(prng))
  for (let left = prng.range(0, 4); left > 0; left -= 1) {
    const key = `${prng.pick(namespaces)}/t${prng.range(0, 400)}`
    if (prng.chance({ numerator: 1, denominator: 2 })) {
      commands.push({ type: 'CancelTask', key, expectedVersion: 0, requestHash: 0 })
      continue
    }
    const other = anyCreate(prng)
    if (other.type !== 'CreateTask') continue
    const { definition } = other
    commands.push({ type: 'UpdateTask', key, expectedVersion: 0, definition, requestHash: 0 })
  }
  due.collectDue(1_000)
  const ready = due.takeReady(prng.range(0, 12)).map(({ key }) => key)
  for (const key of ready) due.putBackReady(key)
  commands.push({ type: 'GrantLeases', sessionId: 7, start: true, keys: ready })
  const results = machine
    .leasesOf(7)
    .filter(() => prng.chance({ numerator: 1, denominator: 2 }))
    .map(({ number, token }) => ({
      task: number,
      token,
      outcome: prng.pick([
        'SUCCEEDED',
        'FAILED_RETRYABLE',
        'FAILED_PERMANENT',
        'TIMED_OUT',
      ] as const),
      status: prng.pick([0, 200, 404, 503]),
      error: prng.pick(['', 'connection refused']),
      response: new Uint8Array(0),
      startedAtMs: 1,
      endedAtMs: 2,
      retryAfterMs: 0,
      jitter: 0,
    }))
  commands.push({ type: 'CompleteAttempts', sessionId: 7, results })
  return commands
}

const states: readonly VisibleTaskState[] = [
  'PENDING',
  'READY',
  'RUNNING',
  'RETRYING',
  'COMPLETED',
  'FAILED',
  'CANCELLED',
]

function anyFilter(prng: Prng, nowMs: number): TaskFilter {
  const some = <T>(items: readonly T[]): T[] => {
    const found = items.filter(() => prng.chance({ numerator: 1, denominator: 3 }))
    return found.length === 0 ? [prng.pick(items)] : found
  }
  const bounds = { fromMs: nowMs + prng.range(-9_000, 9_000), untilMs: nowMs + 90_000 }
  const parts: readonly (() => TaskFilter)[] = [
    () => ({ states: some(states) }),
    () => ({ queues: some(['default', 'mail', 'sms']) }),
    () => ({ labels: [{ type: 'in', key: 'team', values: some(['a', 'b', '', 'a']) }] }),
    () => ({ labels: [{ type: 'notIn', key: 'tier', values: ['1'] }] }),
    () => ({ target: prng.pick(['h0.example', 'h1.example', 'none']) }),
    () => ({ target: prng.pick(['send', 'mail:send']) }),
    () => ({ target: prng.pick(['send', 'mail.send']), targetKinds: some(['worker', 'webhook']) }),
    () => ({ target: 'mail.send', seeksHandler: true }),
    () => ({ failureKinds: some(['HTTP_STATUS', 'TIMEOUT', 'CONNECT'] as const) }),
    () => ({ errorContains: 'REFUSED' }),
    () => ({
      statuses: [
        prng.pick([
          [400, 599],
          [200, 404],
        ] as const),
      ],
    }),
    () => ({ endReasons: ['PERMANENT_ERROR'] }),
    () => ({ nextAttemptTime: prng.pick([bounds, { fromMs: nowMs }, { untilMs: nowMs }]) }),
    () => ({ scheduleTime: prng.pick([bounds, { fromMs: nowMs }, { untilMs: nowMs }]) }),
    () => ({ idPrefix: prng.pick(['t1', 't39', 'x']) }),
    () => ({ attemptCountMin: 1 }),
    () => ({ endTime: { fromMs: nowMs - prng.range(0, 150_000) } }),
    () => ({ createTime: { fromMs: nowMs - 150_000, untilMs: nowMs - prng.range(0, 80_000) } }),
  ]
  const filter = prng.pick(parts)()
  return prng.chance({ numerator: 1, denominator: 2 })
    ? filter
    : { ...filter, ...prng.pick(parts)() }
}

function allTasks({ replica }: SoloShard): TaskRecord[] {
  const found: TaskRecord[] = []
  for (const namespace of namespaces) {
    for (let i = 0; i < 400; i += 1) {
      const task = replica.machine.readTask(`${namespace}/t${i}`)
      if (task !== undefined) found.push(task)
    }
  }
  return found
}

async function pagesOf(
  shard: SoloShard,
  asked: { namespace: string; filter: TaskFilter; limit: number },
) {
  const { store, replica } = shard
  const source = { group: soloRaftGroup, store, machine: replica.machine }
  const found: string[] = []
  let after = ''
  for (;;) {
    const query = { ...asked, after, scanMax: 50 }
    const page = await searchTasks(source, query, () => replica.waitUntilFlushed())
    assert.ok(page.tasks.length <= asked.limit)
    found.push(...page.tasks.map(({ key }) => key))
    if (page.next === undefined) return found
    assert.notEqual(page.next, after, 'a page goes on')
    after = page.next
  }
}

function sourceOf({ store, replica }: SoloShard) {
  return { group: soloRaftGroup, store, machine: replica.machine }
}

function matching(shard: SoloShard, namespace: string, filter: TaskFilter): TaskRecord[] {
  const { machine } = shard.replica
  const matches = createTaskMatcher(filter)
  return allTasks(shard)
    .filter(({ key }) => key.startsWith(`${namespace}/`))
    .filter((task) => matches(task, { state: machine.stateOf(task), nowMs: machine.clockMs }))
}

/** Lists the tasks newest first, or returns undefined if the shard rejects the query. */
async function newestOf(shard: SoloShard, asked: Omit<NewestQuery, 'before'>) {
  const found: string[] = []
  for (let before = 0; ;) {
    const page = await findNewest(sourceOf(shard), { ...asked, before }, () =>
      shard.replica.waitUntilFlushed(),
    )
    if (page.isUnordered) return undefined
    found.push(...page.tasks.map(({ key }) => key))
    if (page.next === null) return found
    before = page.next.before
  }
}

/** FAILURE-1: each group counts what its filter matches, and no failure is in two or in none. */
async function checkGroups(shard: SoloShard, namespace: string, what: string): Promise<void> {
  const nowMs = shard.replica.machine.clockMs
  const endTime = { fromMs: nowMs - 150_000, untilMs: nowMs - 1_000 }
  const query = { namespace, filter: { endTime }, scanMax: 1_000 }
  const { groups } = await groupFailures(sourceOf(shard), query, () =>
    shard.replica.waitUntilFlushed(),
  )
  const countOf = (filter: TaskFilter, state: string): number =>
    matching(shard, namespace, filter).filter((task) => task.state === state).length
  for (const { target, targetKind, kind, status, deadCount, retryingCount } of groups) {
    assert.ok(kind !== 'EXPIRED', what)
    const receiver = { target, targetKinds: [targetKind] }
    const cause = { ...receiver, failureKinds: [kind], statuses: [[status, status]] } as const
    assert.equal(deadCount, countOf({ ...cause, endTime }, 'FAILED'), what)
    assert.equal(retryingCount, countOf(cause, 'RETRYING'), what)
  }
  const total = groups.reduce((sum, group) => sum + group.deadCount + group.retryingCount, 0)
  assert.equal(total, countOf({ endTime }, 'FAILED') + countOf({}, 'RETRYING'), what)
  const byCause = { ...query, byCause: true }
  const fine = await groupFailures(sourceOf(shard), byCause, () => shard.replica.waitUntilFlushed())
  for (const group of fine.groups) {
    const filter = { causeId: causeId(group, group.cause?.hash ?? '') }
    assert.equal(group.deadCount, countOf({ ...filter, endTime }, 'FAILED'), what)
    assert.equal(group.retryingCount, countOf(filter, 'RETRYING'), what)
  }
}

async function play(t: TestContext, seed: number): Promise<void> {
  const prng = createPrng(seed)
  const shard = await startSoloShard(t)
  const { machine } = shard.replica
  for (let round = 0; round < 25; round += 1) {
    shard.clock.pass(prng.pick([0, 100, 2_000, 70_000]))
    await write(shard, nextCommands(prng, shard, shard.clock.wallMs()))
    if (prng.chance({ numerator: 1, denominator: 4 })) await shard.replica.flush()
    const filter = anyFilter(prng, machine.clockMs)
    const namespace = prng.pick(namespaces)
    const found = await pagesOf(shard, { namespace, filter, limit: prng.pick([1, 7, 1_000]) })
    const meant = matching(shard, namespace, filter)
      .sort((a, b) => b.number - a.number)
      .map(({ key }) => key)
    const what = `seed: ${seed}, round ${round}, ${JSON.stringify(filter)}`
    assert.deepEqual(found.sort(), meant.toSorted(), what)
    const bounds = { limit: prng.pick([3, 1_000]), scanMax: prng.pick([20, 1_000]) }
    const newest = await newestOf(shard, { namespace, filter, ...bounds })
    assert.deepEqual(newest, meant, what)
    if (round % 8 === 0) await checkGroups(shard, namespace, what)
  }
  await shard.replica.flush()
  const expected: string[] = []
  const actual: string[] = []
  for await (const page of scanIndex(shard.store, keys.indexEntriesRange(soloRaftGroup))) {
    for (const { key, value } of page) {
      const entry = keys.tryParseIndexEntry(key)
      const taskKey = /shop.*/.exec(keys.decodeLeaseValue(value))?.[0]
      actual.push(`${entry?.term} ${entry?.number} ${taskKey}`)
    }
  }
  for await (const page of shard.store.scan(keys.taskRange(soloRaftGroup))) {
    for (const { value } of page) {
      const task = decodeTask(value)
      const terms = [
        ...computeIndexTerms(namespaceOf(task.key), task),
        indexTermOf.created(namespaceOf(task.key)),
        ...(task.endedAtMs > 0 ? [computeEndTerm(namespaceOf(task.key), task.endedAtMs)] : []),
      ]
      expected.push(...terms.map((term) => `${term} ${task.number} ${task.key}`))
    }
  }
  assert.deepEqual(actual.sort(), expected.sort(), `seed: ${seed}: INDEX-1`)
  assert.ok(expected.length > 0)
}

test('INDEX-1, INDEX-3: whatever happened, a filter finds exactly the tasks that it means', async (t) => {
  for (const seed of listSeeds(6)) await play(t, seed)
})

test('what a flush under way is writing is found, too', async (t) => {
  // A bulk cancel must find an acknowledged task that is being flushed, or the task would run.
  const shard = await startSoloShard(t)
  const empty = { payload: new Uint8Array(0), contentType: '', metadata: {} }
  const webhook = { url: 'http://h.example/x', method: 0, headers: {} }
  const spec = encodeSpec({ target: { webhook }, labels: { team: 'a' }, ...empty })
  const definition = { ...anyDefinition, spec }
  await write(shard, [{ type: 'CreateTask', key: 'shop/t1', definition, requestHash: 0 }])
  const flushing = shard.replica.flush()
  assert.equal(shard.replica.machine.dirtyCount, 0, 'it is in the hands of the flush')
  const v = new Violations()
  const filter: TaskFilter = { labels: parseSelector(v, 'label_selector', 'team=a') }
  assert.deepEqual(await pagesOf(shard, { namespace: 'shop', filter, limit: 10 }), ['shop/t1'])
  await flushing
})

test('a thousand tasks due at one millisecond are found, each once', async (t) => {
  const shard = await startSoloShard(t)
  const fireAtMs = startMs + 10_000
  const definition = { ...anyDefinition, fireAtMs }
  for (let from = 0; from < 1_200; from += 400) {
    const some = Array.from({ length: 400 }, (_, i): Command => {
      const key = `shop/t${from + i}`
      return { type: 'CreateTask', key, definition, requestHash: 0 }
    })
    await write(shard, some)
  }
  const filter: TaskFilter = { nextAttemptTime: { fromMs: fireAtMs, untilMs: fireAtMs + 1 } }
  const found = await pagesOf(shard, { namespace: 'shop', filter, limit: 333 })
  assert.equal(found.length, 1_200)
  assert.equal(new Set(found).size, 1_200)
})

test('a page that goes on at a new leader misses nothing that the old one had', async (t) => {
  const definition = { ...anyDefinition, queue: 'mail' }
  const names = ['a', 'b', 'c', 'd']
  const commands = names.map(
    (id): Command => ({ type: 'CreateTask', key: `shop/${id}`, definition, requestHash: 0 }),
  )
  const pageOf = async (shard: SoloShard, afterId: string) => {
    const asked = { kind: 'task', namespace: 'shop', filter: { queues: ['mail'] } } as const
    return await shard.local.queries.list(
      { ...asked, afterId, limit: 2, scanMax: 100, stale: false },
      10_000,
    )
  }
  const [old, fresh] = [await startSoloShard(t), await startSoloShard(t)]
  for (const shard of [old, fresh]) await write(shard, commands)
  const first = await pageOf(old, '')
  // The new leader has not flushed anything that it has applied.
  assert.ok(fresh.replica.machine.dirtyCount > 0)
  const second = await pageOf(fresh, first.nextAfterId ?? '')
  assert.deepEqual(
    [...first.tasks, ...second.tasks].map(({ key }) => key),
    names.map((id) => `shop/${id}`),
  )
})

test('the newest tasks of a time range are found without reading the later ones', async (t) => {
  const shard = await startSoloShard(t)
  const definition = { ...anyDefinition, queue: 'mail' }
  const times: number[] = []
  for (let minute = 0; minute < 10; minute += 1) {
    shard.clock.pass(60_000)
    times.push(shard.clock.wallMs())
    const keysOfMinute = Array.from({ length: 30 }, (_, at) => `shop/m${minute}-${at}`)
    await write(
      shard,
      keysOfMinute.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })),
    )
  }
  const createTime = { fromMs: times[3] ?? 0, untilMs: (times[3] ?? 0) + 1 }
  const asked = { namespace: 'shop', before: 0, limit: 100, scanMax: 40 }
  const find = (filter: TaskFilter) =>
    findNewest(sourceOf(shard), { ...asked, filter }, () => shard.replica.waitUntilFlushed())
  const page = await find({ queues: ['mail'], createTime })
  assert.deepEqual([page.tasks.length, page.tasks[0]?.key, page.next], [30, 'shop/m3-29', null])
  assert.deepEqual(await find({ createTime }), page, 'the creation index has them, too')
})

test('COUNT-2: due counts equal the records, although tasks change during a scan', async (t) => {
  for (const seed of listSeeds(2)) {
    const [prng, shard] = [createPrng(seed), await startSoloShard(t)]
    const { machine } = shard.replica
    const counter = new DueCounter(shard.clock)
    const source = { ...sourceOf(shard), rows: shard.replica.rows }
    const all = namespaces.flatMap((name) => Array.from({ length: 401 }, (_, n) => `${name}/t${n}`))
    for (let step = 0; step < 40; step += 1) {
      if (step % 2 === 0) await shard.replica.flush()
      // A new leader has counted nothing.
      if (step % 3 === 0) machine.dueCounts.clear()
      const commands = nextCommands(prng, shard, startMs + step * 2_000)
      await Promise.all([counter.catchUp(source), write(shard, commands)])
      if (step % 5 === 0) await shard.replica.flush()
      await counter.catchUp(source)
      const expected = new Map<string, DueOfQueue>()
      for (const task of all.flatMap((key) => machine.peekTask(key) ?? [])) {
        if (machine.stateOf(task) !== 'READY') continue
        const queue = siblingKey(task.key, task.definition.queue)
        const { pending = 0, retrying = 0, oldestMs = Infinity } = expected.get(queue) ?? {}
        expected.set(queue, {
          pending: pending + Number(task.state === 'PENDING'),
          retrying: retrying + Number(task.state === 'RETRYING'),
          oldestMs: Math.min(oldestMs, task.nextAttemptAtMs),
        })
      }
      assert.deepEqual(machine.dueCounts.readAll(), expected, `seed ${seed}, step ${step}`)
    }
  }
})

test('PEAK-7: a count of due tasks rests only if no caller needs all of it', async (t) => {
  const [prng, shard] = [createPrng(1), await startSoloShard(t)]
  for (let step = 0; step < 10; step += 1) {
    await write(shard, nextCommands(prng, shard, startMs + step * 2_000))
  }
  await shard.replica.flush()
  const resting = Promise.withResolvers<string>()
  const restForEver = () => new Promise<void>(() => resting.resolve('resting'))
  const counter = new DueCounter(shard.clock, {
    beginScan: () => restForEver,
    nextUrgentSlice: nextTurn,
  })
  await counter.catchUp(sourceOf(shard))
  shard.replica.machine.dueCounts.clear()
  const limited = counter.catchUpWithin(sourceOf(shard), 60_000)
  assert.equal(await Promise.race([limited, resting.promise]), 'resting')
  await counter.catchUp(sourceOf(shard))
  assert.equal(await limited, true)
})

test('few tasks among many are counted by creation time, and sorted by it', async (t) => {
  const shard = await startSoloShard(t)
  const create = (key: string, fireAtMs: number): Command => {
    return { type: 'CreateTask', key, definition: { ...anyDefinition, fireAtMs }, requestHash: 0 }
  }
  const [soonMs, laterMs] = [startMs + 86_400_000, startMs + 2 * 86_400_000]
  await write(shard, [create('shop/first', soonMs), create('shop/second', soonMs - 1)])
  for (let from = 0; from < countScanMax; from += 1_000) {
    const some = Array.from({ length: 1_000 }, (_, at) => create(`shop/t${from + at}`, laterMs))
    await write(shard, some)
  }
  shard.clock.pass(60_000)
  await write(shard, [create('shop/z', laterMs)])
  const written = () => shard.replica.waitUntilFlushed()
  const filter = { createTime: { fromMs: shard.clock.wallMs() } }
  const counted = await shard.local.queries.count(
    { namespace: 'shop', filter, stale: false },
    10_000,
  )
  assert.deepEqual(counted, { byState: { PENDING: 1 }, snoozed: 0, lowerBound: false })
  const prefixed = { idPrefix: 't1', createTime: { fromMs: startMs } }
  assert.deepEqual(
    await shard.local.queries.count({ namespace: 'shop', filter: prefixed, stale: false }, 10_000),
    { byState: { PENDING: 11_111 }, snoozed: 0, lowerBound: false },
    'a range of ids is counted whole, however many other tasks were created since',
  )
  const dueSoon = { nextAttemptTime: { untilMs: laterMs } }
  const query = { namespace: 'shop', filter: dueSoon, before: 0, limit: 10, scanMax: 100 }
  const { tasks, next } = await findNewest(sourceOf(shard), query, written)
  assert.deepEqual([...tasks.map(({ key }) => key), next], ['shop/second', 'shop/first', null])
})

async function shardWithMany(t: TestContext, count: number): Promise<SoloShard> {
  const shard = await startSoloShard(t)
  for (let from = 0; from < count; from += 400) {
    const some = Array.from({ length: 400 }, (_, i): Command => {
      const fireAtMs = startMs + 3_600_000 + from + i
      const definition = { ...anyDefinition, queue: 'mail', fireAtMs }
      return { type: 'CreateTask', key: `shop/t${from + i}`, definition, requestHash: 0 }
    })
    await write(shard, some)
  }
  await shard.replica.waitUntilFlushed()
  return shard
}

test('a search for no tasks ends', async (t) => {
  const shard = await shardWithMany(t, 400)
  for (const filter of [{ queues: ['mail'] }, { nextAttemptTime: { fromMs: startMs } }]) {
    const query = { namespace: 'shop', filter, after: '', scanMax: 5_000, limit: 0 }
    const { next } = await searchTasks(sourceOf(shard), query, async () => {})
    assert.notEqual(next, undefined, 'the tasks are left for another page')
  }
})

test('a short page reads few rows: by key, by term and by due time', async (t) => {
  const shard = await shardWithMany(t, 4_000)
  const { store } = shard
  let bytes = 0
  const scan = store.scan.bind(store)
  store.scan = async function* (range) {
    for await (const rows of scan(range)) {
      for (const { value } of rows) bytes += value.length
      yield rows
    }
  }
  for (const filter of [{}, { queues: ['mail'] }, { nextAttemptTime: { fromMs: startMs } }]) {
    bytes = 0
    const query = { namespace: 'shop', filter, after: '', scanMax: 5_000, limit: 10 }
    const { tasks } = await searchTasks(sourceOf(shard), query, async () => {})
    assert.equal(tasks.length, 10)
    assert.ok(bytes > 0 && bytes < 6_000, `${JSON.stringify(filter)}: ${bytes} bytes`)
  }
})

test('a search by due time leaves the cache to the tasks that are due soon', async (t) => {
  const shard = await shardWithMany(t, 400)
  const { machine } = shard.replica
  const fromMs = startMs + 3_600_000
  const filter: TaskFilter = { states: ['PENDING'], scheduleTime: { fromMs, untilMs: fromMs + 2 } }
  const found = await pagesOf(shard, { namespace: 'shop', filter, limit: 10 })
  assert.deepEqual(found, ['shop/t0', 'shop/t1'])
  // A cached record is the same object each time.
  assert.notEqual(machine.peekTask('shop/t300'), machine.peekTask('shop/t300'))
  assert.equal(machine.readTask('shop/t300'), machine.peekTask('shop/t300'))
})
