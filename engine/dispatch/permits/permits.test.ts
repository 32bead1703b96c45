// Checks what a shard says that it uses of its limits, and how it explains a wait. A failure means
// that a limit is exceeded or stays blocked, or that users are told a wrong reason.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  hostScope,
  nameTasksOfKeys,
  PermitRig,
  queueScope,
  rate,
  slots,
} from './testing/permit-rig.ts'

for (const [name, limits, scope, states] of [
  ['slots', { queue: slots }, queueScope, ['2/2', '2/2', '2/2', '1/0', '']],
  ['a rate', { queue: rate }, queueScope, ['2/2', '', '', '', '']],
  ['both', { queue: { ...slots, ...rate } }, queueScope, ['2/2', '2/0', '2/0', '1/0', '']],
  ["a host's slots", { host: slots }, hostScope, ['2/2', '2/2', '2/2', '1/0', '']],
] as const) {
  test(`a limit with ${name} is told of permits, planned leases and attempts (LIMIT-2)`, async () => {
    const rig = await PermitRig.start(limits)
    rig.create('a1 a2')
    await rig.runPass()
    const known: string[] = []
    for (const step of [
      () => rig.grant(2),
      () => rig.plan(),
      () => rig.commit(),
      () => rig.remove('a1'),
      () => rig.remove('a2'),
    ]) {
      await Promise.resolve(step())
      rig.permits.planReports()
      await rig.pass()
      const use = rig.coordinator.uses[scope]
      known.push(use === undefined ? '' : `${use.used}/${use.unspent}`)
    }
    assert.deepEqual([known, rig.coordinator.refunds], [states, {}])
  })
}

test('a shard does not tell the coordinator of the permits that it has just got', async () => {
  const rig = await PermitRig.start({ queue: { ...slots, ...rate } })
  rig.create('a1 a2', { fireAtMs: 1 })
  await rig.runPass()
  await rig.grant(1)
  await rig.grant(1)
  assert.deepEqual(
    rig.coordinator.takeReports().flatMap(({ uses }) => uses),
    [],
  )
})

test('a report looks at no scope whose attempts just go on running (LIMIT-35)', async (t) => {
  const rig = await PermitRig.start({ key: slots })
  rig.create(nameTasksOfKeys(20))
  await rig.runPass()
  await rig.grant(20)
  await rig.runPass()
  const { mock } = t.mock.method(rig.limits.view, 'limitOf')
  await rig.callShard()
  assert.deepEqual([Object.keys(rig.coordinator.uses).length, mock.callCount()], [20, 0])
})

test('a lease whose entry fails frees its slot', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  rig.plan()
  await rig.pass()
  rig.permits.held.settle()
  await rig.pass()
  assert.deepEqual(rig.coordinator.uses, {})
})

test('a new concurrency limit counts the attempts that run or are planned already', async () => {
  const rig = await PermitRig.start({})
  rig.create('a1')
  assert.equal(await rig.runPass(), 'a1')
  rig.setLimits({ queue: slots, host: slots })
  await rig.pass()
  const one = { used: 1, unspent: 0 }
  assert.deepEqual(rig.coordinator.uses, { [queueScope]: one, [hostScope]: one })
  rig.setLimits({ key: rate })
  await rig.pass()
  assert.deepEqual(rig.coordinator.uses, {})
  rig.create('b1')
  await rig.runPass()
  await rig.grant(1)
  rig.plan()
  await rig.pass()
  rig.setKey('b', { limit: slots })
  await rig.pass()
  assert.deepEqual(rig.coordinator.uses, { 'default/q/b': one })
})

test('a new or rebuilt leader reports the attempts and lines that it finds (LIMIT-3)', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1 a2 a3')
  await rig.runPass()
  await rig.grant(1)
  await rig.runPass()
  rig.coordinator.takeReports()
  rig.term += 1
  rig.limits.begin(rig.term)
  await rig.pass()
  const [report, ...others] = rig.coordinator.takeReports()
  assert.deepEqual([report?.isFull, report?.term, report?.sequence, others], [true, 2, 1, []])
  assert.deepEqual([rig.coordinator.uses[queueScope]?.used, rig.coordinator.wanted], [1, { a: 2 }])
  // A rebuild stays in its term, so its reports need higher numbers than all before.
  rig.remove('a2 a3')
  rig.limits.follow()
  rig.limits.reset()
  await rig.runPass()
  assert.ok((rig.coordinator.reports.at(-1)?.sequence ?? 0) > 1_000_000)
})

test('a shard without limits plans no reports, but answers a coordinator that calls', async () => {
  const rig = await PermitRig.start({})
  rig.create('a1')
  rig.create('b1', { handler: 'job' })
  rig.plan()
  assert.deepEqual([rig.commit(), rig.clock.timerCount], ['a1', 0])
  await rig.callShard()
  assert.equal(rig.coordinator.reports.length, 1)
})

