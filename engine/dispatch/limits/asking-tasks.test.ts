// Checks the webhooks that ask for their key's permit in place (LIMIT-34). A failure means that
// such a task starts against a change or out of order, or keeps a slot or a permit for long.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { permitLimits } from '../coordinator/permit-calls.ts'
import { PermitRig, queueScope, rate, shardMs, slots } from '../permits/testing/permit-rig.ts'

const { askMs, validMs } = permitLimits

/** Returns a rig whose tasks have just asked, and get a permit each after `delayMs`. */
async function startAsking(ids: string, delayMs = 1): Promise<PermitRig> {
  const rig = await PermitRig.start({ key: { ...slots, ...rate } })
  Object.assign(rig.coordinator, { delayMs, freeCount: ids.split(' ').length })
  rig.create(ids)
  assert.equal(await rig.runPass(), '')
  return rig
}

/** Takes the ready tasks and lets them ask, whatever the start conditions would say. */
function askForReady(rig: PermitRig, holdsAll = false): number {
  rig.due.collectDue(Infinity)
  return rig.asking.add(rig.due.takeReady(Infinity), shardMs, holdsAll).length
}

test('a request describes its task as a line of one', async () => {
  const rig = await PermitRig.start({ key: slots })
  rig.setKey('vip', { weight: 9 })
  rig.create('a1', { priority: 7, fireAtMs: 40, fairness: { key: 'tenant', weight: 3 } })
  rig.create('vip1 b1', { fireAtMs: 50 })
  await rig.runPass()
  const lines = rig.coordinator.takeReports().flatMap((report) => report.lines)
  const turn = { queue: queueScope, priority: 7, key: 'tenant', weight: 3, agingMs: 60_000 }
  const request = { id: 1, target: queueScope, scopes: ['default/q/a'], count: 1, dueMs: 40 }
  assert.deepEqual(lines[0], { ...turn, ...request })
  const weights = Object.fromEntries(lines.map(({ key, weight }) => [key, weight]))
  assert.deepEqual(weights, { tenant: 3, vip: 9, b: 1 })
})

test('permitted tasks start in the pass after the answer, and join no line', async () => {
  const rig = await startAsking('a1 b1 a2', 100)
  assert.deepEqual([await rig.runPass(), rig.asking.isAwaitingAnswer], ['', true])
  await rig.pass(100)
  assert.deepEqual([rig.asking.isAwaitingAnswer, rig.asking.has('default/b1')], [false, true])
  assert.equal(await rig.runPass(), 'a1 b1 a2')
  assert.deepEqual([rig.left, rig.asking.size], [[], 0])
  assert.equal(rig.coordinator.reports.flatMap(({ lines }) => lines).length, 3)
})

test('a refused task frees its slot, and its line takes the place of its request', async () => {
  const rig = await PermitRig.start({ key: slots })
  rig.coordinator.freeCount = 1
  rig.create('a1 a2')
  await rig.runPass()
  assert.deepEqual([rig.left, rig.refused, rig.coordinator.wanted], [['a2'], ['a2'], { a: 1 }])
  assert.deepEqual([rig.permitted, await rig.runPass()], [['a1'], 'a1'])
  await rig.grant(1)
  assert.deepEqual([await rig.runPass(), rig.coordinator.refunds], ['a2', {}])
})

test('each task asks the coordinator of its own namespace, and waits for no other', async () => {
  const rig = await PermitRig.start({ key: slots })
  rig.setLimits({ key: slots }, 'shop')
  await rig.pass()
  assert.notEqual(rig.coordinatorOf('shop'), rig.coordinator)
  rig.coordinatorOf('shop').freeCount = 1
  rig.coordinator.delayMs = 400
  rig.create('a1 shop/a1')
  await rig.runPass()
  assert.deepEqual([await rig.runPass(), rig.refused], ['shop/a1', []])
})

test('a task frees its slot after half a second, and its line gets the late permit', async () => {
  const rig = await startAsking('a1', 2 * askMs)
  await rig.pass(askMs - 20)
  assert.deepEqual([rig.left, rig.permits.canAsk(rig.read('a1'))], [[], true])
  await rig.pass(10)
  assert.deepEqual([rig.refused, rig.permits.canAsk(rig.read('a1'))], [['a1'], false])
  await rig.pass(askMs)
  assert.equal(rig.permits.canAsk(rig.read('a1')), true)
  assert.deepEqual([await rig.runPass(), rig.coordinator.refunds], ['a1', {}])
})

