// Tests what an undelete concludes from the archive. A failure means that it puts back a task whose
// work has been done since (UNDELETE-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIndex, type Term } from '#base/brand'
import { commandToFields, encodeBatch } from '#engine/shard/codec/command-codec'
import { anyDefinition } from '#engine/testing/solo-shard'
import { buildJobDedupeKey, type Command, plainDefinition } from '#machine'
import { HistoryScan } from './history-scan.ts'

function scan(dedupeKey: string, commands: readonly Command[]): string[][] {
  const facts = { id: 'a', shard: 1, incarnation: '', dueMs: 0 }
  const candidate = { ...facts, key: 'n/a', members: ['n/a@c-1'], dedupeKey }
  const tasks = [{ ...candidate, obstacle: undefined, progress: undefined }]
  const history = new HistoryScan({ tasks, schedules: [] })
  const payload = encodeBatch(1, commands.map(commandToFields))
  history.inspect({ index: logIndex(1), term: 1 as Term, kind: 'command', payload })
  return [[...history.started], [...history.superseded]]
}

const shared = 'n/default\nkey'
const grant = (key: string): Command => ({
  type: 'GrantLeases',
  sessionId: 1,
  start: true,
  keys: [key],
})
const create = (handler: string): Command => ({
  type: 'CreateTask',
  key: 'n/b',
  definition: { ...anyDefinition, extra: { ...plainDefinition, handler } },
  requestHash: 0,
  reservation: { key: shared, windowMs: 0, onConflict: 'REJECT' },
})

test('a grant counts for its task, or for the group of its task', () => {
  assert.deepEqual(scan(shared, [grant('n/a')]), [['n/a'], []])
  assert.deepEqual(scan(shared, [grant('n/a@c-1')]), [['n/a'], []])
  assert.deepEqual(scan(shared, [grant('n/b')]), [[], []])
})

test('a later task with the same dedupe key counts once it has started', () => {
  assert.deepEqual(scan(shared, [create('mail')]), [[], []])
  assert.deepEqual(scan(shared, [create('mail'), grant('n/b')]), [[], ['n/a']])
})

test("a job's dedupe key is taken only by a task of that job (DEDUPE-2)", () => {
  const own = buildJobDedupeKey(shared, 'mail')
  assert.deepEqual(scan(own, [create('mail'), grant('n/b')]), [[], ['n/a']])
  assert.deepEqual(scan(own, [create('other'), grant('n/b')]), [[], []])
})
