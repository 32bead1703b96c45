// Tests the runner of bulk operations. A failure means that an operation never finishes after a
// failover, exceeds its limit, or continues after it was cancelled (OPERATION-1–OPERATION-3).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Timer } from '#base/clock'
import {
  decodeOperation,
  encodeOperation,
  hasEnded,
  type OperationMessage,
  type OperationRequest,
} from '#engine/catalog/operation-record'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { FrozenClock, until } from '#engine/testing/solo-raft-group'
import { apiCodec } from '#proto'
import { OperationRunner } from './operation-runner.ts'
import type { OperationStep } from '#engine/api/operations/operation-page'
import { operationLimits } from '#engine/api/operations/operation-limits'

const kind = 'OPERATION_KIND_CANCEL_TASKS' as const

function request(changes: Partial<OperationRequest> = {}): OperationRequest {
  const bounds = { dryRun: false, maxAffected: 0, maxPerSecond: 0 }
  return { kind, namespace: 'default', details: {}, ...bounds, ...changes }
}

/** Fake resources, numbered from 1. Each is changed once, in pages of three. */
class Numbers {
  readonly changed = new Set<number>()
  readonly count: number
  pages = 0
  /** The errors with which the next pages fail. */
  readonly failures: Error[] = []

  constructor(count: number) {
    this.count = count
  }

  readonly step: OperationStep = async (_, cursor, { onlyCounts, limit }) => {
    this.pages += 1
    const failure = this.failures.shift()
    if (failure !== undefined) throw failure
    const from = Number(cursor || '0')
    const to = Math.min(this.count, from + Math.min(3, limit))
    let succeeded = 0
    for (let number = from + 1; number <= to; number += 1) {
      if (this.changed.has(number)) continue
      succeeded += 1
      if (!onlyCounts) this.changed.add(number)
    }
    const unchanged = to - from - succeeded
    const next = to === this.count ? undefined : String(to)
    return { cursor: next, succeeded, unchanged, failures: [] }
  }
}

/** Stores an operation, either newly accepted or with an earlier runner's progress. */
function accept(
  store: SoloTable,
  asked: OperationRequest,
  left: { readonly state: OperationMessage['state']; readonly cursor: string } = {
    state: 'OPERATION_STATE_PENDING',
    cursor: '',
  },
  { id, atMs } = { id: 'op', atMs: 1 },
): void {
  const operation = apiCodec('Operation').decode(
    apiCodec('Operation').encode({
      kind,
      operationId: id,
      state: left.state,
      createTime: { seconds: '1700000000' },
    }),
  )
  const phase = asked.dryRun || asked.maxAffected > 0 ? 'count' : 'change'
  const value = encodeOperation({ operation, request: asked, phase, cursor: left.cursor })
  const change = { kind: 'operation', key: id, expected: 'absent', value } as const
  assert.ok(store.table.apply({ changes: [change], requestHash: 0, atMs }).ok)
}

const operationOf = (store: SoloTable): OperationMessage =>
  decodeOperation(store.table.get('operation', 'op')?.value ?? new Uint8Array(0)).operation

function runnerOn(store: SoloTable, step: OperationStep, leads: () => boolean = () => true) {
  const clock = new FrozenClock()
  const warn = (): void => {}
  return new OperationRunner({ store, clock, steps: { [kind]: step }, leads, warn })
}

const isOver = (store: SoloTable) => (): boolean => hasEnded(operationOf(store))

test('OPERATION-1: every page is done, and what came of them is on record', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(20)
  numbers.changed.add(5)
  accept(store, request())
  runnerOn(store, numbers.step).startOperations()
  await until(isOver(store))
  const { state, succeededCount, unchangedCount, endTime } = operationOf(store)
  assert.deepEqual(
    [state, succeededCount, unchangedCount],
    ['OPERATION_STATE_SUCCEEDED', '19', '1'],
  )
  assert.equal(numbers.changed.size, 20)
  assert.notEqual(endTime, null)
})

test('OPERATION-1: the next leader goes on; the old one, overtaken, stops (OPERATION-3)', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(30)
  accept(store, request())
  let letGo: () => void = () => {}
  const held = new Promise<void>((resolve) => {
    letGo = resolve
  })
  const old = runnerOn(store, async (...page) => {
    if (numbers.pages === 4) await held
    return await numbers.step(...page)
  })
  old.startOperations()
  await until(() => numbers.pages === 4)
  const next = runnerOn(store, numbers.step)
  next.startOperations()
  await until(isOver(store))
  const over = store.table.get('operation', 'op')
  letGo()
  await until(() => numbers.pages > 14)
  assert.equal(numbers.changed.size, 30)
  assert.equal(store.table.get('operation', 'op'), over, 'the old one writes nothing any more')
})