test('a line whose task gets a late permit withdraws its own request', async () => {
  const rig = await PermitRig.start({ key: slots })
  // The request waits behind a slow report, and then travels together with the task's line.
  rig.coordinator.delayMs = 2 * askMs
  await rig.callShard()
  rig.create('a1')
  await rig.runPass()
  Object.assign(rig.coordinator, { delayMs: 1, freeCount: 1 })
  await rig.pass(2 * askMs)
  assert.deepEqual([rig.refused, await rig.runPass(), rig.coordinator.wanted], [['a1'], 'a1', {}])
})

for (const delayMs of [100, 2 * askMs]) {
  test(`a permit goes back at once if it comes after ${delayMs} ms for a deleted task`, async () => {
    const rig = await startAsking('a1', delayMs)
    rig.remove('a1')
    await rig.runPass()
    assert.deepEqual([rig.left, rig.asking.size], [['a1'], 0])
    await rig.pass(delayMs)
    assert.deepEqual([rig.coordinator.uses, rig.coordinator.refunds], [{}, { 'default/q/a': 1 }])
  })
}

test('a task that changes before its answer returns to its lane, and not to a line', async () => {
  const rig = await startAsking('a1', 100)
  rig.update('a1', { priority: 9 })
  await rig.pass(100)
  assert.deepEqual([rig.left, rig.refused, rig.coordinator.uses], [['a1'], [], {}])
})

test('a task that changes and asks again keeps the permit of its first request', async () => {
  const rig = await startAsking('a1', 100)
  rig.update('a1', { priority: 9 })
  await rig.runPass()
  await rig.pass(90)
  assert.deepEqual([await rig.runPass(), rig.coordinator.refunds], ['', {}])
  await rig.pass(100)
  assert.equal(await rig.runPass(), 'a1')
})

test('a task that is deleted and created again does not start in the place of the old one', async () => {
  const rig = await startAsking('a1')
  rig.remove('a1')
  rig.create('a1')
  rig.asking.prune()
  assert.deepEqual([rig.left, rig.due.readyCount], [['a1'], 0])
})

const obstacles: Record<string, (rig: PermitRig) => void> = {
  'is changed': (rig) => rig.update('a1', { priority: 9 }),
  'is paused': (rig) => void (rig.isPaused = true),
  'gets another limit': (rig) => rig.setLimits({ key: slots, queue: slots }),
  'has waited too long for its pass': (rig) => rig.clock.stall(validMs),
}

for (const [name, hinder] of Object.entries(obstacles)) {
  test(`a permitted task that ${name} gives back its slot and its permit`, async () => {
    const rig = await startAsking('a1')
    hinder(rig)
    assert.equal(await rig.runPass(0), '')
    assert.deepEqual([rig.left, rig.due.readyCount, rig.coordinator.uses], [['a1'], 1, {}])
  })
}

test('a permitted task does not start if the clocks have gone back', async () => {
  const rig = await startAsking('a1')
  rig.plan(0, shardMs - 1)
  assert.deepEqual([rig.commit(), rig.left], ['', ['a1']])
})

test('a permitted task starts although the limit of another key has changed', async () => {
  const rig = await startAsking('a1')
  rig.setKey('b', { limit: rate })
  assert.equal(await rig.runPass(), 'a1')
})

test("an answer looks up no task's scopes again while the limits stay the same", async (t) => {
  const rig = await startAsking('a1 b1', 100)
  const { mock } = t.mock.method(rig.limits.view, 'scopesOfTask')
  await rig.pass(100)
  assert.deepEqual([await rig.runPass(), mock.callCount()], ['a1 b1', 0])
})

test('a permit that its task never uses expires', async () => {
  const rig = await startAsking('a1')
  await rig.pass(validMs + 50)
  assert.deepEqual([rig.coordinator.uses, rig.coordinator.wanted], [{}, {}])
})

