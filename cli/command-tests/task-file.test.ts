// Tests how `task create --file` counts rows. A failure means that a first run reports rows as old,
// so that its user creates them again, or that a row is due at once unnoticed.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { Columns } from '../task-file/columns.ts'
import { buildRowTask, parseRowDefaults } from '../task-file/row-task.ts'
import { deriveTaskId } from '../task-file/stored-tasks.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()

test('a row counts as created if its task came into being during this run', async () => {
  const file = join(home, 'rows.csv')
  writeFileSync(file, 'id\nretried\nretried\nold\ndeleted\n')
  const found = (taskId: string) => ({ taskId, task: { taskId } })
  const missing = (taskId: string) => ({ taskId, error: { code: 5 } })
  const unread = { taskId: 'old', error: { code: 14 } }
  node.answers = {
    BatchGetTasks: [
      { results: [missing('retried'), unread, missing('deleted')] },
      { results: [found('old')] },
      { results: [found('retried'), missing('deleted')] },
    ],
    BatchCreateTasks: { results: Array.from({ length: 4 }, () => ({ existing: true })) },
  }
  const { stdout, stderr } = await run(['task', 'create', '--file', file, '--worker', 'a'])
  assert.equal(stdout, '1 created, 3 existed, 0 refused\n', stderr)
})

test('each row with a blank time is refused, unless an option supplies the time', async () => {
  const create = (name: string, text: string, ...more: string[]) => {
    writeFileSync(join(home, name), text)
    return run([
      'task',
      'create',
      '--file',
      join(home, name),
      '--worker',
      'a',
      '--dry-run',
      ...more,
    ])
  }
  node.answers = { CreateTask: {} }
  const csv = 'id,at,in\na,,1h\nb,,\nc, ,\n'
  const runs = await Promise.all([
    create('blank.csv', csv),
    create('supplied.csv', csv, '--in', '1h'),
    create('null.jsonl', '{"id":"a"}\n{"id":"b","at":null}\n{"id":"c","in":"1h"}\n'),
    create('two.csv', 'id,day,hour\na,,\nb,,\nc,,\n', '--at-columns', 'day,hour'),
  ])
  assert.deepEqual(
    runs.map(({ stderr }) => stderr.match(/\d+(?=: .* is blank, so)/g)?.join()),
    ['3,4', undefined, '2', '2,3,4'],
  )
  assert.equal(runs[0].stdout, '1 valid, 2 refused (dry run)\n')
})

test('--at now does not repeat a row that an earlier run created without a time', async () => {
  const idOf = async (payload: string, options: object = {}) => {
    const base = await parseRowDefaults({ worker: 'a', ...options })
    const row = await buildRowTask([['payload', payload]], new Columns({}, [], () => {}), base)
    return deriveTaskId('default', row.task, row.requestId)
  }
  const missing = (taskId?: string) => ({ taskId, error: { code: 5 } })
  const taskId = await idOf('old')
  const absent = [await idOf('new'), await idOf('new', { at: 'now' })]
  node.answers = {
    BatchGetTasks: { results: [{ taskId, task: { taskId } }, ...absent.map(missing)] },
    BatchCreateTasks: { results: [{}] },
  }
  const file = join(home, 'again.csv')
  writeFileSync(file, 'payload,at\nold,\nnew,\n')
  const create = ['task', 'create', '--file', file, '--worker', 'a', '--at', 'now']
  const { stdout, stderr } = await run(create)
  assert.equal(stdout, '1 created, 1 existed, 0 refused\n', stderr)
})

test('an invalid byte far down stops a file, and the user learns which rows were sent', async () => {
  const file = join(home, 'latin1.csv')
  const filler = 'x'.repeat(20_000)
  const rows = ['a', 'b', 'c', 'd'].map((id) => `${id},${filler}\n`)
  writeFileSync(file, `id,payload\n${rows.join('')}e,Köln\nf,last\n`, 'latin1')
  const missing = ['a', 'b', 'c'].map((taskId) => ({ taskId, error: { code: 5 } }))
  node.answers = {
    BatchGetTasks: { results: missing },
    BatchCreateTasks: { results: [{}, {}, {}] },
  }
  const { code, stdout, stderr } = await run(['task', 'create', '--file', file, '--worker', 'a'])
  assert.equal(code, exitCodes.usage)
  assert.equal(stdout, '3 created, 0 existed, 0 refused\n')
  assert.match(stderr, /latin1\.csv is not UTF-8, so no row after the one in line 4 was sent/)
  assert.match(stderr, /save it as "CSV UTF-8"/)
  const sent = node.calls.flatMap(({ request }) => (request['tasks'] ?? []) as { taskId: string }[])
  assert.equal(sent.map(({ taskId }) => taskId).join(), 'a,b,c')
})
