// Feeds the words that schedctl shows back into its filters, and into those of the API. The
// dashboard shares these words. A failure means that a user cannot select what a list shows, or
// cancels healthy jobs along with failed ones.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { internalRoot } from '#proto'
import { type Message, nameState, parseStateWords } from '#proto/fields'
import { application, job, NonRetryableError, RetryAfter, Snooze } from '#sdk'
import { Schedctl } from '../../../cli/testing/schedctl-process.ts'
import { failureGroupKind } from '../../../cli/views/failure-kinds.ts'
import { occurrenceKind, scheduleKind } from '../../../cli/views/schedule-kinds.ts'
import { eventKind } from '../../../cli/views/resource-kinds.ts'
import { taskKind } from '../../../cli/views/task-kinds.ts'
import { startShardedCluster } from '../../../testkit/testing/recorded-cluster.ts'

type Task = Message<'Task'>

/** Starts a cluster with a task in each lasting state, which is named after its job. */
async function startShop(t: TestContext) {
  const { schedd, client, clock } = await startShardedCluster(t)
  const throwing = (name: string, error: Error) => job(name, { run: () => Promise.reject(error) })
  const done = job('done', { run() {} })
  const jobs = [
    done,
    throwing('dead', new NonRetryableError('it is declined')),
    throwing('failing', new RetryAfter('2h')),
    throwing('polling', new Snooze('2h')),
    job('napping', { run: (_, { step }) => step.sleep('nap', '2h') }),
    job('calling', {
      run: (_, { step }) => step.call('call', done.with(undefined, { in: '1d' })),
    }),
  ]
  await schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  for (const { name } of jobs) await client.createTask({ taskId: name, worker: { handler: name } })
  const worker = { handler: 'nobody' }
  await client.createTask({ taskId: 'unserved', worker })
  await client.createTask({ taskId: 'late', worker, startDeadlineMs: 1_000 })
  await client.createTask({ taskId: 'dropped', worker })
  await client.cancelTask('dropped')
  await client.schedules.create({ scheduleId: 's', cron: '0 0 1 6 *', task: { worker } })
  await clock.advance('1h')
  const schedctl = new Schedctl()
  t.after(() => schedctl.stop())
  await schedctl.start()
  const run = async (words: string): Promise<{ stdout: string; stderr: string }> => {
    const ran = await schedctl.run(['-e', schedd.endpoint, ...words.split(' ')])
    assert.equal(ran.code, 0, `${words}: ${ran.stderr}`)
    return ran
  }
  const table = async (words: string): Promise<string[][]> => {
    const lines = (await run(`${words} --no-headers`)).stdout.split('\n').filter(Boolean)
    return lines.map((line) => line.split(/ +/))
  }
  const list = async (options: string): Promise<string[]> =>
    (await table(`task list --columns task ${options}`)).flat().sort()
  async function get<Answer>(path: string, word?: string): Promise<Answer> {
    const { states, retryingKinds } = parseStateWords(word === undefined ? [] : [word])
    const pairs = [
      ...states.map((one) => `filter.states=TASK_STATE_${one}`),
      ...retryingKinds.map((one) => `filter.retryingKinds=RETRYING_KIND_${one}`),
    ]
    const answer = await fetch(`${schedd.url}/v1/namespaces/default/${path}?${pairs.join('&')}`)
    assert.ok(answer.ok, word)
    return (await answer.json()) as Answer
  }
  return { clock, run, table, list, get }
}

const idsOf = (tasks: readonly Task[] = []): string[] => tasks.map((one) => one.taskId ?? '').sort()

