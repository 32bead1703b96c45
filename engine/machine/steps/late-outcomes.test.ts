// Checks what becomes of outcomes and edits that reach a job from outside its running attempt. A
// failure means that a race has another winner in a replay, that work which has succeeded is
// repeated, or that a debounced job never finishes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import type { NewChild } from '../command.ts'
import type { TaskDefinition } from '../records/records.ts'
import type { StepRecord, StepReport } from '../records/step-records.ts'
import { buildWriteTarget, child, plain, Shard } from '../testing/family-shard.ts'
import { listGrantedSteps } from './step-order.ts'

const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), handler: 'job' }
const retry = { ...plain.retry, maxAttempts: 2 }
const definition: TaskDefinition = { ...plain, retry, attemptTimeoutMs: 10_000, extra }

function startJob(level?: number): Shard {
  const shard = new Shard(level)
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition })
  return shard
}

/** Begins an attempt, and returns the function with which it stores a step. */
function begin(shard: Shard, id = 'job') {
  assert.equal(shard.grant(id, 'worker'), 'RUNNING')
  const { key, lease } = shard.task(id)
  const blank = { error: '', errorType: '', startedAtMs: 0, endedAtMs: 0, task: '', log: [] }
  const run = { ...blank, kind: 'RUN', state: 'COMPLETED', result: new Uint8Array(0) } as const
  return (name: string, given: Partial<StepReport> = {}, called?: NewChild): string => {
    const step = { ...run, name, ...given }
    return shard.apply({ type: 'SaveStep', key, token: lease?.token ?? 0, step, child: called })
  }
}

const sleepUntil = (endedAtMs: number) => ({ kind: 'SLEEP', state: 'WAITING', endedAtMs }) as const
const call = { kind: 'CALL', state: 'WAITING', task: 'n/offer' } as const
const result = (byte: number) => ({ result: Uint8Array.of(byte) })

function suspend(shard: Shard, id = 'job'): void {
  shard.run(id, 'SNOOZED', { awaitsSteps: true, agesAnew: true })
}

function passTime(shard: Shard, ms: number): void {
  shard.advance(shard.shell.machine.clockMs + ms)
}

function listSteps(shard: Shard): readonly StepRecord[] {
  const { steps } = shard.task('job').extra ?? {}
  return steps ? listGrantedSteps(steps) : []
}

const describeSteps = (shard: Shard): string =>
  listSteps(shard)
    .map(({ name, state, result: [byte] }) => `${name} ${byte ?? state}`)
    .join(', ')

for (const [callEndsMs, order] of [
  [2_000, 'offer COMPLETED, limit COMPLETED'],
  [6_000, 'limit COMPLETED, offer COMPLETED'],
] as const) {
  test(`STEP-8: a job that is held up sees a call that ended at ${callEndsMs} in time order`, () => {
    const shard = startJob()
    const save = begin(shard)
    save('offer', call, child('offer'))
    save('limit', sleepUntil(3_000))
    suspend(shard)
    shard.advance(callEndsMs)
    shard.run('offer')
    shard.advance(8_000)
    begin(shard)
    assert.equal(describeSteps(shard), order)
  })
}

test('STEP-8: a call that ends during an attempt follows the steps of that attempt', () => {
  const shard = startJob()
  const save = begin(shard)
  save('offer', call, child('offer'))
  shard.run('offer')
  assert.equal(describeSteps(shard), 'offer WAITING')
  save('own')
  suspend(shard)
  begin(shard)
  assert.equal(describeSteps(shard), 'own COMPLETED, offer COMPLETED')
})

test('STEP-14: outcomes that overtake each other keep the order of their own attempt', () => {
  const shard = startJob()
  const first = begin(shard)
  for (const sequence of [3, 1, 2]) first('a'.repeat(sequence), { ...result(sequence), sequence })
  suspend(shard)
  const second = begin(shard)
  for (const sequence of [2, 1]) second('b'.repeat(sequence), { ...result(sequence), sequence })
  assert.equal(describeSteps(shard), 'a 1, aa 2, aaa 3, b 1, bb 2')
})

test('below feature level 15, a sleep waits for the retry of its neighbour', () => {
  const shard = startJob(14)
  const save = begin(shard)
  save('nap', sleepUntil(5_000))
  save('mail', { state: 'RETRYING' })
  shard.run('job', 'FAILED_RETRYABLE', { backoffMs: 8_000 })
  assert.equal(shard.task('job').nextAttemptAtMs, 9_000)
  shard.advance(9_000)
  begin(shard)
  assert.equal(describeSteps(shard), 'mail RETRYING, nap COMPLETED')
})

/** Returns the `save` of an attempt whose lease has expired. */
function loseAttempt(shard: Shard): ReturnType<typeof begin> {
  const save = begin(shard)
  passTime(shard, 100_000)
  assert.equal(shard.task('job').lease, undefined)
  return save
}

