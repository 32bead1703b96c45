// Tests `schedctl task create --file` against a real node. A failure means that a row is misread,
// silently dropped, or created twice.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { Columns } from '../../cli/task-file/columns.ts'
import { buildRowTask, parseRowDefaults } from '../../cli/task-file/row-task.ts'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

const main = join(import.meta.dirname, '../../cli/main.ts')
const has = assert.partialDeepStrictEqual

function creator(home: string, endpoints: readonly string[]) {
  const env = { ...compileCache, XDG_CONFIG_HOME: home, SCHEDCTL_ENDPOINTS: endpoints.join() }
  const start = (options: string) => {
    const child = spawn(process.execPath, [main, 'task', 'create', ...options.split(' ')], { env })
    const all = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
    return { child, ended: all.then(([out, log]) => ({ code: child.exitCode, out, log })) }
  }
  const run = (lines: readonly string[], options: string) => {
    writeFileSync(join(home, 'rows'), lines.join('\r\n'))
    return start(`--file ${join(home, 'rows')} ${options}`).ended
  }
  return { start, run }
}

type Fixture = ReturnType<typeof creator> & { readonly client: SchedulerClient }

test('tasks from a file', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1, shards: 2 } })
  const home = mkdtempSync(join(tmpdir(), 'schedd-task-file-'))
  t.after(() => rmSync(home, { recursive: true }))
  const fixture = { ...creator(home, cluster.endpoints), client }
  for (const [name, check] of Object.entries(checks)) await t.test(name, () => check(fixture))
})

const payloadOf = async (client: SchedulerClient, id: string): Promise<string> =>
  Buffer.from((await client.getTask(id)).payload).toString()