test('what is shown can be selected', async (t) => {
  const { clock, run, table, list, get } = await startShop(t)
  const listByRest = async (states?: string): Promise<readonly Task[]> =>
    (await get<Message<'ListTasksResponse'>>('tasks', states)).tasks ?? []
  const shown = Map.groupBy(await listByRest(), nameState)
  const retrying = ['calling', 'failing', 'napping', 'polling']

  await t.test('each state selects the tasks that are shown with it', async () => {
    const rows = await table('task list --columns state,task')
    assert.deepEqual(
      rows.map((row) => row.join()).sort(),
      [...shown].flatMap(([word, tasks]) => idsOf(tasks).map((id) => `${word},${id}`)).sort(),
    )
    assert.equal(shown.size, 10, [...shown.keys()].join())
    for (const [word, tasks] of shown) {
      assert.deepEqual(await list(`--state ${word.toLowerCase()}`), idsOf(tasks), word)
      assert.deepEqual(idsOf(await listByRest(word)), idsOf(tasks), word)
      await run(`task wait ${idsOf(tasks)[0]} --state ${word} --for 1s`)
    }
    await assert.rejects(run('task wait failing --state sleeping --for 10ms'), /still RETRYING/)
    assert.deepEqual(await list('--state backoff'), ['failing'])
    assert.deepEqual(await list('--state sleeping,retrying'), ['failing', 'napping'])
    assert.deepEqual(await list('--state retrying,snoozed,sleeping,waiting'), retrying)
    assert.deepEqual(await list('--state sleeping,failed'), ['dead', 'napping'])
  })

  await t.test('a sleeping job is listed with the time at which it wakes', async () => {
    const { steps } = (await listByRest('SLEEPING'))[0] ?? {}
    const { stdout } = await run(
      'task list --state sleeping --columns due --time-format iso --no-headers',
    )
    assert.equal(Date.parse(stdout.trim()), Date.parse(steps?.sleepEndTime ?? ''), stdout)
  })

  await t.test('all counts agree with the list, whether they scan or use counters', async () => {
    const count = (words: string): number =>
      words.split(',').reduce((sum, word) => sum + (shown.get(word)?.length ?? 0), 0)
    for (const options of ['', ' --target-kind worker']) {
      const rows = (await table(`task count${options}`)).slice(0, -1)
      assert.equal(rows.flatMap(([words = '']) => words.split(',')).length, shown.size)
      for (const [words = '', amount] of rows) assert.equal(Number(amount), count(words), words)
    }
    const { byState = [] } = await get<Message<'CountTasksResponse'>>('tasks:count')
    const snoozed = byState.find(({ state }) => state === 'TASK_STATE_RETRYING')
    const stats = (await run('queue stats default')).stdout
    const figures = /retrying: +(\d+)\nof them snoozed: +(\d+)/.exec(stats)?.slice(1)
    assert.deepEqual(figures, [snoozed?.count, snoozed?.snoozedCount], stats)
  })

  await t.test('a dry run counts snoozed tasks apart', async () => {
    for (const command of ['cancel', 'label --set a=b']) {
      const say = async (state: string): Promise<string> =>
        Object.values(await run(`task ${command} --state ${state} --dry-run`)).join()
      assert.match(await say('snoozed,sleeping,waiting'), /3 snoozed, sleeping or waiting/)
      assert.doesNotMatch(await say('retrying'), /snoozed/)
    }
  })

  await t.test('each kind of failure selects its tasks', async () => {
    const kinds = (await table('task failures --columns failure')).flat()
    assert.deepEqual([...new Set(kinds)].sort(), ['EXPIRED', 'WORKER'])
    assert.deepEqual(await list('--failure EXPIRED'), ['late'])
    assert.deepEqual(await list('--failure WORKER'), ['dead', 'failing'])
    assert.deepEqual(await table('task failures --columns failure --failure expired'), [
      ['EXPIRED'],
    ])
  })

  await t.test("every value of a column's enum is accepted by the option for it", async () => {
    const columns = [
      [taskKind, 'STATE', 'state', 'TaskState', 'task count --state'],
      [occurrenceKind, 'STATE', 'state', 'TaskState', 'schedule occurrences s --state'],
      [occurrenceKind, 'SOURCE', 'triggerSource', 'TriggerSource', 'task count --source'],
      [failureGroupKind, 'FAILURE', 'kind', 'FailureKind', 'task count --failure'],
      [scheduleKind, 'STATE', 'state', 'ScheduleState', 'schedule list --state'],
      [eventKind, 'EVENT', 'type', 'EventType', 'events --type'],
    ] as const
    const show = { colour: (_: unknown, text: string) => text, time: String }
    for (const [kind, header, field, type, command] of columns) {
      const { cell } = kind.columns.find((one) => one.header === header) ?? assert.fail(header)
      const values = Object.keys(internalRoot().lookupEnum(`sched.v1.${type}`).values).slice(1)
      await run(`${command} ${values.map((one) => cell({ [field]: one }, show).trim()).join()}`)
    }
  })

  await t.test('a planned wait is not overdue, and neither is the time after it', async () => {
    assert.deepEqual(await list('--overdue 1m'), ['failing', 'unserved'])
    await run('queue pause default')
    await clock.advance('90m')
    assert.deepEqual(await list('--overdue 40m'), ['failing', 'unserved'])
    assert.deepEqual(await list('--overdue 20m'), ['failing', 'napping', 'polling', 'unserved'])
  })
})
