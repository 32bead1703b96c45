// Tests receivers that answer 202 and report their result later. A failure means that the task is
// completed or sent again while the receiver is still working.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { buildAttempt, httpServer, report, testExecutor } from '../testing/test-servers.ts'
import type { WebhookExecutorOptions } from './webhook.ts'

const reportTokens = {
  create: ({ key, token }: { key: string; token: number }) => `${key}/${token}`,
}

async function answered(
  t: TestContext,
  headers: Record<string, string>,
  options: Partial<WebhookExecutorOptions> = { reportTokens },
) {
  let token: unknown
  const server = await httpServer(t, (request, response) => {
    token = request.headers['task-report-token']
    response.writeHead(202, headers).end('thanks')
  })
  const got = await report(testExecutor(t, options), buildAttempt(server.url))
  return { ...got, token }
}

test('an answer 202 that names a time hands the attempt over, a plain one does not', async (t) => {
  const { outcome, backoffMs, token } = await answered(t, { 'task-report-within': '90' })
  assert.deepEqual([outcome, backoffMs, token], ['ACCEPTED', 90_000, 'default/task-1/7'])
  const long = await answered(t, { 'task-report-within': '99999999' })
  assert.equal(long.backoffMs, 7 * 86_400_000, 'a week at most')
  assert.equal((await answered(t, {})).outcome, 'SUCCEEDED')
})

test('a receiver that has taken the work is never sent it again, however it says so', async (t) => {
  const hourMs = 3_600_000
  const spans = {
    '1.5': 1_500,
    ' 90s': 90_000,
    '0.2': 1_000,
    soon: hourMs,
    '0': hourMs,
    '-1': hourMs,
  }
  for (const [within, ms] of Object.entries(spans)) {
    const { outcome, backoffMs } = await answered(t, { 'task-report-within': within })
    assert.deepEqual([outcome, backoffMs], ['ACCEPTED', ms], within)
  }
  // Without a token the receiver cannot report, so the task can be neither completed nor safely
  // retried.
  const tokenless = await answered(t, { 'task-report-within': '90' }, {})
  assert.deepEqual([tokenless.outcome, tokenless.token], ['FAILED_PERMANENT', undefined])
  assert.match(tokenless.error, /secrets\.keyFile/)
})
