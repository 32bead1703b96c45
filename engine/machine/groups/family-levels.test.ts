// Checks that the rules for task families and digests that came with feature level 11 apply at that
// level and not at level 10. Otherwise, replicas of two versions would diverge (APPLY-2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { plainDefinition } from '../tasks/task-rules.ts'
import { buildWriteTarget, child, plain, Shard, strict, tolerant } from '../testing/family-shard.ts'

const later = { ...plain, fireAtMs: 500_000 }

function testRule(title: string, at10: string, at11: string, play: (shard: Shard) => string): void {
  test(title, () => assert.deepEqual([play(new Shard(10)), play(new Shard(11))], [at10, at11]))
}

for (const order of [
  ['a', 'root'],
  ['root', 'a'],
]) {
  testRule(
    `GROUP-7: a parent waits after redrives of ${order.join()}`,
    'RUNNING',
    'waits',
    (shard) => {
      shard.group([child('a')], plain, tolerant)
      for (const id of ['a', 'root']) shard.run(id, 'FAILED_PERMANENT')
      for (const id of order) shard.redrive(id)
      return shard.grant('root')
    },
  )
}

testRule('GROUP-7: a retry waits, and keeps its backoff', 'RETRYING', 'waits', (shard) => {
  shard.group([child('a')], plain, tolerant)
  shard.run('a', 'FAILED_PERMANENT')
  shard.grant('root')
  shard.redrive('a')
  shard.run('root', 'FAILED_RETRYABLE')
  const meanwhile = shard.stateOf('root')
  shard.run('a')
  assert.equal(shard.grant('root'), 'RETRYING')
  return meanwhile
})

testRule('GROUP-8: a cancel passes a removed sibling', 'RUNNING', 'PARENT_CANCELLED', (shard) => {
  shard.group([child('a'), child('b'), child('c'), child('d')], plain, tolerant)
  shard.run('a', 'FAILED_PERMANENT')
  for (const id of ['b', 'c', 'd', 'root']) shard.run(id)
  for (const id of ['c', 'b', 'd']) {
    shard.apply({ type: 'DeleteTask', ...buildWriteTarget(id), force: false, memoryMs: 0 })
  }
  shard.redrive('a')
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  shard.advance(2_000)
  return shard.grant('a')
})

testRule('a redriven parent keeps its own time', 'RUNNING', 'PENDING', (shard) => {
  shard.group([child('a'), child('b')], later)
  for (const id of ['a', 'b']) shard.run(id, 'FAILED_PERMANENT')
  for (const id of ['a', 'root', 'b']) shard.redrive(id)
  for (const id of ['a', 'b']) shard.run(id)
  return shard.grant('root')
})

testRule('GROUP-9: a success fails abandoned groups', 'waits', 'WAIT_TIMEOUT', (shard) => {
  const open = (name: string) => child(name, { group: strict })
  shard.group([])
  shard.start('root', [open('dropped'), open('repeated'), open('outer')])
  shard.add('outer', [open('inner')])
  shard.run('root', 'FAILED_RETRYABLE')
  shard.advance(2_000)
  shard.start('root', [open('repeated')])
  shard.run('root')
  assert.equal(shard.stateOf('repeated'), 'waits')
  assert.equal(shard.stateOf('inner'), shard.stateOf('dropped'))
  return shard.stateOf('dropped')
})

testRule('GROUP-3: a sweep goes on beside a handler', 'PENDING', 'PARENT_CANCELLED', (shard) => {
  shard.group([])
  shard.grant('root', 'worker')
  shard.add('root', [child('a'), child('b'), child('c')])
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  shard.advance(1_000)
  assert.ok(shard.task('root').lease)
  return shard.stateOf('a')
})

testRule("a member's redrive does not undo a timeout", 'waits', 'WAIT_TIMEOUT', (shard) => {
  shard.group([child('a'), child('b')])
  shard.run('a', 'FAILED_PERMANENT')
  shard.advance(2 * strict.timeoutMs)
  shard.redrive('a')
  return shard.stateOf('root')
})

testRule("a successor outlasts its parent's timeout", 'WAIT_TIMEOUT', 'RUNNING', (shard) => {
  shard.group([child('a'), child('b', { after: ['n/a'] })])
  shard.advance(2 * strict.timeoutMs)
  shard.run('a')
  return shard.grant('b')
})

testRule('a full digest does not wait for its jitter', 'PENDING', 'RUNNING', (shard) => {
  const definition = { ...later, extra: { ...plainDefinition, jitterMs: 5_000 } }
  for (const number of [1, 2]) shard.collect(number, { definition, countMax: 2 })
  return shard.grant('1')
})

testRule('COLLECT-3: digests keep their order', 'RUNNING PENDING', 'PENDING RUNNING', (shard) => {
  const terms = {
    definition: { ...later, extra: { ...plainDefinition, orderingKey: 'o' } },
    countMax: 2,
  }
  for (const number of [1, 2]) shard.collect(number, { ...terms, event: new Uint8Array(200_000) })
  shard.collect(3, terms)
  return `${shard.grant('2')} ${shard.grant('1')}`
})
