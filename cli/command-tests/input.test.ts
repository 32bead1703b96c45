// Tests awkward input, such as fractions, lists and files saved by other programs. A failure means
// that schedctl silently does something other than what was typed.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { omitDefaults, setUpSchedctl, task } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()
const create = ['task', 'create', '--url', 'http://127.0.0.1:9/']

test('a fractional count is refused, not truncated', async () => {
  const wrong = [
    [...create, '--priority', '3.7'],
    [...create, '--priority', '10'],
    [...create, '--max-attempts', '5.9'],
    ['task', 'list', '--limit', '1.5'],
    ['queue', 'create', 'q', '--concurrency', '2.5'],
    ['calendar', 'create', 'w', '--weekday', 'saturation'],
  ]
  for (const args of wrong) {
    assert.equal((await run(args)).code, exitCodes.usage, args.join(' '))
  }
  assert.equal(node.calls.length, 0)
  await run(['calendar', 'create', 'w', '--weekday', 'sat,Sunday'])
  assert.partialDeepStrictEqual(node.calls[0]?.request['calendar'], { weekdays: [6, 7] })
})

test('a payload is sent as its reader expects it, or a word says why not', async () => {
  node.answers = { CreateTask: { task: task('a') } }
  const cases: readonly (readonly [Buffer, string, string, RegExp])[] = [
    [Buffer.from('\ufeff{"a":1}'), '{"a":1}', 'application/json', /^$/],
    [Buffer.from('\ufeff{"a":1}', 'utf16le'), '{"a":1}', 'application/json', /was UTF-16/],
    [Buffer.from('{"a":1,}'), '{"a":1,}', 'text/plain; charset=utf-8', /looks like JSON, but/],
    [Buffer.from('// a\n{}'), '// a\n{}', 'text/plain; charset=utf-8', /looks like JSON, but/],
    [Buffer.from('```\n{}\n```'), '```\n{}\n```', 'text/plain; charset=utf-8', /looks like JSON/],
    [Buffer.from('Z\u00fcrich', 'latin1'), 'Z\ufffdrich', '', /not UTF-8/],
    [Buffer.alloc(0), '', '', /--data: .*data is empty/],
  ]
  for (const [bytes, payload, contentType, told] of cases) {
    const file = join(home, 'data')
    writeFileSync(file, bytes)
    const ran = await run([...create, '--data', `@${file}`])
    assert.match(ran.stderr, told)
    const sent = omitDefaults(node.calls.at(-1)?.request['task']) as Record<string, unknown>
    assert.deepEqual([sent['payload'] ?? '', sent['contentType'] ?? ''], [payload, contentType])
  }
})

test('a time may be in a zone, in every command that takes one', async () => {
  node.answers = { CreateTask: { task: task('a') }, RescheduleTask: { task: task('a') } }
  const when = ['--at', '2027-01-31 10:00', '--tz', 'Europe/Berlin']
  await run([...create, ...when])
  await run(['task', 'reschedule', 'a', ...when])
  const due = { seconds: String(Date.UTC(2027, 0, 31, 9) / 1_000) }
  const [made, moved] = node.calls.map(({ request }) => omitDefaults(request))
  assert.partialDeepStrictEqual(made, { task: { scheduleTime: due } })
  assert.partialDeepStrictEqual(moved, { scheduleTime: due })
})

test("a node's error cannot steer the terminal (OUTPUT-2)", async () => {
  const message = 'marker\u001b]0;title\u0007\u001b[8m'
  const refusal = { refuse: 'TASK_NOT_FOUND', grpc: 'NOT_FOUND', tryAgain: 'no', message }
  node.answers = { GetTaskResult: refusal }
  const { stderr } = await run(['task', 'result', 'a'])
  assert.match(stderr, /marker\\u001b\]0;title\\u0007\n/)
})