test('STEP-9: a late result is stored once, and its worker is told to stop', () => {
  const shard = startJob()
  const late = loseAttempt(shard)
  assert.equal(late('nap', sleepUntil(0)), 'STALE_LEASE')
  assert.equal(late('convert', result(1)), 'STALE_LEASE')
  late('convert', result(2))
  begin(shard)
  late('convert', result(3))
  assert.equal(describeSteps(shard), 'convert 1')
})

test('STEP-9: a later attempt keeps its own result, and does not act on its own failure', () => {
  const shard = startJob()
  const late = loseAttempt(shard)
  const save = begin(shard)
  for (const name of ['a', 'b']) late(name, result(1))
  assert.equal(save('a', result(2)), 'ok')
  assert.equal(save('b', { state: 'FAILED' }), 'STEP_REFUSED')
  shard.run('job', 'FAILED_RETRYABLE')
  passTime(shard, 100_000)
  begin(shard)
  assert.equal(describeSteps(shard), 'a 2, b 1')
})

test('STEP-9: a dead letter keeps a late result for its redrive, unless it gets a new key', () => {
  const shard = startJob()
  // The first loss is free (ATTEMPT-8).
  for (const _ of [1, 2]) loseAttempt(shard)
  const late = loseAttempt(shard)
  assert.equal(shard.task('job').state, 'FAILED')
  late('a', result(1))
  shard.redrive('job')
  begin(shard)
  assert.equal(describeSteps(shard), 'a 1')
  shard.run('job', 'FAILED_PERMANENT')
  shard.apply({ type: 'RetryTask', ...buildWriteTarget('job'), fireAtMs: 0, renewsKey: true })
  late('b', result(1))
  begin(shard)
  assert.equal(describeSteps(shard), '')
})

test('below feature level 15, a late result is not stored', () => {
  const shard = startJob(14)
  loseAttempt(shard)('convert')
  assert.equal(shard.task('job').extra?.steps, undefined)
})

/** Makes an edit every two seconds, during or after the first pass of the last edit's job. */
function debounce(maxWaitMs: number, editsDuringPass: boolean): string {
  const shard = new Shard()
  const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'DEBOUNCE', maxWaitMs } as const
  const edit = (id: string): string =>
    shard.apply({ type: 'CreateTask', ...buildWriteTarget(id), definition, reservation })
  const ids = ['a', 'b', 'c', 'd', 'e', 'f']
  edit('a')
  for (const [at, id] of ids.entries()) {
    begin(shard, id)('nap', sleepUntil(100_000))
    if (!editsDuringPass) suspend(shard, id)
    passTime(shard, 2_000)
    assert.equal(edit(ids[at + 1] ?? 'last'), 'ok')
    if (editsDuringPass) suspend(shard, id)
  }
  shard.advance(100_000)
  const survivors = ids.filter((id) => shard.stateOf(id) !== 'REPLACED')
  for (const id of survivors) shard.run(id)
  assert.equal(defined(shard.task('last').extra, 'it holds the key').reservation?.key, 'n/q\nk')
  return survivors.join('')
}

for (const editsDuringPass of [false, true]) {
  const what = editsDuringPass ? 'is about to sleep' : 'sleeps'
  test(`STEP-10: edits replace a job that ${what} only within the maximum wait`, () => {
    assert.equal(debounce(1_000, editsDuringPass), 'abcdef')
    assert.equal(debounce(5_000, editsDuringPass), 'cf')
    assert.equal(debounce(0, editsDuringPass), '')
  })
}

test('STEP-10: an edit spares a sleeping job whose handler no longer takes a failed step', () => {
  const shard = new Shard()
  const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'DEBOUNCE', maxWaitMs: 1 } as const
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition, reservation })
  begin(shard)('removed', { state: 'RETRYING' })
  shard.run('job', 'FAILED_RETRYABLE', { backoffMs: 1_000 })
  passTime(shard, 2_000)
  begin(shard)('nap', sleepUntil(100_000))
  suspend(shard)
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('next'), definition, reservation })
  assert.equal(shard.stateOf('job'), 'RETRYING')
})

test('STEP-2: a branch that goes on after a failed retry does not renew the age of that step', () => {
  const shard = new Shard()
  const aging = { ...definition, retry: { ...retry, maxAttempts: 0, maxAgeMs: 8_000 } }
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition: aging })
  for (const poll of ['a', 'b', 'c']) {
    const save = begin(shard)
    save('charge', { state: 'RETRYING' })
    save(poll)
    shard.run('job', 'FAILED_RETRYABLE', { backoffMs: 3_000 })
    passTime(shard, 3_000)
  }
  assert.match(describeSteps(shard), /charge FAILED/)
})
