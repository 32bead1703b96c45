// Tests schedctl's groups, updates and task files against a real node. A failure means that a row
// is misread, dropped or created twice, that a group is sealed without all of its rows, or that an
// update changes a field that none of its options named.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type Ran, setUpSchedctl } from '../../../cli/testing/schedctl-process.ts'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

const main = join(import.meta.dirname, '../../../cli/main.ts')
const has = assert.partialDeepStrictEqual
const { home, run: runSchedctl } = setUpSchedctl()
const joinCluster = shareCluster({ nodes: 1 })

function fileOf(...lines: string[]): string {
  writeFileSync(join(home, 'rows'), lines.join('\r\n'))
  return join(home, 'rows')
}

test('groups are created, filled and shown, and pauses are shortened', async (t) => {
  const { cluster, client } = await joinCluster(t, { client: { namespace: 'default' } })
  const at = ['-e', cluster.endpoints.join(), '--timeout', '1m']
  const ctl = (line: string): Promise<Ran> => runSchedctl([...at, ...line.split(' ')])
  const says = async (line: string, pattern: RegExp, succeeds = true): Promise<void> => {
    const { code, stdout, stderr } = await ctl(line)
    assert.match(stderr + stdout, pattern)
    assert.equal(code === 0, succeeds, stderr)
  }

  await t.test('a file with refused rows is not sealed, and a rerun adds the rest', async () => {
    await says('group create g --worker report --tolerate 2', /task\/g created/)
    await says('group create g --worker report --if-exists keep', /already exists/)
    const add = (...lines: string[]) => `group add g -f ${fileOf(...lines)} --worker w --seal`
    await says(add(), /no rows\nnot sealed/, false)
    await says(add('id', 'a'), /there is no column "name"/, false)
    const rows = ['Name,after,queue', ...Array.from({ length: 600 }, (_, i) => `c${i},,`)]
    await says(
      add(...rows, ',c1,', 'x,,nowhere', 'y,"c1, x",', 'c599,,'),
      /no name.*\nline 603: queue: .*\nline 604: after: [^]*600 created, 1 existed, 3 refused/,
      false,
    )
    await says('group get g', /0 of 600 completed, 600 unfinished; 2 may fail; not sealed/)
    const corrected = add(...rows, 'x,,', 'y,"c1, x",')
    await says(corrected, /g sealed\n2 created, 600 existed/)
    await says(corrected, /g sealed\n0 created, 602 existed/)
    await says('group add g --name late --worker w', /is sealed[^]*try: put them into a new/, false)
    await says('task list --parent g --state pending', /\ny +g@\S+ +PENDING +waits for 2 of 2/)
    await says('task list --state pending', /\ng +PENDING +waits for 602 of 602/)
  })

  await t.test(
    'a second pause shortens the first only by name, and if neither has a reason',
    async () => {
      const queueId = 'paused-twice'
      await client.queues.create({ queueId })
      await client.queues.pause(queueId)
      await client.call('PauseKey', { queueId, key: 'k' })
      const task = { queue: queueId, worker: { handler: 'w' } }
      for (const [scheduleId, reason] of Object.entries({ plain: '', explained: 'incident' })) {
        await client.schedules.create({ scheduleId, cron: '@yearly', task })
        await client.schedules.pause(scheduleId, { reason })
      }
      await says(`queue pause ${queueId} --for 1h`, /^queue\S+ paused until/)
      await says(`queue key pause ${queueId} k --for 1h`, /^key k .* paused until/)
      await says(`schedule pause --filter queue=${queueId} --for 2h --wait`, /succeeded/)
      assert.equal((await client.schedules.get('plain')).pause?.until, undefined)
      await says('schedule pause plain explained --for 1h', /plain paused until.*\n.*as before/)
      for (const id of ['plain', 'explained']) await client.schedules.delete(id)
      await client.queues.delete(queueId, { force: true })
    },
  )

  await t.test('flags, JSON Lines and --parent, through a failure and its redrive', async () => {
    await ctl('group create h --worker report')
    await says('group add h --name a,b --worker first', /task\/h@\S+ added/)
    await says('group add h --name a,b --worker first', /already exists/)
    const file = fileOf('{"name":7,"after":["a,b"],"run_if_failed":true}')
    await says(`group add h -f ${file} --worker second --payload-columns name`, /1 created/)
    await says('group seal h', /sealed/)
    const lease = async (handler: string) => {
      const poll = { workerId: 'w', queues: ['default'], handlers: [handler], wait: { seconds: 9 } }
      const [one] = (await client.call('LeaseTasks', poll)).assignments
      return { taskId: one?.task?.taskId ?? '', leaseToken: one?.attempt?.leaseToken ?? '' }
    }
    await client.call('FailTask', { report: await lease('first'), failed: { permanent: true } })
    const report = await lease('second')
    await client.call('CompleteTask', { report })
    await says(`task get ${report.taskId}`, /parent:? +h\n.*7\nafter:? +a,b\n[^]*\{"name":7\}/)
    await says('group get h', /DEPENDENCY_FAILED[^]*\na,b .*FAILED.*\n7 .*COMPLETED/)
    await says('task retry h', /try: "dlq redrive --parent/, false)
    await says('dlq list --failure dependency -o name', /^task\/h\n$/)
    await says('dlq list --parent h -o name', /^task\/h@\S+\n$/)
    await says('dlq redrive --parent h --wait', /redrives 1 dead letter\n/)
    await says('task reschedule h --in 1s', /moved, waits for 1 of 2/)
    await says('task cancel --parent h --wait', /cancels 1 task\n/)
    await says('task count --parent g', /READY +601\n/)
    await says('task cancel g', /children are cancelled too/)
  })

  await t.test('a digest shows its events', async () => {
    const event = 'task create --worker d --in 1h --dedupe-key k --on-duplicate collect --data'
    const [, id] = /task\/(\S+) created/.exec((await ctl(`${event} 1`)).stdout) ?? []
    await says(`${event} 2`, /has 2 events/)
    await says(`task get ${id}`, /events:? +2\npayload:? +\[1,2\]/)
  })

  await t.test('a command starts children, and one of them reads its counts', async () => {
    const file = fileOf('name,after', 'a,', 'b,a')
    const split =
      `"${process.execPath}" "${main}" ${at.join(' ')} group add "$TASK_ID" -n "$TASK_NAMESPACE" ` +
      `--lease-token "$TASK_LEASE_TOKEN" --file ${file} --worker part --tolerate all`
    const part = 'echo "[$TASK_AWAITED_COMPLETED/$TASK_AWAITED_FAILED]"'
    let stop = (): unknown => null
    const commands = ['--command', `split=${split}`, '--command', `part=${part}`]
    const worker = runSchedctl([...at, 'worker', 'exec', ...commands], {
      whileRunning: (child) => (stop = () => child.kill()),
    })
    try {
      await ctl('task create --id s --worker split --attempt-timeout 2m')
      await says('task wait s --for 2m', /COMPLETED[^]*2 of 2 completed; all may fail/)
    } finally {
      stop()
      await worker
    }
    const request = { filter: { parentId: 's' }, view: 'VIEW_FULL' } as const
    const { tasks } = await client.call('ListTasks', request)
    const outputs = tasks.map(
      ({ result }) => /\[.*\]/.exec(Buffer.from(result?.data ?? []).toString())?.[0],
    )
    assert.deepEqual(outputs, ['[/]', '[1/0]'])
  })
})

test('an update changes only the given fields', async (t) => {
  const { cluster, client, namespace } = await joinCluster(t)
  const schedctl = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runSchedctl([
      '-e',
      cluster.endpoints.join(),
      '-n',
      namespace,
      ...line.split(' '),
    ])
    assert.equal(code, 0, stderr)
    return stdout
  }
  const url = (path: string): string => `http://127.0.0.1:9/${path}`

  await t.test("it keeps a destination's setting, and a connection's other options", async () => {
    await schedctl('connection create bus --kind redis --address 127.0.0.1:9 --option db=1')
    await schedctl('schedule create --id s --every 100d --message bus:redis:a,max-length=100')
    const stream = async () => (await client.schedules.get('s')).message?.redisStream
    await schedctl('schedule update s --message bus:redis:b,c')
    has(await stream(), { key: 'b,c', maxLength: 100 })
    await client.schedules.update('s', {
      task: { message: { connection: 'bus', redisStream: { key: 'd' } } },
    })
    has(await stream(), { key: 'd', maxLength: 100 })
    assert.match(await schedctl('schedule get s'), /bus:redis:d,max-length=100\n/)
    const message = { connection: 'bus', redisStream: { key: 'once' } }
    const overrides = { target: { queue: message } }
    const { task } = await client.call('TriggerSchedule', { namespace, scheduleId: 's', overrides })
    has(task?.target?.queue?.redisStream, { key: 'once', maxLength: '100' })
    await schedctl('schedule update s --message bus:redis:d,max-length=0')
    assert.ok(!(await stream())?.maxLength)

    await schedctl('connection create mq --kind kafka --address 127.0.0.1:9')
    await schedctl('schedule update s --message mq:kafka:orders,key=k')
    has((await client.schedules.get('s')).message, { kafka: { topic: 'orders', key: 'k' } })
    await schedctl('connection update bus --option ca-')
    assert.deepEqual((await client.connections.get('bus')).options, { db: '1' })
  })

  await t.test(
    "it keeps a task's other callback, weight, jitter mode and content type",
    async () => {
      await client.createTask({
        taskId: 't',
        worker: { handler: 'a' },
        delayMs: 3_600_000,
        payload: '<a/>',
        contentType: 'application/xml',
        fairness: { key: 'a', weight: 7 },
        jitter: { maxMs: 1_000, mode: 'RANDOM' },
        callbacks: [
          { events: ['SUCCESS'], webhook: url('good') },
          {
            events: ['DEAD_LETTER', 'CANCELLED'],
            webhook: { url: url('bad'), headers: { a: '1' } },
          },
        ],
      })
      await schedctl(
        `task update t --on-failure ${url('new')} --fairness-key b --jitter 2s --data <b/>`,
      )
      has(await client.getTask('t'), {
        contentType: 'application/xml',
        fairness: { key: 'b', weight: 7 },
        jitter: { maxMs: 2_000, mode: 'RANDOM' },
        callbacks: [
          { events: ['SUCCESS'], webhook: { url: url('good') } },
          { events: ['CANCELLED'], webhook: { url: url('bad') } },
          { events: ['DEAD_LETTER', 'MISSED'], webhook: { url: url('new'), headers: { a: '1' } } },
        ],
      })
      await schedctl('task create --id plain --worker a --in 1h --data text')
      await schedctl('task update plain --jitter 2s --data {}')
      has(await client.getTask('plain'), {
        contentType: 'application/json',
        jitter: { maxMs: 2_000, mode: 'STABLE' },
      })
    },
  )

  await t.test("it keeps a schedule's other callback, and its count of failures", async () => {
    const alarms = `--on-failures ${url('a')} --on-failures-count 5 --on-recovery ${url('b')}`
    await schedctl(`schedule update c --allow-missing --every 100d --worker a ${alarms}`)
    const callbacks = async () => (await client.schedules.get('c')).callbacks
    await schedctl(`schedule update c --on-failures ${url('new')}`)
    has(await callbacks(), [
      { events: ['RECOVERY'], webhook: { url: url('b') } },
      { consecutiveFailures: 5, webhook: { url: url('new') } },
    ])
    await schedctl('schedule update c --clear on-failures')
    assert.deepEqual(
      (await callbacks()).map(({ events }) => events),
      [['RECOVERY']],
    )
  })
})

