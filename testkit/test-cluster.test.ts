// Tests the in-memory cluster that users run in their tests. A failure means that a test cluster
// sends a webhook to the wrong place or unverifiably, takes bad input without saying so, or does
// not go away when it is closed.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, it } from 'node:test'
import { createReceiver, memoryStore } from '#sdk/receiver'
import { testCluster } from './index.ts'
import { app, dayMs, startRecordingCluster, startMs } from './testing/recorded-cluster.ts'

const oneAttempt = { retry: { maxAttempts: 1 } }

describe('the client of a test cluster', () => {
  it('prints a warning once, and prunes the last schedule of a declared kind', async (t) => {
    const { client } = await startRecordingCluster(t)
    const emit = t.mock.method(process, 'emitWarning', () => {})
    const billing = { cron: '0 9 31 * *', labels: { app: 'a' }, task: { worker: { handler: 'b' } } }
    for (const scheduleId of ['a', 'b']) await client.schedules.create({ scheduleId, ...billing })
    const options = emit.mock.calls.map((call) => call.arguments[1])
    assert.deepEqual(options, [{ type: 'SchedulerWarning', code: 'SHORT_MONTHS' }])
    await client.config.apply({ schedules: [] }, { prune: 'app=a' })
    assert.equal((await client.schedules.count()).count, 0)
  })
})

describe('webhooks of a test cluster', () => {
  it("reach a loopback server, whose receiver accepts their signature's time", async (t) => {
    const { client, clock } = await startRecordingCluster(t)
    const { secret } = await client.secrets.create()
    const due: unknown[] = []
    const receiver = createReceiver({
      secrets: [secret],
      store: memoryStore(),
      handle: ({ scheduledTime }) => void due.push(scheduledTime),
    })
    const server = createServer(receiver.node).listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const webhook = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    await client.createTask({ delayMs: 90 * dayMs, webhook, ...oneAttempt })
    await clock.advance('90d')
    assert.deepEqual(due, [new Date(startMs + 90 * dayMs)])
  })

  it('are signed with the time of a fake Date, and run under fake timers', async (t) => {
    t.mock.timers.enable({ apis: ['Date', 'setTimeout', 'setInterval'], now: startMs })
    const { schedd, client, clock } = await startRecordingCluster(t)
    const { secret } = await client.secrets.create()
    const receiver = createReceiver({ secrets: [secret], store: memoryStore(), handle: () => {} })
    await schedd.handle(app, receiver.fetch)
    await client.createTask({ taskId: 'a', delayMs: dayMs, webhook: app, ...oneAttempt })
    t.mock.timers.setTime(startMs + 2 * dayMs)
    await clock.advance('1d')
    assert.equal((await client.getTask('a')).state, 'COMPLETED')
  })

  it('go to the handler of the longest path, with URL, credential and body', async (t) => {
    const { schedd, client, clock, calls } = await startRecordingCluster(t)
    await schedd.handle(`${app}/mail`, async (request) =>
      Response.json([request.url, request.headers.get('authorization'), await request.json()]),
    )
    await schedd.handle(`${app}/bad`, () => assert.fail('on purpose'))
    const allowedHosts = ['app.example.com']
    await client.credentials.create({ credentialId: 'c', bearer: { token: 'abc' }, allowedHosts })
    const webhook = { url: `${app}/mail/7?x=1`, credential: 'c' }
    await client.createTask({ taskId: 'mail', webhook, payload: { to: 7 } })
    await client.createTask({ taskId: 'other', webhook: `${app}/mailbox` })
    await client.createTask({ taskId: 'bad', webhook: `${app}/bad`, ...oneAttempt })
    await client.createTask({ taskId: 'none', webhook: 'https://app.example.com/x', ...oneAttempt })
    await clock.advance(0)
    const { data } = await client.getTaskResult('mail')
    assert.deepEqual(JSON.parse(Buffer.from(data).toString()), [
      webhook.url,
      'Bearer abc',
      { to: 7 },
    ])
    assert.equal(calls.map(({ id }) => id).join(), 'other')
    assert.equal((await client.getTask('bad')).lastError?.httpStatus, 500)
    assert.equal((await client.getTask('none')).lastError?.httpStatus, 404)
  })
})

