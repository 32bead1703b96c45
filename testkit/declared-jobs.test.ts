// Tests what the server does with declared jobs. A failure means that a task runs with the wrong
// policy, that one job swallows another's task, or that a failed group hides its cause.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, job, type SchedulerError } from '#sdk'
import { forJob, openShop } from './testing/declared-shop.ts'

const seconds = (count: number) => ({ seconds: count })
const jobsNamed = (...names: string[]) => ({ jobs: names.map((jobId) => ({ jobId })) })

test("JOB-1: a task has its creator's policy, then its job's, then its queue's", async (t) => {
  const { client, clock, declare, create } = await openShop(t)
  const money = {
    queueId: 'money',
    retryPolicy: { maxAttempts: 9, minBackoff: seconds(7) },
    attemptTimeout: seconds(5),
  }
  const taskTemplate = {
    queue: 'money',
    retryPolicy: { maxAttempts: 1 },
    attemptTimeout: seconds(600),
    priority: 5,
    labels: { team: 'billing' },
  }
  const jobs = [{ jobId: 'pay', taskTemplate, hasFailureHandler: true }]
  assert.ok((await declare('1', { resources: [{ queue: money }], jobs })).knowsJobs)
  const policyOf = async (taskId: string) => {
    const { queue, retry, attemptTimeoutMs, labels, callbacks } = await client.getTask(taskId)
    const handlers = callbacks.map(({ worker }) => worker?.handler)
    return [queue, retry?.maxAttempts, retry?.minBackoffMs, attemptTimeoutMs, labels, handlers]
  }
  const declared = ['money', 1, 7_000, 600_000, { team: 'billing' }, ['pay:failure']]

  const single = await create(forJob('pay'))
  const { results } = await client.call('BatchCreateTasks', { tasks: [forJob('pay')] })
  const { childIds } = await client.call('CreateGroup', {
    task: forJob('pay', { taskId: 'group' }),
    children: [{ name: 'a', task: forJob('pay') }],
    leaveOpen: true,
  })
  const children = [{ name: 'b', task: forJob('pay') }]
  const added = await client.call('AddChildren', { taskId: 'group', children })
  await client.schedules.create({
    scheduleId: 's',
    cron: '* * * * *',
    task: { worker: { handler: 'pay' } },
  })
  await clock.advance('61s')
  const { lastTaskId = '' } = await client.schedules.get('s')
  const ids = [
    single,
    results[0]?.taskId ?? '',
    'group',
    ...childIds,
    ...added.childIds,
    lastTaskId,
  ]
  for (const id of ids) assert.deepEqual(await policyOf(id), declared, id)
  await client.call('UpdateSchedule', {
    schedule: { scheduleId: 's', description: 'The priority outlasts an update.' },
  })
  await clock.advance('60s')
  for (const id of [...ids, (await client.schedules.get('s')).lastTaskId ?? '']) {
    assert.equal((await client.getTask(id)).priority, 5, id)
  }

  const callback = {
    events: ['CALLBACK_EVENT_DEAD_LETTER' as const],
    target: { worker: { handler: 'pay:failure' } },
  }
  const own = { retryPolicy: { maxAttempts: 3 }, attemptTimeout: seconds(2), labels: { a: 'b' } }
  const chosen = await create(forJob('pay', { ...own, callbacks: [callback] }))
  const merged = { team: 'billing', a: 'b' }
  assert.deepEqual(await policyOf(chosen), ['money', 3, 7_000, 2_000, merged, ['pay:failure']])
  const updateMask = { paths: ['attempt_timeout'] }
  await client.call('UpdateTask', { task: { taskId: chosen }, updateMask })
  assert.equal((await client.getTask(chosen)).attemptTimeoutMs, 600_000)

  await t.test("another application's handler of the same name is left alone", async () => {
    await declare('1', { application: 'blog', resources: [{ queue: { queueId: 'blog' } }] })
    const foreign = await client.getTask(await create(forJob('pay', { queue: 'blog' })))
    assert.deepEqual([foreign.attemptTimeoutMs, foreign.callbacks], [30_000, []])
  })

  await t.test("a client that has the job's code can still ask for priority 0", async () => {
    const send = job('send', { priority: 5, timeout: '1m', run() {} })
    await application({ name: 'mailer', jobs: [send], client }).declare()
    const { id } = await send.enqueue(undefined, { priority: 0 })
    const others = [{ queue: 'default' }, { priority: 2 }].map((one) => create(forJob('send', one)))
    const tasks = [id, ...(await Promise.all(others))].map((one) => client.getTask(one))
    assert.deepEqual(
      (await Promise.all(tasks)).map(({ priority }) => priority),
      [0, 5, 2],
    )
  })

  await t.test('JOB-5: of two jobs with one name, a task gets what they agree on', async () => {
    const declareSync = (application: string, queue: string, maxAttempts: number) => {
      const taskTemplate = { queue, retryPolicy: { maxAttempts }, attemptTimeout: seconds(600) }
      return declare(`${queue}-${maxAttempts}`, {
        application,
        jobs: [{ jobId: 'sync', taskTemplate }],
      })
    }
    const enqueue = async (more = {}) => {
      const { task, warnings } = await client.call('CreateTask', { task: forJob('sync', more) })
      const policy = (await policyOf(task?.taskId ?? '')).slice(0, 4).toSpliced(2, 1)
      return { policy, warning: warnings.map(({ code, message }) => `${code} ${message}`).join() }
    }
    await declareSync('crm', 'money', 2)
    await declareSync('erp', 'money', 2)
    assert.deepEqual(await enqueue(), { policy: ['money', 2, 600_000], warning: '' })

    await declareSync('erp', 'money', 4)
    const shared = await enqueue()
    assert.deepEqual(shared.policy, ['money', 2, 600_000])
    assert.match(
      shared.warning,
      /^AMBIGUOUS_JOB .* on retry_policy; .* policy of crm.* differ in max_attempts;/,
    )
    assert.equal((await enqueue({ retryPolicy: { maxAttempts: 3 } })).warning, '')

    await declareSync('erp', 'blog', 4)
    const { policy, warning } = await enqueue()
    assert.deepEqual(policy, ['default', -1, 600_000])
    assert.match(warning, /crm \(queue money\) and erp \(queue blog\).* on queue and retry_policy/)
    assert.deepEqual(await enqueue({ queue: 'blog' }), {
      policy: ['blog', 4, 600_000],
      warning: '',
    })
    const children = [{ name: 'a', task: forJob('sync') }]
    const schedule = {
      scheduleId: 'z',
      spec: { cron: ['0 0 1 1 *'] },
      taskTemplate: forJob('sync'),
    }
    for (const { warnings } of [
      await client.call('CreateGroup', { task: forJob('pay'), children }),
      await client.call('CreateSchedule', { schedule }),
    ]) {
      assert.equal(warnings[0]?.code, 'AMBIGUOUS_JOB')
    }
  })

  await t.test('a wrong policy is refused, and a wrong schema only left out', async () => {
    const wrong = { jobId: 'x', taskTemplate: { queue: 'nowhere', attemptTimeout: seconds(1e6) } }
    await assert.rejects(declare('2', { jobs: [wrong] }), ({ violations }: SchedulerError) => {
      assert.deepEqual(
        violations.map(({ field }) => field),
        ['jobs[0].task_template.queue', 'jobs[0].task_template.attempt_timeout'],
      )
      return true
    })
    const { warnings } = await declare('1', {
      application: 'x',
      jobs: [{ jobId: 'x', inputSchema: '{' }],
    })
    assert.match(warnings[0]?.message ?? '', /not JSON/)
  })
})

