// Tests real workers on a test cluster. A failure means that the test clock advances while a
// handler is still running, or waits for a worker needlessly.
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import {
  application,
  batched,
  dedupe,
  job,
  type SchedulerClient,
  Snooze,
  type WorkerHandler,
} from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { dayMs, hourMs, startShardedCluster, startMs } from './testing/recorded-cluster.ts'

const hourly = { scheduleId: 'hourly', cron: '0 * * * *', task: { worker: {} } }
const hours = (count: number): number[] =>
  Array.from({ length: count }, (_, at) => (at + 1) * hourMs)
const polling = { namespace: 'default', workerId: 'w', queues: ['default'] }

describe('workers of a test cluster', () => {
  it('run every occurrence at its time, and stay connected', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t)
    const [times, errors]: [number[], unknown[]] = [[], []]
    const run = async (): Promise<void> => {
      await client.clusterStatus()
      times.push(clock.now().getTime() - startMs)
    }
    await client.schedules.create(hourly)
    await schedd.startWorker({ handlers: { run }, concurrency: 1, onError: (e) => errors.push(e) })
    await clock.advance('3d')
    assert.deepEqual([times, errors], [hours(72), []])
  })

  it('work off more due tasks than they have room for, and snooze', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t)
    const times: number[] = []
    const run = (): void => {
      if (times.push(clock.now().getTime() - startMs) === 1) throw new Snooze(dayMs)
    }
    await schedd.startWorker({ handlers: { run }, concurrency: 2 })
    await client.batchCreateTasks(hours(20).map(() => ({ delayMs: hourMs, worker: {} })))
    await clock.advance('2d')
    assert.deepEqual(times, [...Array(20).fill(hourMs), hourMs + dayMs])
  })

  it('keep the log of a snooze, in its place among the attempts', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t)
    const ends = [new Error('failed'), new Snooze(hourMs), undefined]
    const run: WorkerHandler = (_, { log }) => {
      const end = ends.shift()
      log.info(end?.name ?? 'done')
      if (end !== undefined) throw end
    }
    await schedd.startWorker({ handlers: { run }, onHandlerError() {} })
    const { taskId } = await client.createTask({ worker: {} })
    await clock.advance('2h')
    const { lines } = await client.taskLog(taskId)
    assert.deepEqual(
      lines.map(({ message }) => message),
      ['Error', 'Snooze', 'done'],
    )
  })

  it('are told of a timeout, and keep their lease until then', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t, { attemptWait: '100ms' })
    const [begun, aborted] = [Promise.withResolvers<void>(), Promise.withResolvers<unknown>()]
    await schedd.startWorker({
      handlers: {
        run: async (_, { signal }) => {
          begun.resolve()
          await once(signal, 'abort')
          aborted.resolve(signal.reason)
        },
      },
    })
    const limits = { attemptTimeoutMs: 120_000, retry: { maxAttempts: 1 } }
    await client.createTask({ taskId: 'a', worker: { handler: 'run' }, ...limits })
    await begun.promise
    await clock.advance('1h')
    assert.match(String(await aborted.promise), /took longer than the task allows/)
    const [attempt] = await client.listAttempts('a')
    assert.equal(attempt?.outcome, 'TIMED_OUT')
    assert.ok(Number(attempt.endTime) - startMs > 60_000)
  })

  it('do not multiply a slow job, which is listed as a problem', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t, { attemptWait: '20ms' })
    const [begun, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    let copyCount = 0
    const run = (): Promise<void> => {
      copyCount += 1
      begun.resolve()
      return copyCount === 1 ? new Promise(() => {}) : mayEnd.promise
    }
    const mailing = job('mailing', { timeout: '20s', run })
    const logged: string[] = []
    const quiet = {
      log: (_: string, line: string) => void logged.push(line),
      onError() {},
      stopTimeout: 0,
    }
    await schedd.work(application({ name: 'shop', jobs: [mailing] }), quiet)
    const handle = await mailing.enqueue()
    await begun.promise
    const describeProblem = (): Promise<string> => describeOverrun(client)
    await clock.advance('1m')
    assert.match(await describeProblem(), /^WARNING: job mailing \(20 seconds\) .* 5 minutes after/)
    await clock.advance('25m')
    assert.match(await describeProblem(), /^ERROR: .* waits up to 30 minutes/)
    assert.equal(copyCount, 2)
    assert.match(logged.join(), /outlasted its timeout. The job mailing may take 20 s.* raise /)
    const attempts = JSON.stringify(await client.listAttempts(handle.id))
    assert.match(attempts, /job mailing may take 20 s; raise its timeout/)
    mayEnd.resolve()
    await handle.result()
    // A list that was made while the clock jumped seems to have been slow, and is reused for 5 s.
    await clock.advance('6s')
    assert.match(await describeProblem(), /^WARNING: .* has succeeded all the same/)
  })

  it('never run a job without a timeout beside itself, whatever timeout it gets later', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t, { attemptWait: '20ms' })
    const [begun, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    let copyCount = 0
    const run = (): Promise<void> => {
      copyCount += 1
      begun.resolve()
      return mayEnd.promise
    }
    const mailing = job('mailing', { run })
    const quiet = { log() {}, onError() {}, stopTimeout: 0 }
    await schedd.work(application({ name: 'shop', jobs: [mailing] }), quiet)
    const handle = await mailing.enqueue()
    await begun.promise
    await clock.advance('1m')
    await client.updateTask(handle.id, { attemptTimeoutMs: hourMs })
    await clock.advance('10m')
    assert.match(
      await describeOverrun(client),
      /^WARNING: job mailing \(30 seconds\) .* dead letter/,
    )
    await clock.advance('25m')
    assert.match(await describeOverrun(client), /^ERROR: /)
    mayEnd.resolve()
    await handle.result()
    await clock.advance('6s')
    assert.match(await describeOverrun(client), /\(30 seconds\) .* never read its abort signal/)
    assert.equal(copyCount, 1)
  })

  it('fail a generator function for good, but not one that returns a generator', async (t) => {
    const { schedd, client, clock } = await startShardedCluster(t)
    function* plain(): Generator {}
    async function* streaming(): AsyncGenerator {}
    const handlers = {
      plain,
      bound: streaming.bind(null),
      deduped: dedupe(streaming, memoryStore()),
      batched: batched(plain as never, { size: 1, waitMs: 0 }),
      returning: () => plain(),
    }
    await schedd.startWorker({ handlers, onHandlerError() {} })
    const jobs = [
      job('single', {
        run: streaming as unknown as () => undefined,
        onFailure: plain as () => void,
      }),
      job('batch', { batch: { size: 1, wait: 0 }, runBatch: plain as unknown as () => undefined }),
    ] as const
    await schedd.work(application({ name: 'shop', jobs }), { onHandlerError() {} })
    for (const handler of Object.keys(handlers)) await client.createTask({ worker: { handler } })
    for (const one of jobs) await one.enqueue()
    await clock.advance('1h')
    const ends: Record<string, string> = {}
    for (const { taskId, state, worker } of (await client.listTasks()).tasks) {
      const attempts = await client.listAttempts(taskId)
      const isExplained = JSON.stringify(attempts).includes('is a generator function')
      ends[worker?.handler ?? ''] = `${state} ${attempts.length} ${isExplained}`
    }
    const failing = ['plain', 'bound', 'deduped', 'batched', 'single', 'single:failure', 'batch']
    const failures = Object.fromEntries(failing.map((name) => [name, 'FAILED 1 true']))
    assert.deepEqual(ends, { ...failures, returning: 'COMPLETED 1 false' })
  })

  it('are waited for between their long polls', async (t) => {
    const { client, clock } = await startShardedCluster(t)
    await client.schedules.create(hourly)
    await client.createTask({ taskId: 'first', worker: {} })
    const times: number[] = []
    const loop = (async () => {
      while (times.length <= 48) {
        if (await pollOnce(client)) times.push(clock.now().getTime() - startMs)
      }
    })()
    await client.waitTask('first')
    await clock.advance('2d')
    await loop
    assert.equal((await client.countTasks({ states: ['COMPLETED'] })).count, 49)
    for await (const { nominalTime, endTime } of client.tasks({ scheduleId: 'hourly' })) {
      assert.deepEqual(endTime, nominalTime)
    }
  })

  it('lose a lease that a test takes and never ends', async (t) => {
    const { client, clock } = await startShardedCluster(t)
    await client.createTask({ taskId: 'a', worker: {} })
    await clock.advance(0)
    assert.equal((await client.call('LeaseTasks', polling)).assignments.length, 1)
    await clock.advance('10m')
    assert.equal(
      (await client.call('LeaseTasks', polling)).assignments[0]?.attempt?.attemptNumber,
      2,
    )
  })

  it('get an empty answer to a long poll while the clock stands still', async (t) => {
    const { client } = await startShardedCluster(t)
    const answer = await client.call('LeaseTasks', { ...polling, wait: { seconds: 0, nanos: 1e8 } })
    assert.deepEqual(answer.assignments, [])
  })
})

async function describeOverrun(client: SchedulerClient): Promise<string> {
  for await (const { kind, severity, title, detail } of client.problems.all())
    if (kind === 'OVERRUN') return `${severity}: ${title}. ${detail}`
  return ''
}

async function pollOnce(client: SchedulerClient): Promise<boolean> {
  const { assignments } = await client.call('LeaseTasks', { ...polling, wait: { seconds: 5 } })
  for (const { task, attempt } of assignments) {
    const [taskId, leaseToken] = [task?.taskId ?? '', attempt?.leaseToken ?? '']
    await client.call('CompleteTask', { report: { namespace: 'default', taskId, leaseToken } })
  }
  return assignments.length > 0
}
