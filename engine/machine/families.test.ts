// If this breaks: a family goes wrong where two rare things meet, such as a redrive and a sweep, or
// a restored cluster runs an at-most-once member a second time (RESTORED-2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import type { AttemptResult, Command, NewChild } from './command.ts'
import { isBlocked } from './family-records.ts'
import { latestLevel } from './level.ts'
import { limits } from './limits.ts'
import type { TaskDefinition, TaskRecord } from './records.ts'
import { ModelShell } from './testing/model-shell.ts'
import { anyDefinition } from './testing/plain-definition.ts'

const plain: TaskDefinition = { ...anyDefinition, retentionMs: 10 ** 9 }
const once: TaskDefinition = { ...plain, guarantee: 'AT_MOST_ONCE' }
const strict = { toleratedFailures: 0, timeoutMs: 10 ** 6 }
const tolerant = { ...strict, toleratedFailures: -1 }
const aimAt = (id: string) => ({ key: `n/${id}`, expectedVersion: 0, requestHash: 0 })

function child(name: string, more: Partial<NewChild> = {}): NewChild {
  const options = { keepsExisting: false, after: [], runsIfFailed: false, group: undefined }
  return { key: `n/${name}`, name, definition: plain, contentHash: 0, ...options, ...more }
}

/** An entry sweeps two children. Each write returns its refusal, or 'ok'. */
class Shard {
  private readonly shell = new ModelShell(createPrng(1), { expiriesPerEntryMax: 2 })

  constructor() {
    this.advance(1_000)
    this.apply({ type: 'RaiseLevel', level: latestLevel })
    this.apply({ type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 10 ** 9 })
  }

  apply(command: Command): string {
    const { appliedIndex, clockMs: atMs } = this.shell.machine
    const [outcome] = this.shell.apply(appliedIndex + 1, { atMs, commands: [command] })
    this.shell.machine.checkInvariants()
    return outcome?.ok === false ? (outcome.fault ?? outcome.code) : 'ok'
  }

  advance(clockMs: number): void {
    this.apply({ type: 'AdvanceClock', clockMs, sparesSessions: false })
  }

  /** The lost period ends at 5,000, and it is 9,000. */
  restore(): void {
    const { records } = this.shell
    this.shell.flushAll()
    const lostPeriod = { belowNumber: records.meta.nextNumber, untilMs: 5_000 }
    records.meta = { ...records.meta, lostPeriod }
    this.shell.restart()
    this.advance(9_000)
  }

  task(id: string): TaskRecord {
    return defined(this.shell.machine.readTask(`n/${id}`), id)
  }

  stateOf(id: string): string {
    const task = this.task(id)
    if (task.endReason !== 'NONE') return task.endReason
    return isBlocked(task) ? 'waits' : task.state
  }

  group(children: NewChild[], definition = plain, policy = strict): string {
    const root = { ...aimAt('root'), definition, policy }
    return this.apply({ type: 'CreateGroup', ...root, children, seals: true })
  }

  add(id: string, children: NewChild[], policy = strict): string {
    const { key, lease } = this.task(id)
    const token = lease?.token ?? 0
    return this.apply({ type: 'AddChildren', key, token, policy, children, seals: true })
  }

  grant(id: string): string {
    this.apply({ type: 'GrantLeases', sessionId: 1, start: true, keys: [`n/${id}`] })
    return this.stateOf(id)
  }

  run(id: string, outcome: AttemptResult['outcome'] = 'SUCCEEDED'): void {
    assert.equal(this.grant(id), 'RUNNING')
    const { number: task, lease } = this.task(id)
    const answer = { outcome, status: 0, error: '', response: new Uint8Array(0) }
    const times = { startedAtMs: 0, endedAtMs: 0, retryAfterMs: 0, jitter: 0 }
    const results = [{ task, token: lease?.token ?? 0, ...answer, ...times }]
    this.apply({ type: 'CompleteAttempts', sessionId: 1, results })
  }