test('jobs do not share ids or keys', async (t) => {
  const { client, declare, create } = await openShop(t)
  const debounce = { key: 'album-7', onConflict: 'DEDUPE_CONFLICT_DEBOUNCE' as const }
  const edit = (job: string) => create(forJob(job, { delay: seconds(60), dedupe: debounce }))
  const before = await edit('mail')
  await declare('1', jobsNamed('mail', 'invoice'))

  await t.test(
    'DEDUPE-2: each job has its own key, and open windows outlast declarations',
    async () => {
      const other = await edit('invoice')
      assert.notEqual(other, before)
      assert.deepEqual([await edit('mail'), await edit('invoice')], [before, other])
      assert.equal((await client.getTask(other)).dedupe?.key, 'album-7')
      await declare('2', jobsNamed('mail'))
      assert.equal(await edit('invoice'), other)
      await declare('1', jobsNamed('mail', 'invoice'))
      const plain = (job: string) => create(forJob(job, { dedupe: { ...debounce, key: 'plain' } }))
      assert.equal(await plain('one'), await plain('two'))
    },
  )

  await t.test('JOB-2: the second job with an id is refused, and the first is named', async () => {
    const taskId = await create(forJob('mail', { taskId: 'order-7' }))
    const refused = (error: SchedulerError): boolean =>
      error.code === 'TASK_EXISTS' && error.message.includes('belongs to the job mail')
    const ifExists = 'IF_EXISTS_KEEP'
    await assert.rejects(create(forJob('invoice', { taskId, ifExists })), refused)
    await assert.rejects(create(forJob('undeclared', { taskId, ifExists })), refused)
    await assert.rejects(
      create(forJob('invoice', { taskId, ifExists: 'IF_EXISTS_REPLACE' })),
      refused,
    )
    const task = forJob('invoice', { taskId, ifExists })
    await assert.rejects(client.call('CreateGroup', { task }), refused)
    assert.equal(await create(forJob('mail', { taskId, ifExists })), taskId)
    assert.equal((await client.getTask(taskId)).worker?.handler, 'mail')

    const children = (job: string) => [{ name: 'a', task: forJob(job, { ifExists }) }]
    const group = forJob('mail', { taskId: 'g' })
    await client.call('CreateGroup', { task: group, children: children('mail'), leaveOpen: true })
    const add = (job: string) =>
      client.call('AddChildren', { taskId: 'g', children: children(job) })
    await assert.rejects(add('invoice'), /child of the job mail/)
    assert.equal((await add('mail')).addedCount, 0)
  })
})