test('tasks that do not fit a call, or whose leader is deposed, return in their order', async () => {
  const rig = await startAsking('a1 a2 a3 a4')
  assert.deepEqual(rig.asking.takePermitted(shardMs, 1), [rig.read('a1')])
  const inOrder = ['a2', 'a3', 'a4'].map((id) => rig.read(id))
  assert.deepEqual(rig.due.takeReady(Infinity), inOrder)
  rig.asking.add(inOrder, shardMs)
  rig.asking.clear()
  assert.deepEqual([rig.due.takeReady(Infinity), rig.asking.size], [inOrder, 0])
  assert.deepEqual(rig.left.toSorted(), ['a2', 'a2', 'a3', 'a3', 'a4', 'a4'])
})

test('an answer after the end of the leadership moves no task', async () => {
  const rig = await startAsking('a1', 100)
  rig.limits.follow()
  await rig.pass(askMs)
  assert.deepEqual([rig.left, rig.refused], [[], []])
})

test('tasks for another node wait together, but none outlasts the permit from its line', async () => {
  const rig = await PermitRig.start({ key: slots })
  rig.setKey('free', { limit: {} })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  rig.left.length = 0
  rig.create('free1')
  assert.deepEqual([askForReady(rig, true), rig.asking.isAwaitingAnswer], [0, false])
  await rig.pass()
  rig.asking.prune()
  assert.deepEqual([rig.asking.size, rig.coordinator.wanted, rig.permitted], [2, {}, []])
  rig.clock.stall(validMs)
  assert.deepEqual([await rig.runPass(0), rig.left], ['free1', ['a1']])
})

for (const place of ['is in its line', 'has left its line with a permit']) {
  for (const [age, fireAtMs, refused] of [
    ['an older', 10, ['a1', 'a2']],
    ['an equally old but earlier', 20, ['a1', 'a2']],
    ['a newer', 30, ['a1']],
  ] as const) {
    test(`a permitted task keeps its order with ${age} task of its key that ${place}`, async () => {
      const rig = await PermitRig.start({ key: slots })
      rig.create('a1', { fireAtMs })
      await rig.runPass()
      if (place !== 'is in its line') await rig.grant(1)
      rig.create('a2', { fireAtMs: 20 })
      rig.due.collectDue(Infinity)
      rig.asking.add([rig.due.takeTask('default/a2', shardMs) ?? assert.fail()], shardMs)
      // Only the request is to get the permit.
      rig.coordinator.lines.clear()
      await rig.grant(1)
      assert.deepEqual(rig.refused, refused)
    })
  }
}

test('an older task that was deleted with its permit holds back no other', async () => {
  const rig = await PermitRig.start({ key: slots })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  rig.remove('a1')
  rig.create('a2')
  askForReady(rig)
  await rig.grant(1)
  assert.equal(await rig.runPass(), 'a2')
})

test('a task asks in place beside a task of its key that did so, but not one from a line', async () => {
  const rig = await startAsking('a1')
  assert.equal(rig.permits.held.hasReturnedTask('default/q/a'), false)
  rig.create('a2 a3')
  assert.deepEqual([await rig.runPass(), rig.refused], ['a1', ['a2', 'a3']])
  await rig.grant(2)
  const returned = (): string[] => [...rig.permits.held.listReturnedTasks('default/q/a')]
  assert.deepEqual(returned(), ['default/a2', 'default/a3'])
  assert.equal(await rig.runPass(1), 'a2')
  assert.deepEqual(returned(), ['default/a3'])
  assert.equal(rig.permits.held.hasReturnedTask('default/q/a'), true)
  assert.equal(await rig.runPass(), 'a3')
  assert.equal(rig.permits.held.hasReturnedTask('default/q/a'), false)
})

for (const [name, perSecond, hasWaited, isUrgent] of [
  ['a token that takes two seconds to earn', 0.5, false, true],
  ['a task that has waited for its host', 1, true, true],
  ['an ordinary permit', 1, false, false],
] as const) {
  test(`${name} ${isUrgent ? 'does not wait' : 'waits'} for a batch (PEAK-9)`, async () => {
    const rig = await PermitRig.start({ key: { maxDispatchesPerSecond: perSecond } })
    rig.coordinator.freeCount = 1
    rig.create('a1')
    rig.due.collectDue(Infinity)
    if (hasWaited) {
      rig.due.park(rig.due.takeReady(1)[0]?.key ?? '', 'host|default/q/default/host')
      rig.due.lanes.releaseKey('default/a1')
    }
    askForReady(rig)
    assert.equal(rig.asking.hasUrgentPermit, false)
    await rig.pass()
    assert.equal(rig.asking.hasUrgentPermit, isUrgent)
  })
}