  /** Its attempt starts these, and is still running. */
  start(id: string, children: NewChild[], policy = strict): void {
    assert.equal(this.grant(id), 'RUNNING')
    assert.equal(this.add(id, children, policy), 'ok')
  }

  collect(number: number): void {
    const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'COLLECT' } as const
    const terms = { definition: plain, reservation, memoryMs: 10 ** 6, countMax: 0 }
    const event = { key: `n/${number}`, requestHash: number, event: Uint8Array.of(number) }
    this.apply({ type: 'CollectEvent', ...terms, ...event })
  }

  redrive(id: string): string {
    return this.apply({ type: 'RetryTask', ...aimAt(id), fireAtMs: this.shell.machine.clockMs })
  }
}

test('GROUP-3: a task does not succeed because a cancel has ended its children first', () => {
  const shard = new Shard()
  shard.group([child('a'), child('b'), child('c')])
  shard.start('a', [child('part')], tolerant)
  shard.run('a')
  shard.apply({ type: 'CancelTask', ...aimAt('root') })
  assert.equal(shard.grant('part'), 'PARENT_CANCELLED')
  assert.equal(shard.stateOf('a'), 'PARENT_CANCELLED')
})

test('GROUP-3: a dead letter is not redriven while its children are swept', () => {
  const shard = new Shard()
  shard.group([child('a'), child('b')])
  shard.start('a', [child('part')])
  shard.run('a', 'FAILED_PERMANENT')
  shard.apply({ type: 'CancelTask', ...aimAt('root') })
  assert.equal(
    shard.apply({ type: 'DeleteTask', ...aimAt('root'), force: false, memoryMs: 0 }),
    'ok',
  )
  assert.equal(shard.redrive('a'), 'CANCELLED_ABOVE')
})

test('GROUP-3: a cancel stops the children of a parent that has timed out', () => {
  const shard = new Shard()
  shard.group([child('a'), child('b')])
  shard.advance(2 * strict.timeoutMs)
  shard.apply({ type: 'CancelTask', ...aimAt('root'), expectedVersion: 9 })
  assert.equal(shard.grant('a'), 'RUNNING')
  shard.apply({ type: 'CancelTask', ...aimAt('root') })
  assert.equal(shard.grant('b'), 'PARENT_CANCELLED')
  shard.advance(2 * strict.timeoutMs)
  assert.deepEqual(
    [shard.stateOf('root'), shard.stateOf('a')],
    ['WAIT_TIMEOUT', 'PARENT_CANCELLED'],
  )
})

test('GROUP-2: a parent does not time out if its last child did, earlier in the same entry', () => {
  const shard = new Shard()
  shard.group([child('open', { group: { ...strict, timeoutMs: 1_000 } })], plain, tolerant)
  shard.advance(2 * tolerant.timeoutMs)
  assert.deepEqual([shard.stateOf('open'), shard.grant('root')], ['WAIT_TIMEOUT', 'RUNNING'])
})

test('a group that could be neither filled nor sealed for its depth is refused', () => {
  const shard = new Shard()
  const groupAt = (depth: number): NewChild[] => [child(`${depth}`, { group: strict })]
  const last = limits.familyDepthMax - 1
  shard.group(groupAt(1))
  for (let at = 1; at < last; at += 1) assert.equal(shard.add(`${at}`, groupAt(at + 1)), 'ok')
  assert.equal(shard.add(`${last}`, groupAt(last + 1)), 'TOO_DEEP')
  assert.equal(shard.add(`${last}`, [child('leaf')]), 'ok')
  shard.grant('leaf')
  assert.equal(shard.add('leaf', [child('below')]), 'TOO_DEEP')
})

test("DEDUPE-1: a task that goes on by its child's redrive holds its key again", () => {
  const shard = new Shard()
  const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'REJECT' } as const
  const create = (id: string): string =>
    shard.apply({ type: 'CreateTask', ...aimAt(id), definition: plain, reservation })
  create('job')
  shard.start('job', [child('part')])
  shard.run('job')
  shard.run('part', 'FAILED_PERMANENT')
  shard.redrive('part')
  assert.equal(create('second'), 'DEDUPE_KEY_HELD')
})