describe('a test cluster', () => {
  it("takes notifications and calendar downloads to the test's handlers too", async (t) => {
    const { schedd, client } = await startRecordingCluster(t)
    // A request that is not routed ends at this cluster's own REST port, which refuses it.
    const [url, icsUrl] = [`${schedd.url}/alerts`, `${schedd.url}/days.ics`]
    await schedd.handle(url, () => {})
    const { promise: downloaded, resolve } = Promise.withResolvers<unknown>()
    await schedd.handle(icsUrl, resolve)
    await client.channels.create({ channelId: 'c', webhook: { url } })
    assert.equal((await client.channels.test('c')).error, undefined)
    const created = client.calendars.create({ calendarId: 'c', icsUrl })
    await Promise.all([downloaded, created])
  })

  it('names the option, the fault and the fix', async () => {
    const refusals = [
      [{ start: 0 }, /^start: there is no such option; there are startTime, /],
      [{ startTime: 'monday' }, /^startTime: "monday" is not a time; write it as RFC 3339/],
      [{ startTime: new Date(Number.NaN) }, /^startTime: .* is not a time from 1970/],
      [{ attemptWait: '2d' }, /^attemptWait: must be at most 1d/],
      [{ allowHosts: ['http://app'] }, /^allowHosts: .* without scheme or port/],
      [{ host: 'here' }, /^host: "here" is not an IP address/],
      [{ restPort: 70_000 }, /^restPort: must be 1 to 65535/],
    ] as const
    for (const [options, message] of refusals) {
      await assert.rejects(testCluster(options as object), { name: 'RangeError', message })
    }
  })

  it('refuses a move that is none, and a second one at the same time', async (t) => {
    const { schedd, clock } = await startRecordingCluster(t)
    await assert.rejects(clock.advance('30'), /duration: "30" has no unit; write 30s/)
    await assert.rejects(clock.advance(-1), /duration: -1 is not a duration/)
    await assert.rejects(clock.advance('3000000d'), /duration: .* (9999|not a duration)/)
    await assert.rejects(clock.advanceTo(startMs - 1), /^RangeError: time: .* never goes back/)
    await assert.rejects(
      schedd.handle('/hooks', () => {}),
      /url: "\/hooks" is not a URL/,
    )
    assert.equal(clock.now().getTime(), startMs)
    const answer = (): Promise<void> => assert.rejects(busy.clock.advance('1d'), /already/)
    const busy = await startRecordingCluster(t, { answer })
    await busy.client.createTask({ taskId: 'a', delayMs: 1, webhook: app, ...oneAttempt })
    await busy.clock.advance(1)
    assert.equal((await busy.client.getTask('a')).state, 'COMPLETED')
  })

  it('says that a port is taken, and has it free again once it is closed', async () => {
    await using first = await testCluster()
    const restPort = Number(new URL(first.url).port)
    await assert.rejects(testCluster({ restPort }), { message: /^port \d+ is in use/ })
    await first.close()
    await using second = await testCluster({ restPort })
    assert.equal(second.url, first.url)
  })

  it('closes in the middle of an advance that waits for a handler', async (t) => {
    const { promise: called, resolve } = Promise.withResolvers<Request>()
    const answer = (request: Request): Promise<void> => new Promise(() => resolve(request))
    const { schedd, client, clock } = await startRecordingCluster(t, { answer })
    await client.createTask({ delayMs: 1, webhook: app })
    const advance = assert.rejects(clock.advance('1d'), /the test cluster is closed/)
    const aborted = once((await called).signal, 'abort')
    await Promise.all([schedd.close(), advance, aborted])
    await assert.rejects(clock.advance('1d'), /the test cluster is closed/)
  })
})