test('OPERATION-1: what a runner that died has left is taken up where its record says', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(20)
  accept(store, request(), { state: 'OPERATION_STATE_RUNNING', cursor: '6' })
  runnerOn(store, numbers.step).startOperations()
  await until(isOver(store))
  assert.equal(Math.min(...numbers.changed), 7)
  assert.equal(numbers.changed.size, 14)
  assert.equal(operationOf(store).succeededCount, '14')
})

test('a dry run counts and changes nothing; a bound is kept before anything changes', async () => {
  for (const asked of [request({ dryRun: true, maxAffected: 19 }), request({ maxAffected: 19 })]) {
    const store = new SoloTable()
    const numbers = new Numbers(20)
    accept(store, asked)
    runnerOn(store, numbers.step).startOperations()
    await until(isOver(store))
    const { state, totalCount, error, detail } = operationOf(store)
    assert.equal(/it would be refused/.test(detail), asked.dryRun)
    assert.equal(totalCount, '20')
    assert.equal(numbers.changed.size, 0)
    assert.equal(state, asked.dryRun ? 'OPERATION_STATE_SUCCEEDED' : 'OPERATION_STATE_FAILED')
    if (!asked.dryRun) assert.match(error?.message ?? '', /20 would be .* more than .* \(19\)/)
  }
  const store = new SoloTable()
  const numbers = new Numbers(20)
  accept(store, request({ maxAffected: 20 }))
  runnerOn(store, numbers.step).startOperations()
  await until(isOver(store))
  assert.equal(numbers.changed.size, 20)
})

test('a page that failed is tried again, one that can not be done ends it', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(6)
  numbers.failures.push(new SchedulerError('NO_LEADER', 'later'))
  // Damaged data on one node, local or remote, is no reason to fail the operation.
  numbers.failures.push(new Error('the state on disk is damaged'))
  numbers.failures.push(new SchedulerError('INTERNAL', 'the state on disk is damaged'))
  accept(store, request())
  runnerOn(store, numbers.step).startOperations()
  await until(isOver(store))
  assert.equal(operationOf(store).state, 'OPERATION_STATE_SUCCEEDED')
  const hopeless = new SoloTable()
  accept(hopeless, request())
  const refuse = async (): Promise<never> => {
    throw new SchedulerError('INVALID_ARGUMENT', 'no such queue')
  }
  runnerOn(hopeless, refuse).startOperations()
  await until(isOver(hopeless))
  const { state, error } = operationOf(hopeless)
  assert.deepEqual([state, error?.message], ['OPERATION_STATE_FAILED', 'no such queue'])
})

test('OPERATION-3: one that was cancelled goes no further; who does not lead runs nothing', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(3_000)
  accept(store, request({ maxPerSecond: 1_000_000 }))
  runnerOn(store, numbers.step, () => false).startOperations()
  assert.equal(numbers.pages, 0)
  const clock = new FrozenClock()
  const step: OperationStep = async (...page) => {
    // Each page takes long enough for progress to be written.
    clock.pass(1_000)
    if (numbers.pages === 5) cancel(store)
    return await numbers.step(...page)
  }
  const steps = { [kind]: step }
  const runner = new OperationRunner({ store, clock, steps, leads: () => true, warn: () => {} })
  runner.startOperations()
  await until(() => operationOf(store).state === 'OPERATION_STATE_CANCELLED')
  await until(() => numbers.pages === 6)
  runner.startOperations()
  assert.equal(numbers.pages, 6)
})

function cancel(store: SoloTable): void {
  const found = store.table.get('operation', 'op')
  const record = decodeOperation(found?.value ?? new Uint8Array(0))
  const operation = { ...record.operation, state: 'OPERATION_STATE_CANCELLED' as const }
  const value = encodeOperation({ ...record, operation })
  const change = { kind: 'operation', key: 'op', expected: 'any', value } as const
  store.table.apply({ changes: [change], requestHash: 0, atMs: 2 })
}

test('OPERATION-1: an outage, however long, does not end what was accepted; a mistake does', async () => {
  class SwiftClock extends FrozenClock {
    override after(_: number, act: () => void): Timer {
      return super.after(0, act)
    }
  }
  const runWith = async (failure: Error): Promise<string> => {
    const store = new SoloTable()
    const numbers = new Numbers(3)
    for (let i = 0; i < 50; i += 1) numbers.failures.push(failure)
    accept(store, request())
    const steps = { [kind]: numbers.step }
    const clock = new SwiftClock()
    new OperationRunner({
      store,
      clock,
      steps,
      leads: () => true,
      warn: () => {},
    }).startOperations()
    await until(isOver(store))
    return operationOf(store).state
  }
  const outage = new SchedulerError('NO_LEADER', 'shard 1 has no leader at the moment')
  assert.equal(await runWith(outage), 'OPERATION_STATE_SUCCEEDED')
  assert.equal(await runWith(new TypeError('ours')), 'OPERATION_STATE_FAILED')
})

