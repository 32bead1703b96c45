// Tests simulated clusters that cache few records of a backlog. A failure means that it blocks
// other tasks, is counted or explained wrongly, misses its deadlines, or is lost in a failover.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { connectionRefused, playScene, webhookTo } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

const backlog = { ...unlimitedBudget, cachedTasksMax: 8 }

test('a paused backlog is counted, explained and expired on disk, and survives failovers', async () => {
  await playScene({ shards: 2, backlog }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('mail', 300, { queue: 'mail' })
    await scene.createTasks('brief', 5, { queue: 'mail', startDeadline: duration(8_000) })
    await scene.pass(6)
    assert.equal(await scene.sumMetric(/reason="QUEUE_PAUSED"/i), 305)
    const { task } = await scene.call('GetTask', { taskId: 'mail-299' })
    assert.deepEqual(task?.blockedBy, ['BLOCK_REASON_QUEUE_PAUSED'])
    await scene.pass(3)
    assert.equal(
      (await scene.call('GetTask', { taskId: 'brief-4' })).task?.state,
      'TASK_STATE_EXPIRED',
    )

    await scene.call('CancelTask', { taskId: 'mail-200' })
    await scene.killEachNode()
    assert.equal((await scene.call('GetQueueStats', { queueId: 'mail' })).stats?.readyCount, '299')
    await scene.call('ResumeQueue', { queueId: 'mail' })
    assert.equal((await scene.awaitArrivals('mail', 299)).length, 299)
  })
})

test('the backlog of a dead receiver does not delay another', async () => {
  const answer = (url: string) => (url.includes('dead') ? connectionRefused : {})
  await playScene({ nodes: 1, shards: 1, backlog, answer }, async (scene) => {
    await scene.createTasks('dead', 400, (at) => ({
      ...webhookTo('dead'),
      concurrencyKey: `c${at}`,
    }))
    await scene.pass(10)
    await scene.createTasks('fresh', 1)
    await scene.pass(0.2)
    assert.equal(scene.requests('fresh').length, 1)
  })
})

test("a customer's failing URL does not block its other URL", async () => {
  const answer = (url: string) => (url.endsWith('/1') ? { manner: 'hangs' as const } : {})
  await playScene(
    { nodes: 1, shards: 1, backlog, answer, webhook: { connectionsPerOrigin: 4 } },
    async (scene) => {
      await scene.createTasks('hook', 300, (at) => ({
        ...webhookTo('app', `hooks/${at % 2}`),
        fairness: { key: 'customer' },
        attemptTimeout: duration(5_000),
      }))
      await scene.pass(40)
      assert.equal(scene.requests().filter(({ url }) => url.endsWith('/0')).length, 150)
    },
  )
})

test('limited keys do not keep out the keys behind them', async () => {
  await playScene({ nodes: 1, shards: 1, backlog }, async (scene) => {
    const defaultKeyLimit = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }
    const queue = { queueId: 'mail', slowStart: duration(0), defaultKeyLimit }
    await scene.call('CreateQueue', { queue })
    const ofKey = (name: string) => (at: number) => ({
      queue: 'mail',
      concurrencyKey: `${name}${at}`,
    })
    await scene.createTasks('first', 30, ofKey('spent'))
    await scene.awaitArrivals('first', 30)
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('second', 30, ofKey('spent'))
    await scene.createTasks('other', 30, ofKey('other'))
    await scene.pass(2)
    await scene.call('ResumeQueue', { queueId: 'mail' })
    await scene.awaitArrivals('other', 30)
    assert.equal(scene.requests('second').length, 0)
  })
})