test('a failed group shows its cause', async (t) => {
  const { client, clock, declare, lease, create, work } = await openShop(t)
  const jobs = [
    { jobId: 'nightly' },
    { jobId: 'part' },
    { jobId: 'report', hasFailureHandler: true },
  ]
  await declare('1', { jobs })
  await create(forJob('nightly', { taskId: 'night' }))
  await clock.advance(10)
  const [{ report } = assert.fail('the task is due')] = await lease('1')
  const last = { name: 'last', task: forJob('report'), group: { toleratedFailures: 1 } }
  const [taskId = ''] = (await client.call('AddChildren', { ...report, children: [last] })).childIds
  const children = ['p1', 'p2', 'p3', 'p4'].map((name) => ({ name, task: forJob('part') }))
  await client.call('AddChildren', { taskId, children, seal: true })
  await client.call('CompleteTask', { report })

  await t.test('while it waits, it names what holds its members back', async () => {
    await client.queues.pause('default', { reason: 'maintenance' })
    await clock.advance(10)
    const held = (await client.explainTask('night')).filter(({ code }) => code === 'AWAITED_HELD')
    assert.equal(held.length, 1)
    assert.match(held[0]?.message ?? '', /^p1 .*paused.*maintenance/)
    await client.queues.resume('default')
  })

  await work(['part'], (name) => (name < 'p3' ? `${name} was declined` : undefined))

  await t.test('the outermost error has the inner counts and the first error', async () => {
    assert.equal(
      (await client.getTask('night')).lastError?.message,
      '2 of 4 awaited tasks did not succeed, and 1 may fail. ' +
        'The first error was in part: p1 was declined',
    )
    const { groups } = await client.call('CountFailures', {})
    const counts = groups.map((one) => `${one.target} ${one.deadLetterCount} ${one.dependentCount}`)
    assert.deepEqual(counts.sort(), ['nightly 1 1', 'part 2 0', 'report 1 1'])
  })

  await t.test('its failure handler can list the members', async () => {
    await clock.advance(10)
    const [callback = assert.fail('it is told')] = await lease('1', {
      handlers: ['report:failure'],
    })
    assert.equal(callback.task?.awaited?.failedCount, 2)
    const request = { report: callback.report, states: ['TASK_STATE_FAILED' as const] }
    const { tasks } = await client.call('ListAwaitedTasks', request)
    assert.deepEqual(
      tasks.map(({ name }) => name),
      ['p1', 'p2'],
    )
  })

  await t.test('the list of jobs has the counts, and a job its failures', async () => {
    await create(forJob('part', { delay: seconds(3_600) }))
    await create(forJob('part'))
    await clock.advance(10)
    await lease('1', { handlers: ['part'] })
    const listed = (await client.call('ListJobs', {})).jobs.map(({ jobId, stats, workerCount }) => {
      const { waitingCount, runningCount, failedCount, failureRate, lowerBound } = stats ?? {}
      return [jobId, waitingCount, runningCount, failedCount, failureRate, lowerBound, workerCount]
    })
    assert.deepEqual(listed, [
      ['nightly', '0', '0', '1', 1, false, 0],
      ['part', '1', '1', '2', 0.5, false, 1],
      // The report never ran, so its dead letter does not count towards its failure rate.
      ['report', '0', '0', '1', 0, false, 0],
    ])
    const { recentFailures } = await client.call('GetJob', { jobId: 'part' })
    assert.deepEqual(recentFailures.map(({ parent }) => parent?.name ?? '').sort(), ['p1', 'p2'])
    const first = await client.call('ListJobs', { pageSize: 2 })
    const rest = await client.call('ListJobs', { pageToken: first.nextPageToken })
    assert.deepEqual(
      rest.jobs.map(({ jobId }) => jobId),
      ['report'],
    )
  })

  await t.test('a chain names the step that failed, also after a redrive', async () => {
    const readError = async (id: string) => (await client.getTask(id)).lastError?.message ?? ''
    const links = [
      { name: '#0', task: forJob('fetch') },
      { name: '#1', task: forJob('parse'), after: ['#0'] },
    ]
    const task = forJob('store', { taskId: 'chain' })
    const { childIds } = await client.call('CreateGroup', { task, children: links })
    for (const message of ['no route', 'no such page']) {
      await work(['fetch'], () => message)
      for (const id of ['chain', childIds[1] ?? '']) {
        assert.equal(await readError(id), `the step fetch failed: ${message}`)
      }
      await client.call('RetryTask', { taskId: childIds[0] ?? '' })
    }
    await work(['fetch'], () => undefined)
    await work(['parse'], () => 'line 3: no comma')
    assert.equal(await readError('chain'), 'the step parse failed: line 3: no comma')
    assert.match(JSON.stringify(await client.explainTask('chain')), /parse #1 \(FAILED\)/)

    const fan = [...links, { name: '#2', task: forJob('parse'), after: ['#0'] }]
    await client.call('CreateGroup', { task: { ...task, taskId: 'fan' }, children: fan })
    await work(['fetch'], () => 'no route')
    assert.match(await readError('fan'), /^3 of 3 awaited tasks did not succeed, and none may fail/)
  })
})
