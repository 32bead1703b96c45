// Tests chains of jobs. A failure means that a step gets something other than the result of the
// step before, or runs although that step has failed.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { all, application, chain, type Job, job, NonRetryableError } from '#sdk'
import { dayMs, startMs, startShardedCluster } from './testing/recorded-cluster.ts'

/** `double` fails for 8 until it is `fixed`, and its failure handler records what it gets. */
async function working(t: TestContext, ...more: Job[]) {
  const cluster = await startShardedCluster(t)
  const state = { isFixed: false, told: [] as string[] }
  const double = job('double', {
    input: z.int(),
    run(n) {
      if (n === 8 && !state.isFixed) throw new NonRetryableError('too much')
      return 2 * n
    },
    onFailure: (n, { hasValidInput }) => state.told.push(`${n} ${hasValidInput}`),
  })
  const app = application({ name: 'shop', jobs: [double, ...more] })
  await cluster.schedd.work(app, { log() {}, onHandlerError() {} })
  return { ...cluster, double, state }
}

test('each step gets the result before it, in its own type and with its own options', async (t) => {
  const toDate = job('to-date', { output: z.date(), run: (ms: number) => new Date(ms) })
  const show = job('show', {
    input: z.date(),
    run: (date, { task }) => `${date.getTime()} at ${task.priority}`,
  })
  const { double } = await working(t, toDate, show)
  const steps = () => chain(double.with(3), double, toDate, show.step({ priority: 4 }))
  for (let tries = 0; tries < 2; tries += 1) {
    const handle = await steps().enqueue({ id: 'one', ifExists: 'keep' })
    assert.equal(await handle.result(), '12 at 4')
  }
})

test('chains are members of groups, begin with groups, and start from handlers', async (t) => {
  const twice = job('twice', { run: (n: number) => 2 * n })
  const sum = job('sum', {
    async run(_: void, { awaited }) {
      let total = 0
      for await (const { result } of awaited.results(twice)) total += result
      return total
    },
  })
  const keep = t.mock.fn((n: number) => n)
  const last = job('last', { run: keep })
  const outer = job('outer', {
    run(_: void, { start }) {
      const inner = [1, 10].map((n) => chain(twice.with(n), twice, twice.step({ name: `of-${n}` })))
      return start(chain(all(inner).next(sum.with()), twice, last))
    },
  })
  await working(t, twice, sum, last, outer)
  await (await outer.enqueue()).result()
  assert.equal(keep.mock.calls[0]?.arguments[0], 176)
})

test('a failed step stops the chain, and its redrive resumes it', async (t) => {
  const { double, state, client, clock } = await working(t)
  const handle = await chain(double.with(4), double, double, double).enqueue()
  await assert.rejects(handle.result(), { endReason: 'DEPENDENCY_FAILED', message: /too much/ })
  await clock.advance('1s')
  assert.deepEqual(state.told.toSorted(), ['8 true', 'undefined false', 'undefined false'])
  state.isFixed = true
  for await (const { parent, taskId } of handle.children({ states: ['failed'] })) {
    if (parent?.name === '#1') await client.retryTask(taskId)
  }
  assert.equal(await handle.result(), 64)
})

test('a result that is missing or does not fit fails the next step before it runs', async (t) => {
  const odd = job('odd', { run: (kind: string): unknown => (kind === 'map' ? new Map() : kind) })
  const { double } = await working(t, odd)
  for (const [kind, errorType, message] of [
    ['map', 'InvalidResult', /step before was left out/],
    ['x'.repeat(70_000), 'InvalidResult', /step before is truncated/],
    ['text', 'InvalidPayload', /step before does not fit the job double/],
  ] as const) {
    const handle = await chain(odd.with(kind), double).enqueue()
    await assert.rejects(handle.result(), { errorType, message })
  }
})

test("a Python producer's step gets the result as one of its arguments", async (t) => {
  const add = job('add', { run: ({ x, y }: { x: number; y: number }) => x + y })
  const { double, client } = await working(t, add)
  const payload = 'result-of:{"member":"#0","into":"x","with":{"y":1}}'
  const task = {
    worker: { handler: 'add' },
    payload,
    contentType: 'application/vnd.schedd.chained',
  }
  const children = [{ name: '#0', task: await double.toTask(3) }]
  assert.equal(
    await add.handle((await client.groups.create({ task, children })).taskId).result(),
    7,
  )
})

test('only a step that takes no input can follow a result that it cannot read', async (t) => {
  const odd = job('odd', { run: (kind: string): unknown => (kind === 'map' ? new Map() : kind) })
  const declared = job('declared', { input: z.void(), run: (_, { task }) => task.payload ?? 'ran' })
  const plain = job('plain', { run: () => 'ran' })
  const optional = job('optional', { input: z.int().optional(), run: () => 'ran' })
  const wrapped = job('wrapped', { run: (...args: unknown[]) => args.length })
  await working(t, odd, declared, plain, optional, wrapped)
  for (const kind of ['map', 'text']) {
    assert.equal(await (await chain(odd.with(kind), declared).enqueue()).result(), 'ran')
  }
  assert.equal(await (await chain(odd.with('map'), plain).enqueue()).result(), 'ran')
  for (const steps of [chain(odd.with('map'), optional), chain(odd.with('map'), wrapped)]) {
    await assert.rejects((await steps.enqueue()).result(), { errorType: 'InvalidResult' })
  }
})

test('a whole chain takes a start time and a priority', async (t) => {
  const runs: string[] = []
  const tick = job('tick', {
    priority: 2,
    run(_: void, { task }) {
      runs.push(`${Math.floor((clock.now().getTime() - startMs) / dayMs)} at ${task.priority}`)
    },
  })
  const { clock } = await working(t, tick)
  const members = [tick.with(), tick.with(undefined, { in: '41d' })]
  const first = all(members).next(tick.with())
  // The chain starts later than the 30 days for which its last step would otherwise wait.
  await chain(first, tick, tick).enqueue({ in: '40d', priority: 7 })
  await chain(tick.with(), tick).enqueue({ at: startMs + 50 * dayMs })
  await clock.advance('60d')
  assert.deepEqual(runs, ['40 at 7', ...Array(4).fill('41 at 7'), '50 at 2', '50 at 2'])
  await assert.rejects(first.enqueue({ in: '1h' }), /applies only to chains/)
  await assert.rejects(chain(tick.with(), tick).enqueue({ in: '1h', at: startMs }), /two times/)
})
