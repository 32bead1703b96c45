// Tests receivers that answer 202 and report their result later. A report must count exactly once,
// even after the sending leader has died, and never under an old token.

import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { type SchedulerClient, SchedulerError } from '#sdk'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

interface Sent {
  readonly taskId: string
  readonly attempt: number
  readonly token: string
}

/** Starts a receiver that answers every request with 202 and records its report token. */
async function slowReceiver(
  t: TestContext,
  options: {
    readonly withinS: (sent: Sent) => number
    /** Runs before the receiver answers. */
    readonly work: (sent: Sent) => Promise<void>
  },
) {
  const sent: Sent[] = []
  const server = createServer((request, response) => {
    const header = (name: string): string => String(request.headers[name])
    const taskId = header('idempotency-key')
    const attempt = Number(header('task-attempt'))
    const one = { taskId, attempt, token: header('task-report-token') }
    sent.push(one)
    request.resume().on('end', () => {
      const headers = { 'task-report-within': String(options.withinS(one)) }
      options.work(one).then(
        () => response.writeHead(202, headers).end(),
        () => response.writeHead(500).end(),
      )
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, sent }
}

const arrivalAt = (sent: readonly Sent[], taskId: string, attempt: number): Promise<Sent> =>
  eventually(`attempt ${attempt} of ${taskId}`, async () => {
    const isIt = (one: Sent): boolean => one.taskId === taskId && one.attempt === attempt
    return sent.find(isIt) ?? 'it has not come'
  })

/**
 * Waits until the attempt has the deadline that the receiver requested, which shows that the 202
 * was recorded.
 */
const handedOver = (client: SchedulerClient, taskId: string): Promise<true> =>
  eventually(`${taskId} is its receiver's`, async () => {
    const { inFlightAttempt } = await client.getTask(taskId)
    const endsMs = inFlightAttempt?.deadlineTime?.getTime() ?? 0
    return endsMs > Date.now() + 600_000 || 'it is still its sender’s'
  })

async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
    return 'ok'
  } catch (error) {
    if (error instanceof SchedulerError) return error.code
    throw error
  }
}

// If this broke, work that takes hours would be repeated with each failover, or recorded twice.
test('a report counts after its sender died, and a late one if the retry fails', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { shards: 1 } })
  const receiver = await slowReceiver(t, {
    // Only the first attempt is given up: the second one has all the time that it needs.
    withinS: ({ taskId, attempt }) => (taskId === 'silent' && attempt === 1 ? 2 : 3_600),
    work: async ({ taskId, token }) => {
      if (taskId === 'hasty') await client.reports.complete(token)
    },
  })
  const send = (taskId: string): Promise<unknown> =>
    client.createTask({
      taskId,
      webhook: receiver.url,
      attemptTimeoutMs: 2_000,
      retry: { minBackoffMs: 100, maxBackoffMs: 100, maxAttempts: 3 },
    })
  const arrived = (taskId: string, attempt: number): Promise<Sent> =>
    arrivalAt(receiver.sent, taskId, attempt)

  await Promise.all(['long-1', 'long-2', 'cancelled'].map(send))
  const first = await arrived('long-1', 1)
  const second = await arrived('long-2', 1)
  const cancelled = await arrived('cancelled', 1)
  await Promise.all(['long-1', 'long-2', 'cancelled'].map((id) => handedOver(client, id)))

  const [shard] = (await client.shardMap()).shards
  const leader = shard?.leaderNodeId ?? 0
  await cluster.process(leader).kill()
  const { withinMs } = await client.reports.goesOn(second.token, { progress: 'half' })
  assert.ok(withinMs > 3_000_000, `${withinMs} ms are left`)
  await client.reports.complete(first.token, { pages: 12 })
  const done = await client.getTask('long-1')
  assert.deepEqual([done.state, done.attemptCount], ['COMPLETED', 1])
  const { data } = await client.getTaskResult('long-1')
  assert.equal(Buffer.from(data).toString(), '{"pages":12}')
  await client.reports.complete(first.token, { pages: 12 })

  await client.cancelTask('cancelled')
  assert.equal((await client.reports.goesOn(cancelled.token)).isCancelled, true)
  assert.equal(await codeOf(client.reports.complete(cancelled.token)), 'STALE_LEASE')

  await send('silent')
  const late = await arrived('silent', 1)
  const next = await arrived('silent', 2)
  // The late success is kept, but completes the task only when the second attempt has ended.
  assert.equal(await codeOf(client.reports.complete(late.token)), 'STALE_LEASE')
  await client.reports.fail(next.token, { message: 'no paper', permanent: true })
  assert.equal((await client.getTask('silent')).state, 'COMPLETED')
  const attempts = await client.listAttempts('silent')
  assert.deepEqual(
    attempts.map(({ outcome }) => outcome),
    ['SUCCEEDED', 'FAILED_PERMANENT'],
  )

  // This receiver reports before it answers, so its answer must change nothing.
  await send('hasty')
  await client.waitTask('hasty')
  const hasty = await client.getTask('hasty')
  assert.deepEqual([hasty.state, hasty.attemptCount], ['COMPLETED', 1])

  await cluster.restart(leader)
  await client.reports.complete(second.token)
  assert.equal((await client.getTask('long-2')).attemptCount, 1)
  const once = receiver.sent.filter(({ taskId }) => /^(long|hasty)/.test(taskId))
  assert.equal(once.length, 3, 'nothing that was reported is sent again')
  assert.equal(await codeOf(client.reports.complete(`${second.token}x`)), 'INVALID_ARGUMENT')
})