const checks: Readonly<Record<string, (fixture: Fixture) => Promise<void>>> = {
  'CSV: cells replace options, and each refused row is named': async ({ client, run }) => {
    await client.queues.create({ queueId: 'closed' })
    await client.queues.drain('closed')
    const lines = [
      'Task ID;AT;Max_Attempts;label.team;Queue;Customer;Total',
      'a;2033-01-31 09:00;3;red;;9007199254740993;1.10',
      'b;;;;;007;',
      'c;01/02/2033;;;;1;1',
      'd;;many;;;1;1',
      'e;;;;nowhere;1;1',
      'f;;;;;1;1,500',
      'a;;;;;2;2',
      'g;;;;closed;1;1',
    ]
    const options =
      '--worker bill --in 1h --label team=blue --label by=file --tz Europe/Berlin ' +
      '--payload-columns total:number --other-columns payload'
    const dry = await run(lines, `${options} --dry-run`)
    has(dry, { code: 1, out: '4 valid, 4 refused (dry run)\n' })
    assert.equal((await client.countTasks()).count, 0)
    const { code, out, log } = await run(lines, options)
    assert.deepEqual([code, out], [1, '2 created, 0 existed, 6 refused\n'], log)
    for (const pattern of [
      /^column "Task ID": --id$/m,
      /^line 4: AT: "01\/02\/2033" may be .*--date-order/m,
      /^line 5: Max_Attempts: "many"/m,
      /^line 6: queue: .*nowhere/m,
      /^line 7: Total: "1,500" may be .*--decimal/m,
      /^line 8: .*exists.*another id/m,
      /^line 9: .*draining/m,
    ]) {
      assert.match(log, pattern)
    }
    has(await client.getTask('a'), {
      scheduleTime: new Date('2033-01-31T08:00:00Z'),
      labels: { team: 'red', by: 'file' },
      retry: { maxAttempts: 3 },
      contentType: 'application/json',
    })
    has(await client.getTask('b'), { labels: { team: 'blue' }, worker: { handler: 'bill' } })
    assert.equal(await payloadOf(client, 'a'), '{"Customer":"9007199254740993","total":1.10}')
    assert.equal(await payloadOf(client, 'b'), '{"Customer":"007","total":null}')
  },

  'JSON Lines: fields may be nested, and no cell names a file to read': async ({ client, run }) => {
    const lines = [
      '{"taskId":12345678901234567890,"payload":{"n":9007199254740993},"labels":{"a":"b"}}',
      '{"id":"j2","target":{"worker":{"handler":"other"}},"retryPolicy":{"maxAttempts":2}}',
      '{"id":"j3","data":"@rows"}',
      '{"id":"j4","delayMs":5000}',
      '{"id":"j5","retryPolicy":{"maxAtempts":2}}',
    ]
    const options = '--worker a --in 1h --data shared --other-columns ignore -o json'
    const { out, log } = await run(lines, options)
    has(JSON.parse(out), { createdCount: 3, refusedCount: 2 })
    assert.match(log, /^line 4: "delayMs".*\n(column.*\n)*line 5: "retryPolicy.maxAtempts"/m)
    assert.equal(await payloadOf(client, '12345678901234567890'), '{"n":9007199254740993}')
    has(await client.getTask('j2'), { worker: { handler: 'other' }, retry: { maxAttempts: 2 } })
    assert.equal(await payloadOf(client, 'j2'), 'shared')
    assert.equal(await payloadOf(client, 'j3'), '@rows')
  },

  'a fault of the header or of an option is told once, before any task': async ({ run }) => {
    for (const [header, options, message] of [
      ['id,prority', '--worker a', /"prority" is not an option/],
      ['id,priority', '--in 1h', /needs a target/],
      ['id,priority', '--worker a --in soon', /^error: --in: /m],
    ] as const) {
      const { code, out, log } = await run([header, 'x,1', 'y,1'], options)
      assert.deepEqual([code, out], [2, ''])
      assert.match(log, message)
    }
  },

  'a full queue ends the run, and the next one goes on': async ({ client, run }) => {
    await client.queues.create({ queueId: 'small', maxTasks: 150 })
    const lines = ['id', ...Array.from({ length: 220 }, (_, at) => `small-${at}`), '']
    const options = '--worker a --in 1h --queue small --timeout 3s'
    const full = await run(lines, options)
    has(full, { code: 6, out: '100 created, 0 existed, 0 refused\n' })
    assert.match(full.log, /raise the quota/)
    await client.queues.update('small', { maxTasks: 230 })
    has(await run(lines, options), { code: 0, out: '120 created, 100 existed, 0 refused\n' })
    assert.match((await run([], options)).log, /the file has no rows/)
  },

  'TASKFILE-1: a file that a spreadsheet has saved again creates nothing twice': async (
    fixture,
  ) => {
    const { client, run } = fixture
    const options = '--worker a --label run=2 --payload-columns n,total:number --tz'
    const first = [
      'id,at,n,total,ordering-key',
      ',2033-01-31 09:00,1,19.90,',
      'own,2033-01-31,2,1,',
    ]
    has(await run([...first, ',2033-01-31,3,1,k'], `${options} UTC`), { code: 0 })
    const saved = ['total;n;at;id;ordering-key', '19,9;1;31.01.2033 9:00;;', '1;2;31.01.33;own;']
    const again = await run([...saved, '1;3;31.01.33;;k'], `${options} UTC`)
    has(again, { code: 0, out: '0 created, 3 existed, 0 refused\n' })
    const moved = await run(saved, `${options} Asia/Tokyo`)
    has(moved, { code: 1, out: '0 created, 0 existed, 2 refused\n' })
    assert.match(moved.log, /created with another time/)
    assert.equal((await client.countTasks({ labelSelector: 'run=2' })).count, 3)
  },

  'TASKFILE-1: the tasks that 0.6.0 created from a file are found': async ({ client, run }) => {
    const header = ['id', 'z', 'a', 'ordering-key']
    const rows = [',1,2,', 'former,3,4,', ',5,6,k2']
    const base = await parseRowDefaults({ worker: 'a', in: '1h' })
    const columns = new Columns({ otherColumns: 'payload' }, [], () => {})
    for (const row of rows) {
      const cells = row.split(',').map((value, at) => [header[at] ?? '', value] as const)
      const { task, requestId, formerRequestId } = await buildRowTask(cells, columns, base)
      assert.notEqual(requestId, formerRequestId)
      await client.call('BatchCreateTasks', { tasks: [task], requestIds: [formerRequestId] })
    }
    const lines = [header.join(), ...rows, ',7,8,']
    const { out } = await run(lines, '--worker a --in 1h --other-columns payload')
    assert.equal(out, '1 created, 3 existed, 0 refused\n')
  },

  'TASKFILE-1: after an interruption, rows without ids are not created twice': async (fixture) => {
    const { client, start, run } = fixture
    const count = async () => (await client.countTasks({ labelSelector: 'run=1' })).count
    const rows = Array.from({ length: 1_200 }, (_, at) => `${at}`)
    const options = '--worker a --in 1h --label run=1 --other-columns payload'
    const { child, ended } = start(`--file - ${options}`)
    child.stdin.write(`n\n${rows.slice(0, 700).join('\n')}\n`)
    await eventually('the first rows', async () => (await count()) > 600 || 'too few')
    child.kill('SIGINT')
    has(await ended, { code: 130 })
    const before = await count()
    const again = await run(['n', ...rows.toReversed(), '5'], options)
    has(again, { code: 0, out: `${1_200 - before} created, ${before + 1} existed, 0 refused\n` })
    assert.equal(await count(), 1_200)
    const anew = await run(['n', '5'], `${options} --request-id second`)
    assert.equal(anew.out, '1 created, 0 existed, 0 refused\n')
  },
}
