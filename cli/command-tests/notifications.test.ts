// Tests the commands for notification rules and channels. A failure means that an option changes
// more than requested, or that an operator cannot see why notifications do not arrive.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { omitDefaults, setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()
const lastRequest = (): Record<string, unknown> => node.calls.at(-1)?.request ?? {}

test('a channel reads its secret from stdin, and refuses options of another kind', async () => {
  node.answers = { CreateNotificationChannel: { channel: { channelId: 'c' } } }
  const create = ['channel', 'create', 'c', '--kind', 'slack']
  assert.equal((await run(create, { input: ' http://127.0.0.1:9/a\n' })).code, 0)
  const slack = { url: 'http://127.0.0.1:9/a' }
  const channel = { namespace: 'default', channelId: 'c', kind: 'slack', slack }
  assert.deepEqual(omitDefaults(lastRequest()['channel']), channel)
  const { stderr } = await run([...create, '--events-url', 'http://127.0.0.1:9/'])
  assert.match(stderr, /--events-url is an option of pagerduty channels/)
})

test('--on keeps the thresholds of a condition that stays watched', async () => {
  const rule = { ruleId: 'r', deadLetters: { minCount: 9 }, pausedSchedules: {} }
  node.answers = { GetNotificationRule: { rule }, UpdateNotificationRule: { rule } }
  await run(['rule', 'update', 'r', '--on', 'dead-letters,late-tasks'])
  assert.deepEqual(lastRequest()['updateMask'], { paths: ['late_tasks', 'paused_schedules'] })
  const { stderr } = await run(['rule', 'update', 'r', '--late-after', '1m'])
  assert.match(stderr, /belongs to late-tasks[^]*add it to --on/)
})

test('a rule shows its alerts and errors, and a failed sample fails the command', async () => {
  const alert = {
    condition: 'ALERT_CONDITION_DEAD_LETTERS',
    subjectCount: 1,
    subjects: [{ id: 'mail', detail: '2 dead letters' }],
    deliveries: [{ channel: 'c', lastError: 'answered 503' }],
  }
  node.answers = {
    GetNotificationRule: { rule: { ruleId: 'r', channels: ['c'], alerts: [alert] } },
    TestNotificationChannel: { error: { code: 14, message: 'answered 503' } },
  }
  const { stdout } = await run(['rule', 'get', 'r'])
  assert.match(stdout, /FIRING: dead-letters[^]*mail: 2 dead letters[^]*c, retrying.*answered 503/)
  const tested = await run(['rule', 'test', 'r'])
  assert.deepEqual([tested.code, tested.stdout], [1, 'channel/c fails: answered 503\n'])
})