test('keys that recover among many blocked ones start at once', async () => {
  await playScene({ nodes: 1, shards: 1, backlog }, async (scene) => {
    const defaultKeyLimit = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }
    await scene.call('CreateQueue', {
      queue: { queueId: 'mail', slowStart: duration(0), defaultKeyLimit },
    })
    const limit = { maxDispatchesPerSecond: 0.1, maxBurstSize: 1 }
    await scene.call('SetKeyLimit', { queueId: 'mail', key: 'slow', limit })
    await scene.call('PauseKey', { queueId: 'mail', key: 'paused' })
    await scene.createTasks('paused', 1, { queue: 'mail', concurrencyKey: 'paused' })
    await scene.createTasks('slow', 4, { queue: 'mail', concurrencyKey: 'slow' })
    await scene.createTasks('spent', 800, (at) => ({
      queue: 'mail',
      concurrencyKey: `c${at % 400}`,
    }))
    await scene.pass(32)
    assert.equal(scene.requests('slow').length, 4)
    await scene.call('ResumeKey', { queueId: 'mail', key: 'paused' })
    await scene.pass(1)
    assert.equal(scene.requests('paused').length, 1)
  })
})

for (const [where, count] of [
  ['in memory', 5],
  ['on disk', 60],
] as const) {
  test(`an ordering key's tasks ${where} run at full speed beside blocked keys`, async () => {
    await playScene({ nodes: 1, shards: 1, backlog }, async (scene) => {
      const defaultKeyLimit = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }
      await scene.call('CreateQueue', {
        queue: { queueId: 'mail', slowStart: duration(0), defaultKeyLimit },
      })
      await scene.createTasks('spent', 200, (at) => ({
        queue: 'mail',
        concurrencyKey: `c${at % 100}`,
      }))
      await scene.awaitArrivals('spent', 100)
      await scene.pass(3)
      await scene.createTasks('step', count, { taskId: '', queue: 'mail', orderingKey: 'account' })
      await scene.pass(count * 0.03)
      assert.equal(scene.requests().length - 100, count)
    })
  })
}

for (const kind of ['jobs', 'webhooks']) {
  test(`BACKLOG-2: ${kind} without memory for their lines keep their order and delay no other queue`, async () => {
    const fewLines = { ...backlog, linesMax: 5 }
    await playScene({ nodes: 1, shards: 1, backlog: fewLines }, async (scene) => {
      const defaultKeyLimit = { maxDispatchesPerSecond: 1, maxBurstSize: 1 }
      const job = { target: { worker: { handler: 'send' } } }
      const lease = async (queue: string): Promise<string[]> => {
        const poll = { workerId: 'w', queues: [queue], maxTasks: 50, wait: duration(100) }
        return (await scene.call('LeaseTasks', poll)).assignments.map(
          ({ task }) => task?.taskId ?? '',
        )
      }
      await scene.call('CreateQueue', {
        queue: { queueId: 'mail', slowStart: duration(0), defaultKeyLimit },
      })
      await scene.call('CreateQueue', { queue: { queueId: 'idle' } })
      await scene.createTasks('idle', 1, { ...job, queue: 'idle' })
      await scene.pass(2)
      await scene.createTasks('mail', 40, (at) => ({
        queue: 'mail',
        concurrencyKey: `c${at % 10}`,
        ...(kind === 'jobs' && job),
      }))
      // After a second the keys have tokens again, and their lines empty.
      await scene.pass(0.5)
      const [shard] = scene.cluster.machines[0]?.process?.node?.shards.locals.values() ?? []
      assert.equal(shard?.waiting?.countLines(), fewLines.linesMax)
      await scene.createTasks('other', 1, job)
      assert.deepEqual(await lease('default'), ['other-0'])
      const ids: string[] = []
      await scene.waitUntil(
        async () => ids.push(...(await lease('mail'))) + scene.requests().length >= 40,
      )
      ids.push(...scene.requests().map(({ taskId }) => taskId))
      const numbers = ids.map((id) => Number(id.slice('mail-'.length)))
      for (const [key, starts] of Map.groupBy(numbers, (at) => at % 10)) {
        assert.deepEqual(starts, [key, key + 10, key + 20, key + 30])
      }
    })
  })
}

