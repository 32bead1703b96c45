// `schedctl group` against a real node. If this breaks, a group is sealed without all of its rows,
// a rerun adds a child twice, or --parent reaches other tasks than the children.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { type Ran, setUpSchedctl } from '../../cli/testing/schedctl-process.ts'
import { startFixture } from '../rig/cluster-fixture.ts'

const main = join(import.meta.dirname, '../../cli/main.ts')
const { home, run } = setUpSchedctl()

function fileOf(...lines: string[]): string {
  writeFileSync(join(home, 'rows'), lines.join('\n'))
  return join(home, 'rows')
}

test('groups in schedctl', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1, shards: 2 } })
  const at = ['-e', cluster.endpoints.join(), '--timeout', '1m']
  const ctl = (line: string): Promise<Ran> => run([...at, ...line.split(' ')])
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
    const worker = run([...at, 'worker', 'exec', ...commands], {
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