test('waiting operations start in the order of their creation', async () => {
  const store = new SoloTable()
  const ids = ['f', 'e', 'd', 'c', 'b', 'a']
  for (const [atMs, id] of ids.entries()) {
    accept(store, request({ namespace: id }), undefined, { id, atMs })
  }
  const started: string[] = []
  runnerOn(store, async ({ namespace }) => {
    started.push(namespace)
    return { cursor: undefined, succeeded: 0, unchanged: 0, failures: [] }
  }).startOperations()
  await until(() => started.length === operationLimits.underWayMax)
  assert.deepEqual(started, ids.slice(0, operationLimits.underWayMax))
})

test('backfills wait for a full disk, and leave their places to a purge', async () => {
  const store = new SoloTable()
  const backfill = 'OPERATION_KIND_BACKFILL'
  const { underWayMax } = operationLimits
  for (let at = 0; at < underWayMax; at += 1) {
    accept(store, request({ kind: backfill }), undefined, { id: `backfill-${at}`, atMs: 0 })
  }
  accept(store, request())
  const runs = new Numbers(30)
  let hasGrown = false
  const runner = new OperationRunner({
    store,
    clock: new FrozenClock(),
    steps: { [backfill]: runs.step, [kind]: new Numbers(30).step },
    leads: () => true,
    warn: () => {},
    findFullNode: () => (runs.pages >= underWayMax && !hasGrown ? 1 : undefined),
  })
  const runUntil = (holds: () => boolean) =>
    until(() => {
      runner.startOperations()
      return holds()
    })
  await runUntil(isOver(store))
  assert.ok(runs.pages < 2 * underWayMax, `${runs.pages} pages were run`)
  hasGrown = true
  await runUntil(() => runs.changed.size === 30)
})

test('OPERATION-5: operations that wait for room leave their places, and write only once', async () => {
  const store = new SoloTable()
  const backfill = 'OPERATION_KIND_BACKFILL'
  const ids = Array.from({ length: operationLimits.underWayMax }, (_, at) => `backfill-${at}`)
  for (const id of ids) accept(store, request({ kind: backfill }), undefined, { id, atMs: 0 })
  accept(store, request())
  const clock = new FrozenClock()
  let [pageCount, hasRoom] = [0, false]
  const step: OperationStep = async (_, cursor) => {
    pageCount += 1
    clock.pass(operationLimits.recordIntervalMs)
    const counts = { succeeded: 0, unchanged: 0, failures: [] }
    return { ...counts, cursor: hasRoom ? undefined : cursor, waitsForRoom: !hasRoom }
  }
  const steps = { [backfill]: step, [kind]: new Numbers(30).step }
  let leads = true
  const runner = new OperationRunner({ store, clock, steps, leads: () => leads, warn: () => {} })
  const readRecords = () => ids.map((id) => store.table.get('operation', id) ?? assert.fail(id))
  const readAll = () => readRecords().map(({ value }) => decodeOperation(value).operation)
  const runUntil = (holds: () => boolean) =>
    until(() => {
      runner.startOperations()
      return holds()
    })
  try {
    await runUntil(isOver(store))
    await runUntil(() => readAll().every(({ detail }) => detail.includes('waits')))
    const [before, pagesBefore] = [readRecords(), pageCount]
    await runUntil(() => pageCount >= pagesBefore + ids.length)
    assert.deepEqual(readRecords(), before)
    hasRoom = true
    await runUntil(() => readAll().every((one) => hasEnded(one) && one.detail === ''))
  } finally {
    leads = false
  }
})

test('an operation that had to wait keeps to its rate', async () => {
  const store = new SoloTable()
  const numbers = new Numbers(30)
  accept(store, request({ maxPerSecond: 1 }))
  const clock = new FrozenClock()
  clock.pass(86_400_000)
  let leads = true
  const options = { store, clock, steps: { [kind]: numbers.step }, warn: () => {} }
  new OperationRunner({ ...options, leads: () => leads }).startOperations()
  await until(() => operationOf(store).succeededCount !== '0')
  leads = false
  assert.equal(operationOf(store).succeededCount, '1')
})