test('BACKLOG-2: a tenant that has used up the lines does not make another wait for all', async () => {
  const fewLines = { ...backlog, linesMax: 20 }
  await playScene({ nodes: 1, shards: 1, backlog: fewLines }, async (scene) => {
    const job = { target: { worker: { handler: 'send' } }, fairness: { key: 'big' } }
    await scene.createTasks('first', 1, job)
    await scene.pass(2)
    await scene.createTasks('big', 60, (at) => ({ ...job, concurrencyKey: `c${at}` }))
    await scene.createTasks('small', 1, { ...job, fairness: { key: 'small' } })
    const poll = { workerId: 'w', queues: ['default'], maxTasks: 1, wait: duration(1_000) }
    let passedCount = 0
    await scene.waitUntil(async () => {
      const [leased] = (await scene.call('LeaseTasks', poll)).assignments
      passedCount += 1
      return leased?.task?.taskId === 'small-0'
    })
    assert.ok(passedCount <= 6, `${passedCount} jobs`)
  })
})

test('BACKLOG-2: jobs that have used up the lines keep out no other handler or priority', async () => {
  const fewLines = { ...backlog, linesMax: 10 }
  await playScene({ nodes: 1, shards: 1, backlog: fewLines }, async (scene) => {
    const job = { target: { worker: { handler: 'send' } } }
    await scene.createTasks('big', 20, (at) => ({ ...job, concurrencyKey: `c${at}` }))
    await scene.pass(2)
    await scene.createTasks('urgent', 1, { ...job, priority: 9 })
    await scene.createTasks('other', 1, { target: { worker: { handler: 'print' } } })
    await scene.pass(1)
    for (const [handler, id] of Object.entries({ print: 'other-0', send: 'urgent-0' })) {
      const poll = { workerId: handler, queues: ['default'], handlers: [handler], maxTasks: 1 }
      const { assignments } = await scene.call('LeaseTasks', { ...poll, wait: duration(1_000) })
      assert.equal(assignments[0]?.task?.taskId, id)
    }
  })
})

test('BACKLOG-6: a queue gives up lines for a later one, and its keys keep their order', async () => {
  const fewLines = { ...backlog, linesMax: 100 }
  await playScene({ nodes: 1, shards: 1, backlog: fewLines }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail' } })
    const job = (at: number) => ({
      target: { worker: { handler: 'send' } },
      concurrencyKey: `c${at % 100}`,
    })
    await scene.createTasks('big', 200, job)
    await scene.pass(2)
    await scene.createTasks('small', 40, (at) => ({ ...job(at), queue: 'mail' }))
    await scene.pass(5)
    await scene.createTasks('more', 100, job)
    const [shard] = scene.cluster.machines[0]?.process?.node?.shards.locals.values() ?? []
    const lines = Object.groupBy(shard?.waiting?.listLines() ?? [], ({ queueId }) => queueId)
    // Half of the reserve stays in use.
    assert.deepEqual([lines['mail']?.length, lines['default']?.length], [40, 65])
    const ids: string[] = []
    await scene.waitUntil(async () => {
      const poll = { workerId: 'w', queues: ['default'], maxTasks: 20, wait: duration(100) }
      const { assignments } = await scene.call('LeaseTasks', poll)
      return ids.push(...assignments.map(({ task }) => task?.taskId ?? '')) >= 300
    })
    for (const [key, starts] of Map.groupBy(ids, (id) => Number(id.split('-')[1]) % 100)) {
      assert.deepEqual(starts, [`big-${key}`, `big-${key + 100}`, `more-${key}`])
    }
  })
})

test('a job that no worker takes expires, whether it has a line, has lost it or never got one', async () => {
  await playScene({ nodes: 1, shards: 1, backlog: { ...backlog, linesMax: 20 } }, async (scene) => {
    await scene.createTasks('missed', 30, (at) => ({
      target: { worker: { handler: 'send' } },
      concurrencyKey: `c${at}`,
      startDeadline: duration(10_000),
    }))
    await scene.createTasks('later', 8, (at) => ({ target: { worker: { handler: `h${at}` } } }))
    await scene.pass(12)
    for (let at = 0; at < 30; at += 1) {
      const { task } = await scene.call('GetTask', { taskId: `missed-${at}` })
      assert.equal(task?.state, 'TASK_STATE_EXPIRED', task?.taskId)
    }
  })
})

