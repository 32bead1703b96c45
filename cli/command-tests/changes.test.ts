// Checks that an update changes only what it names. Otherwise, changing a task's URL could drop its
// headers, or adding a label could remove the other labels.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { omitDefaults, setUpSchedctl, task } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

const pathsOf = (at: number): unknown =>
  (node.calls[at]?.request['updateMask'] as { paths?: unknown } | undefined)?.paths

test('an update of a part names the part: of a target, of labels, of headers', async () => {
  node.answers = { UpdateTask: { task: task('a') }, UpdateQueue: {}, UpdateSchedule: {} }
  await run(['task', 'update', 'a', '--url', 'http://127.0.0.1:9/b', '--label', 'team=b'])
  assert.deepEqual(pathsOf(0), ['target.webhook.url', 'labels.team'])
  const curl = ['--header', 'Authorization: Basic dXNlcjpwdw==', '--header', 'x-old:']
  await run(['task', 'update', 'a', ...curl, '--label', 'env-', '--credential', ''])
  const headers = ['Authorization', 'x-old'].map((name) => `target.webhook.headers.${name}`)
  assert.deepEqual(pathsOf(1), [...headers, 'target.webhook.credential', 'labels.env'])
  assert.partialDeepStrictEqual(omitDefaults(node.calls[1]?.request['task']), {
    target: { webhook: { headers: { Authorization: 'Basic dXNlcjpwdw==' } } },
  })
  await run(['queue', 'update', 'q', '--label', 'a=1', '--label', 'b-'])
  assert.deepEqual(pathsOf(2), ['labels.a', 'labels.b'])
  await run(['schedule', 'update', 's', '--method', 'put', '--task-label', 't=1', '--label', 'l=1'])
  const template = ['task_template.target.webhook.method', 'task_template.labels.t']
  assert.deepEqual(pathsOf(3), ['labels.l', ...template])
})

test('a create refuses to remove labels or headers', async () => {
  const url = ['--url', 'http://127.0.0.1:9/']
  const wrong = [
    ['task', 'create', ...url, '--label', 'team-'],
    ['task', 'create', ...url, '--header', 'x-key:'],
    ['schedule', 'create', '--every', '1h', ...url, '--task-label', 'team-'],
    ['queue', 'create', 'q', '--label', 'team-'],
    ['schedule', 'trigger', 's', '--label', 'team-'],
  ]
  for (const args of wrong) {
    const ran = await run(args)
    assert.match(ran.stderr, /" has no value/, args.join(' '))
    assert.equal(ran.code, exitCodes.usage)
  }
  assert.equal(node.calls.length, 0)
})

test('a create that is repeated with its --request-id sends the same request', async () => {
  node.answers = {
    CreateTask: { task: task('t') },
    CreateSchedule: { schedule: { scheduleId: 's' } },
  }
  for (const create of [
    ['task', 'create'],
    ['schedule', 'create', '--every', '1h'],
  ]) {
    const args = [...create, '--worker', '--request-id', 'r-1']
    assert.match((await run(args)).stdout, /^(?:task\/t|schedule\/s) created/)
    await run(args)
    assert.deepEqual(node.calls.at(-1), node.calls.at(-2))
    // A user repeats a command like this after an unconfirmed write, whose error prints the request
    // id.
    await run([...create, '--worker'])
    await run([
      ...create,
      '--worker',
      '--request-id',
      String(node.calls.at(-1)?.request['requestId']),
    ])
    assert.deepEqual(node.calls.at(-1), node.calls.at(-2))
  }
})