const detours: Record<string, (shard: Shard) => void> = {
  'its child succeeds': (shard) => shard.run('a'),
  'its child fails and is redriven': (shard) => {
    shard.run('a', 'FAILED_PERMANENT')
    shard.redrive('a')
    shard.run('a')
  },
  'it has timed out and is run by hand': (shard) => {
    shard.advance(2 * strict.timeoutMs)
    shard.apply({ type: 'RunTask', ...aimAt('root'), atMs: 2 * strict.timeoutMs })
  },
  'it is rescheduled, loses its child and is run by hand': (shard) => {
    shard.apply({ type: 'RescheduleTask', ...aimAt('root'), fireAtMs: 8_000 })
    shard.apply({ type: 'CancelTask', ...aimAt('a') })
    shard.apply({ type: 'RunTask', ...aimAt('root'), atMs: 9_000 })
  },
}

for (const [what, detour] of Object.entries(detours)) {
  test(`RESTORED-2: a waiter stays in doubt until its own redrive if ${what}`, () => {
    const shard = new Shard()
    shard.group([child('a')], once)
    shard.restore()
    detour(shard)
    assert.equal(shard.grant('root'), 'OUTCOME_UNKNOWN')
    shard.redrive('root')
    assert.equal(shard.grant('root'), 'RUNNING')
  })
}

test('RESTORED-2: so does one that was due, and waits again for a redriven child', () => {
  const shard = new Shard()
  shard.group([child('a')], once, tolerant)
  shard.run('a', 'FAILED_PERMANENT')
  shard.restore()
  shard.redrive('a')
  shard.run('a')
  assert.equal(shard.grant('root'), 'OUTCOME_UNKNOWN')
})

for (const [fireAtMs, expected] of [
  [5_000, 'OUTCOME_UNKNOWN'],
  [5_001, 'RUNNING'],
] as const) {
  test(`RESTORED-2: what a handler of the time ${fireAtMs} starts is ${expected}, also after a move`, () => {
    const shard = new Shard()
    const definition = { ...plain, fireAtMs }
    const singles = ['left', 'moved', 'updated']
    shard.group([child('a')], definition)
    for (const id of singles) shard.apply({ type: 'CreateTask', ...aimAt(id), definition })
    shard.restore()
    shard.run('a')
    shard.apply({ type: 'RescheduleTask', ...aimAt('moved'), fireAtMs: 8_000 })
    shard.apply({
      type: 'UpdateTask',
      ...aimAt('updated'),
      definition: { ...plain, fireAtMs: 8_000 },
    })
    for (const id of ['root', ...singles]) {
      shard.start(id, [child(`${id}1`, { definition: once }), child(`${id}2`)])
      shard.start(`${id}2`, [child(`${id}3`, { definition: once })])
      assert.deepEqual([shard.grant(`${id}1`), shard.grant(`${id}3`)], [expected, expected], id)
    }
  })
}

test('COLLECT-1: a deleted digest is not begun again by a late repetition', () => {
  const shard = new Shard()
  shard.collect(1)
  shard.run('1')
  shard.apply({ type: 'DeleteTask', ...aimAt('1'), force: false, memoryMs: 0, creationMemoryMs: 5 })
  shard.advance(2_000)
  for (const number of [1, 2]) shard.collect(number)
  assert.equal(shard.task('2').extra?.collected?.events.join(), '2')
})

test('COLLECT-2: a restored digest takes no more events, and knows those that it has', () => {
  const shard = new Shard()
  for (const number of [1, 2]) shard.collect(number)
  shard.restore()
  for (const number of [2, 3, 4]) shard.collect(number)
  const eventsOf = (id: string) => shard.task(id).extra?.collected?.events.join()
  assert.deepEqual([eventsOf('1'), eventsOf('3')], ['1,2', '3,4'])
})