test('WHEEL-9: a node notes its old backlog, and runs it in order after a restart', async () => {
  await playScene({ shards: 1, backlog: { ...backlog, oldTasksMin: 10 } }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('old', 30, { queue: 'mail' })
    await scene.pass(30)
    for (const { process } of scene.cluster.machines) {
      const [shard] = process?.node?.shards.locals.values() ?? []
      assert.deepEqual(shard?.replica.durable.oldBacklog?.queues, ['default/mail'])
    }
    await scene.createTasks('new', 1, { queue: 'mail' })
    scene.kill(1, 2, 3)
    await scene.start()
    await scene.call('ResumeQueue', { queueId: 'mail' })
    const ids = (await scene.awaitArrivals('', 31)).map(({ taskId }) => taskId)
    assert.deepEqual(ids, [...Array.from({ length: 30 }, (_, at) => `old-${at}`), 'new-0'])
  })
})

test('BACKLOG-3: a full node accepts tasks, but slows the producers of its largest queue', async () => {
  await playScene({ nodes: 1, shards: 2, backlog: { ...backlog, tasksMax: 70 } }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('distant', 200, { delay: duration(86_400_000) })
    await scene.createTasks('mail', 50, { queue: 'mail' })
    await scene.pass(2)
    const isSlowed = async (queue: string): Promise<boolean> => {
      const reply = await scene.call('BatchCreateTasks', {
        tasks: [{ queue, ...webhookTo('app') }],
      })
      assert.equal(reply.succeededCount, 1)
      return reply.throttleTime !== null
    }
    assert.deepEqual([await isSlowed('mail'), await isSlowed('default')], [true, false])
    await scene.call('ResumeQueue', { queueId: 'mail' })
    await scene.pass(3)
    assert.equal(await isSlowed('mail'), false)
  })
})

for (const isForWorkers of [false, true]) {
  test(`a limit keeps its burst for urgent tasks on disk (workers: ${isForWorkers})`, async () => {
    await playScene({ nodes: 1, shards: 1, backlog }, async (scene) => {
      const rateLimit = { maxDispatchesPerSecond: 20, maxBurstSize: 60 }
      await scene.call('CreateQueue', {
        queue: { queueId: 'mail', slowStart: duration(0), rateLimit },
      })
      await scene.call('PauseQueue', { queueId: 'mail' })
      const fields = {
        queue: 'mail',
        ...(isForWorkers && { target: { worker: { handler: 'send' } } }),
      }
      await scene.createTasks('low', 40, fields)
      await scene.createTasks('high', 100, { ...fields, priority: 5 })
      await scene.pass(4)
      await scene.call('ResumeQueue', { queueId: 'mail' })
      const poll = { workerId: 'w', queues: ['mail'], maxTasks: 50, wait: duration(1_000) }
      const ids: string[] = []
      await scene.waitUntil(async () => {
        const { assignments } = await scene.call('LeaseTasks', poll)
        ids.push(...assignments.map(({ task }) => task?.taskId ?? ''))
        return ids.length + scene.requests().length > 100
      })
      ids.push(...scene.requests().map(({ taskId }) => taskId))
      assert.equal(
        ids.findIndex((id) => id.startsWith('low')),
        100,
      )
    })
  })
}

