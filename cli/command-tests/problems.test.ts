// Tests the commands that report problems. A failure means that a script considers a troubled
// namespace healthy, or an event cannot be queried.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalRoot } from '#proto'
import { eventTypes } from '../commands/events.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

const late = { namespace: 'default', problemId: 'late/q', severity: 'ALERT_SEVERITY_WARNING' }

test('the exit code tells no problem from a problem and from a shard that is silent', async () => {
  const codeOf = async (problem: object, ...options: string[]) => {
    node.answers = { ListProblems: { problems: [problem] } }
    return (await run(['problems', ...options])).code
  }
  assert.equal(await codeOf(late, '-o', 'json'), exitCodes.failed)
  assert.equal(await codeOf(late, '--fail-on', 'error'), exitCodes.ok)
  assert.equal(await codeOf({ ...late, acknowledgement: { actor: 'user/ann' } }), exitCodes.ok)
  assert.equal(await codeOf({ problemId: 'unchecked/shards' }), exitCodes.unavailable)
})

test('a namespace that is fine does not speak for the others', async () => {
  node.answers = { ListProblems: { summaries: [{ namespace: 'shop', problemCount: 11 }] } }
  const { stdout, stderr } = await run(['problems'])
  assert.equal(stdout, 'Everything in namespace default is fine.\n')
  assert.equal(stderr, '11 problems in namespace shop: see "schedctl problems -A"\n')
})

test('--type knows every event of the API', () => {
  const { values } = internalRoot().lookupEnum('sched.v1.EventType')
  const names = Object.keys(values).map((name) => name.replace('EVENT_TYPE_', '').toLowerCase())
  assert.deepEqual(['unspecified', ...eventTypes].sort(), names.sort())
})
