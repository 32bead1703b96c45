// Tests the commands that report problems. A failure means that a script considers a troubled
// namespace healthy, a rule cannot be created during an upgrade, or an event cannot be queried.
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

test('a rule on everything is made without missed runs while the cluster lacks them', async () => {
  const refusal = {
    refuse: 'UPGRADE_NOT_FINALIZED',
    grpc: 'FAILED_PRECONDITION',
    tryAgain: 'no',
    message: 'new',
  }
  node.answers = { CreateNotificationRule: [refusal, { rule: { ruleId: 'r' } }] }
  const { code, stderr } = await run(['rule', 'create', 'r', '--channel', 'team'])
  assert.equal(code, exitCodes.ok, stderr)
  assert.match(stderr, /missed-runs is not watched/)
  const sent = node.calls.map(({ request }) => request['rule'] as { missedRuns: object | null })
  assert.deepEqual(
    sent.map(({ missedRuns }) => missedRuns !== null),
    [true, false],
  )
})

test('--type knows every event of the API', () => {
  const { values } = internalRoot().lookupEnum('sched.v1.EventType')
  const names = Object.keys(values).map((name) => name.replace('EVENT_TYPE_', '').toLowerCase())
  assert.deepEqual(['unspecified', ...eventTypes].sort(), names.sort())
})