test('ordering keys keep their order on disk, and their waits are explained', async () => {
  await playScene({ shards: 2, backlog }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    const job = { task: { orderingKey: 'job', target: { worker: { handler: 'send' } } } }
    await scene.call('CreateTask', job)
    const second = await scene.call('CreateTask', job)
    const ids: string[] = []
    for (let at = 0; at < 150; at += 1) {
      const fields = { queue: 'mail', orderingKey: `k${at % 30}`, ...webhookTo('app', `${at}`) }
      ids.push((await scene.call('CreateTask', { task: fields })).task?.taskId ?? '')
    }
    await scene.pass(6)
    assert.equal(await scene.sumMetric(/reason="ORDERING"/i), 121)
    const { task } = await scene.call('GetTask', { taskId: second.task?.taskId ?? '' })
    assert.ok(task?.blockedBy.includes('BLOCK_REASON_ORDERING'))
    await scene.call('ResumeQueue', { queueId: 'mail' })
    await scene.killEachNode()
    const listStarts = () => [...new Set(scene.requests().map(({ taskId }) => ids.indexOf(taskId)))]
    await scene.waitUntil(() => listStarts().length === ids.length)
    for (const starts of Map.groupBy(listStarts(), (at) => at % 30).values()) {
      assert.deepEqual(
        starts,
        starts.toSorted((a, b) => a - b),
      )
    }
  })
})

test('a new customer gets its turn among many customers', async () => {
  await playScene({ nodes: 1, shards: 2, backlog }, async (scene) => {
    const rateLimit = { maxDispatchesPerSecond: 50, maxBurstSize: 1 }
    await scene.call('CreateQueue', { queue: { queueId: 'mail', rateLimit } })
    await scene.createTasks('old', 900, (at) => ({ queue: 'mail', concurrencyKey: `c${at % 30}` }))
    await scene.pass(2)
    await scene.createTasks('new', 1, { queue: 'mail', concurrencyKey: 'new' })
    await scene.awaitArrivals('new', 1)
    assert.ok(scene.requests('old').length < 350, `${scene.requests('old').length} went first`)
  })
})

/** Resumes a backlog that is on disk, and counts the urgent tasks that a lower priority overtakes. */
async function countOvertaken(shards: number, connectionsPerOrigin: number, phase = 0) {
  let count = 0
  const webhook = { connectionsPerOrigin }
  await playScene({ nodes: 1, shards, backlog, webhook }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('low', 60, { queue: 'mail' })
    await scene.createTasks('high', 200, { queue: 'mail', priority: 5 })
    await scene.pass(2 + phase * 0.037)
    await scene.killEachNode()
    await scene.pass(phase * 0.013)
    await scene.call('ResumeQueue', { queueId: 'mail' })
    const [first] = await scene.awaitArrivals('low', 60)
    count = scene.requests('high').filter(({ fromMs }) => fromMs > (first?.fromMs ?? 0)).length
  })
  return count
}

// With enough connections, one shard would start all its tasks before the next learns of the resume.
test('a lower priority waits for the disk', async () => {
  assert.equal(await countOvertaken(1, 1_000), 0)
})

// The host's room is dealt in the right order: of 20 admissions, one shard gets 2 for its last urgent
// tasks, and the other 18 for a lower priority. But each shard commits its own leases, and the
// attempts that arrive first take the connections that are free. About every second timing of the
// resume shows it. docs/reference/queue-rules.md states it.
test("known fault: a lower priority can overtake another shard's last two urgent tasks", async () => {
  const counts = []
  for (let phase = 0; phase < 5; phase += 1) counts.push(await countOvertaken(2, 20, phase))
  assert.equal(Math.max(...counts), 2)
})

for (const [nodes, shards] of [
  [1, 4],
  [3, 1],
] as const) {
  test(`a new leader gives workers the urgent jobs on disk first (shards: ${shards})`, async () => {
    await playScene({ nodes, shards, backlog }, async (scene) => {
      const target = { worker: { handler: 'send' } }
      await scene.createTasks('low', 60, { target })
      await scene.createTasks('high', 100, { target, priority: 5 })
      await scene.pass(2)
      scene.kill(await scene.leaderOf(1))
      if (nodes === 1) await scene.start()
      const poll = { workerId: 'w', queues: ['default'], maxTasks: 50, wait: duration(1_000) }
      const leased: string[] = []
      await scene.waitUntil(async () => {
        const { assignments } = await scene.call('LeaseTasks', poll)
        leased.push(...assignments.map(({ task }) => task?.taskId ?? ''))
        return leased.some((id) => id.startsWith('low'))
      })
      assert.equal(leased.filter((id) => id.startsWith('high')).length, 100)
    })
  })
}

