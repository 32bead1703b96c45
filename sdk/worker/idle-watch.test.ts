// Tests the idle timeout against a fake gateway. A failure means that a worker that scales to zero
// ends during a job or an outage, or never ends.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { application, job, Worker } from '../index.ts'
import { FakeNode } from '../testing/fake-node.ts'
import { type ScriptedStream, until } from '../testing/scripted-stream.ts'

const idleMs = 2_000

/** Starts `work()` with two pools on fake timers. A long lease time spares it keepalives. */
async function startWork(t: TestContext, run: () => unknown = () => {}) {
  const gateway = await new FakeNode({ leaseTtlMs: 600_000 }).start()
  const jobs = [job('mail', { run }), job('other', { run })]
  const app = application({ name: 'shop', jobs, client: { endpoints: [gateway.address] } })
  const logged: string[] = []
  const working = app.work({
    declare: false,
    jobConcurrency: { other: 1 },
    idleTimeout: idleMs,
    log: (_, message) => void logged.push(message),
  })
  t.after(() => {
    app.close()
    gateway.stop()
  })
  const streams = await Promise.all([gateway.stream(0), gateway.stream(1)])
  t.mock.timers.enable({ apis: ['setTimeout'] })
  for (const stream of streams) stream.welcome()
  await until(() => streams.every(({ credits }) => credits > 0))
  const mail = streams.find(({ hello }) => hello?.handlers.includes('mail')) as ScriptedStream
  /** Lets the timeout pass, as often as needed, and waits for `work()` to return. */
  const awaitEnd = async (): Promise<void> => {
    await until(() => {
      t.mock.timers.tick(idleMs / 100)
      return streams.some(({ heard }) => heard.some(({ drain }) => drain))
    })
    await working
    assert.equal(logged.at(-1), 'the worker is stopping, because it has had no job for 2 s')
  }
  return { mail, awaitEnd }
}

const countPings = ({ heard }: ScriptedStream): number =>
  heard.filter(({ keepalive }) => keepalive).length

/** Proves that the pool still takes jobs. The job arrives after all that the node sent earlier. */
async function assertWorks(stream: ScriptedStream, id: string): Promise<void> {
  stream.assign(id)
  await until(() => stream.reports(id).length > 0)
  assert.ok(stream.reports(id)[0]?.completed)
}

test('CLIENT-70: work() returns only once all its pools are idle', async (t) => {
  const { promise, resolve } = Promise.withResolvers<void>()
  let hasBegun = false
  const { mail, awaitEnd } = await startWork(t, () => {
    hasBegun = true
    return promise
  })
  mail.assign('long')
  await until(() => hasBegun)
  t.mock.timers.tick(5 * idleMs)
  resolve()
  await assertWorks(mail, 'next')
  assert.equal(countPings(mail), 0)
  await awaitEnd()
})

test('CLIENT-70: a node that misses shards, or is silent, shows no idleness', async (t) => {
  const { mail, awaitEnd } = await startWork(t)
  mail.mayMissTasks = true
  t.mock.timers.tick(idleMs)
  await until(() => countPings(mail) === 1)
  mail.mayMissTasks = false
  // Only a worker that has begun its timeout again asks a second time without draining.
  mail.isResponding = false
  await until(() => {
    t.mock.timers.tick(idleMs / 100)
    return countPings(mail) === 2
  })
  t.mock.timers.tick(5 * idleMs)
  mail.isResponding = true
  await assertWorks(mail, 'after')
  await awaitEnd()
})

test('CLIENT-70: a plain worker does not stop before a node has accepted it', async (t) => {
  const gateway = await new FakeNode({ leaseTtlMs: 600_000 }).start()
  t.after(() => gateway.stop())
  const options = { endpoints: [gateway.address], handlers: { mail() {} } }
  assert.throws(() => new Worker({ ...options, idleTimeoutMs: 0 }), /idleTimeoutMs.*1 second/)
  const worker = new Worker({ ...options, idleTimeoutMs: idleMs })
  const started = worker.start()
  const stream = await gateway.stream(0)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  t.mock.timers.tick(2 * idleMs)
  stream.welcome()
  await started
  t.mock.timers.tick(idleMs)
  await worker.whenStopped()
})