test('all changes of one turn of the event loop share one timer', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create(nameTasksOfKeys(20))
  rig.plan()
  assert.equal(rig.clock.timerCount, 1)
})

test('the attempts of a namespace without limits cause no reports to its coordinator', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('shop/a1')
  assert.deepEqual([await rig.runPass(), rig.coordinatorOf('shop').reports], ['shop/a1', []])
})

test("a change of one key's settings reports only the lines of that key again", async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1 b1')
  await rig.runPass()
  rig.coordinator.takeReports()
  rig.setKey('b', { weight: 4 })
  await rig.pass()
  const lines = rig.coordinator.takeReports().flatMap((report) => report.lines)
  assert.deepEqual(
    lines.map(({ key, weight }) => [key, weight]),
    [['b', 4]],
  )
})

for (const [heldMs, refunds] of [
  [0, { 'default/q/a': 1, [hostScope]: 1 }],
  [250, { 'default/q/a': 1, [hostScope]: 1 }],
  [500, { 'default/q/a': 0.5 }],
  [1_000, {}],
] as const) {
  test(`a lease that is given back after ${heldMs} ms refunds what its rates have not earned since`, async () => {
    const rig = await PermitRig.start({
      key: { maxDispatchesPerSecond: 2 },
      queue: slots,
      host: rate,
    })
    rig.create('a1')
    rig.permits.refundStart(rig.read('a1'), heldMs)
    await rig.pass()
    assert.deepEqual(rig.coordinator.refunds, refunds)
    await rig.callShard()
    assert.deepEqual(rig.coordinator.refunds, refunds)
  })
}

test('a wait is explained by the narrowest limit until the coordinator names one', async () => {
  const rig = await PermitRig.start({ key: slots, queue: rate })
  const explain = (): unknown[] => {
    const wait = rig.permits.findWait(rig.limits.waiting.find('default/a1')?.line)
    return [wait?.type, wait?.scope, wait?.kind, wait?.count, wait?.waitMs]
  }
  assert.equal(rig.permits.findWait(undefined), undefined)
  rig.create('a1 a2')
  await rig.runPass()
  assert.deepEqual(explain(), ['KEY', 'default/q/a', 'concurrency', 2, 0])
  rig.setLimits({ queue: rate })
  assert.deepEqual(explain(), ['QUEUE', queueScope, 'rate', 2, 0])
  rig.coordinator.blocker = { scope: 'default/', kind: 'rate', waitMs: 600 }
  await rig.pass(101)
  assert.deepEqual(explain(), ['NAMESPACE', 'default/', 'rate', 2, 500])
  assert.deepEqual(rig.permits.listWaits(), [
    { type: 'NAMESPACE', kind: 'rate', isForWorkers: false, count: 2 },
  ])
})

test('tasks that wait for the slots of different scopes are counted apart', async () => {
  const rig = await PermitRig.start({ key: slots, queue: slots })
  rig.create('a1')
  await rig.runPass()
  rig.coordinator.blocker = { scope: queueScope, kind: 'concurrency' }
  rig.create('b1 b2')
  await rig.runPass()
  const counts = rig.permits.listWaits().map(({ type, count }) => `${count} ${type}`)
  assert.deepEqual(counts, ['1 KEY', '2 QUEUE'])
  assert.equal(rig.permits.findWait(rig.limits.waiting.find('default/b1')?.line)?.waitMs, 0)
})

test('waiting tasks are counted by queue, by reason and by whether they are jobs', async () => {
  const rig = await PermitRig.start({ queue: slots })
  const list = (queue?: string): string[] =>
    rig.permits.listWaits(queue).map((w) => `${w.count} ${w.kind}${w.isForWorkers ? ' jobs' : ''}`)
  rig.setLimits({ queue: rate }, 'shop')
  rig.create('a1 a2 b1 shop/a1')
  rig.create('c1 c2', { handler: 'job' })
  await rig.runPass()
  assert.deepEqual(list(), ['3 concurrency', '1 rate'])
  await rig.order('c1')
  rig.coordinator.blocker = { scope: queueScope, kind: 'rate' }
  rig.create('b2')
  await rig.runPass()
  assert.deepEqual(list(queueScope), ['2 concurrency', '2 concurrency jobs', '2 rate'])
  // A job with a permit waits for a worker, and no longer for its limit.
  await rig.grant(6)
  assert.equal(rig.permits.findWait(rig.limits.waiting.find('default/c1')?.line), undefined)
  assert.deepEqual([list(queueScope), list('shop/q')], [[], ['1 rate']])
  rig.create('d1')
  rig.coordinator.blocker = undefined
  rig.create('e1', { handler: 'job' })
  await rig.runPass()
  await rig.order('e1')
  rig.remove('d1')
  assert.deepEqual(list(queueScope), ['1 concurrency jobs'])
})