const spell = (at: number): string =>
  `${at}`.replaceAll(/\d/g, (n) => 'abcdefghij'.charAt(Number(n)))

for (const [part, host, formatId] of [
  ['route', 'app', String],
  ['host', 'gone', spell],
] as const) {
  test(`a dead ${part} with a URL for each task delays no other route`, async () => {
    const failure = part === 'host' ? connectionRefused : { manner: 'unreachable' as const }
    const answer = (url: string) => (url.includes('dead') ? failure : {})
    await playScene({ nodes: 1, shards: 1, backlog, answer }, async (scene) => {
      await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
      await scene.call('PauseQueue', { queueId: 'mail' })
      const to = (name: string, path: string) => ({ queue: 'mail', ...webhookTo(name, path) })
      await scene.createTasks('dead', 600, (at) => to(host, `dead/${formatId(at)}`))
      await scene.createTasks('well', 60, (at) => to('app', `orders/${Math.floor(at / 3)}`))
      await scene.pass(2)
      await scene.call('ResumeQueue', { queueId: 'mail' })
      await scene.pass(2)
      const expected = Array.from({ length: 60 }, (_, at) => `well-${at}`)
      const requests = scene.requests('well')
      // Until a route is blamed, tasks of the others wait for its host. Newer tasks may then start
      // at the same moment as they do, but not earlier.
      const rankOf = (id: string) => (part === 'route' ? expected.indexOf(id) : 0)
      requests.sort((a, b) => a.fromMs - b.fromMs || rankOf(a.taskId) - rankOf(b.taskId))
      assert.deepEqual(
        requests.map(({ taskId }) => taskId),
        expected,
      )
    })
  })
}

test('the backlog of a dead URL is searched at once for the other URLs of its route', async () => {
  const answer = (url: string) => (url.endsWith('/1') ? { manner: 'hangs' as const } : {})
  const webhook = { connectionsPerOrigin: 4 }
  await playScene({ nodes: 1, shards: 1, backlog, answer, webhook }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.createTasks('dead', 600, {
      queue: 'mail',
      attemptTimeout: duration(1_000),
      ...webhookTo('app', 'hooks/1'),
    })
    await scene.createTasks('well', 5, { queue: 'mail', ...webhookTo('app', 'hooks/2') })
    await scene.pass(2)
    await scene.call('ResumeQueue', { queueId: 'mail' })
    await scene.pass(5)
    assert.equal(scene.requests('well').length, 5)
  })
})

for (const keyCount of [1, 100]) {
  test(`first attempts on disk wait for a dead host until their maximum age (keys: ${keyCount})`, async () => {
    await playScene(
      { nodes: 1, shards: 1, backlog, answer: () => connectionRefused },
      async (scene) => {
        const countFailed = async (queueId: string): Promise<number> => {
          const { tasks } = await scene.call('ListTasks', { pageSize: 1_000 })
          return tasks.filter(
            ({ queue, state }) => queue === queueId && state === 'TASK_STATE_FAILED',
          ).length
        }
        await scene.call('CreateQueue', { queue: { queueId: 'mail', slowStart: duration(0) } })
        await scene.call('PauseQueue', { queueId: 'mail' })
        const retryPolicy = { maxAge: duration(10_000) }
        for (const queue of ['default', 'mail']) {
          await scene.createTasks(queue, 150, (at) => ({
            queue,
            retryPolicy,
            fairness: { key: `c${at % keyCount}` },
          }))
        }
        await scene.pass(18)
        assert.equal(await countFailed('default'), 150)
        await scene.call('ResumeQueue', { queueId: 'mail' })
        await scene.pass(8)
        assert.ok(
          (await countFailed('mail')) <= scene.requests('mail').length,
          'a pause renews the age',
        )
        await scene.pass(6)
        // A late first attempt, such as a probe, gives its task a new age.
        assert.ok((await countFailed('mail')) >= 150 - scene.requests('mail').length)
      },
    )
  })
}