interface Fixture {
  readonly client: SchedulerClient
  readonly namespace: string
  /** The arguments of `task create` that all checks share. */
  readonly create: readonly string[]
  readonly run: (
    lines: readonly string[],
    options: string,
  ) => Promise<{ code: number | null; out: string; log: string }>
}

test('tasks are created from a file', async (t) => {
  const { cluster, client, namespace } = await joinCluster(t)
  const create = ['-e', cluster.endpoints.join(), '-n', namespace, 'task', 'create', '--file']
  const run: Fixture['run'] = async (lines, options) => {
    const { code, stdout, stderr } = await runSchedctl([
      ...create,
      fileOf(...lines),
      ...options.split(' '),
    ])
    return { code, out: stdout, log: stderr }
  }
  for (const [name, check] of Object.entries(checks))
    await t.test(name, () => check({ client, namespace, create, run }))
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

  'TASKFILE-1: after an interruption, rows without ids are not created twice': async (fixture) => {
    const { client, create, run } = fixture
    const count = async () => (await client.countTasks({ labelSelector: 'run=1' })).count
    const rows = Array.from({ length: 1_200 }, (_, at) => `${at}`)
    const options = '--worker a --in 1h --label run=1 --other-columns payload'
    const env = { ...compileCache, XDG_CONFIG_HOME: home }
    const child = spawn(process.execPath, [main, ...create, '-', ...options.split(' ')], { env })
    const ended = once(child, 'exit')
    child.stdin.write(`n\n${rows.slice(0, 700).join('\n')}\n`)
    await eventually('the first rows', async () => (await count()) > 600 || 'too few')
    child.kill('SIGINT')
    assert.deepEqual(await ended, [130, null])
    const before = await count()
    const again = await run(['n', ...rows.toReversed(), '5'], options)
    has(again, { code: 0, out: `${1_200 - before} created, ${before + 1} existed, 0 refused\n` })
    assert.equal(await count(), 1_200)
    const anew = await run(['n', '5'], `${options} --request-id second`)
    assert.equal(anew.out, '1 created, 0 existed, 0 refused\n')
  },
}
