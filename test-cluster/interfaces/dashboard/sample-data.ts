// Sample data of a small shop for the dashboard's tests. Most tasks succeed, some wait, and two
// receivers are broken.

import { NonRetryableError, type SchedulerClient, Worker, type WorkerTask } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type Answer, startReceiver } from '#test-cluster/rig/receiver/receiver'
import type { DashboardFixture } from './support.ts'

export interface Sample {
  /** A receiver that responds with 500. It has 12 dead letters named `invoice-…`. */
  readonly billingUrl: string
  /** A receiver that resets connections. Its 8 tasks, `sync-contact-…`, are waiting for a retry. */
  readonly crmUrl: string
  /** Makes both receivers respond with 200. */
  readonly repair: () => void
}

const minuteMs = 60_000

/** Fills the namespace `default`, adds the namespace `staging`, and waits for the failures. */
export async function seed(
  shown: Pick<DashboardFixture, 't' | 'client' | 'receiver'>,
): Promise<Sample> {
  const { t, client, receiver } = shown
  let isRepaired = false
  const broken = async (answer: Answer): Promise<string> => {
    const server = await startReceiver({ respond: () => (isRepaired ? {} : answer) })
    t.after(() => server.close())
    return server.url
  }
  const body = '{"error":"template invoice-v2 not found"}'
  const billingUrl = `${await broken({ status: 500, body })}invoices/render`
  const crmUrl = `${await broken({ reset: 'all' })}contacts/sync`
  await client.call('CreateNamespace', { namespace: { namespace: 'staging' } })
  for (const [queueId, maxDispatchesPerSecond] of [
    ['mail', 50],
    ['billing', 20],
    ['crm', 0],
  ] as const) {
    await client.call('CreateQueue', { queue: { queueId, rateLimit: { maxDispatchesPerSecond } } })
  }
  const some = (prefix: string, count: number, fields: (i: number) => object) =>
    Array.from({ length: count }, (_, i) => ({
      taskId: `${prefix}-${1_001 + i}`,
      webhook: `${receiver.url}mail/send`,
      queue: 'mail',
      payload: { customer: 4_200 + i, locale: 'de-CH' },
      delayMs: 0,
      ...fields(i),
    }))
  await client.batchCreateTasks([
    ...some('welcome', 40, () => ({ labels: { team: 'growth' } })),
    ...some('cart-reminder', 30, (i) => ({ delayMs: (20 + 17 * i) * minuteMs })),
    ...some('invoice', 12, () => ({
      queue: 'billing',
      webhook: billingUrl,
      retry: { maxAttempts: 1 },
    })),
    ...some('sync-contact', 8, () => ({
      queue: 'crm',
      webhook: crmUrl,
      retry: { minBackoffMs: 30 * minuteMs },
    })),
  ])
  await addSchedules(client, receiver.url)
  await eventually('the dead letters', async () => {
    const { deadLetters } = await client.call('ListDeadLetters', {})
    return deadLetters.length >= 12 || `${deadLetters.length} of 12`
  })
  return { billingUrl, crmUrl, repair: () => void (isRepaired = true) }
}

/**
 * Declares the application `photos`, and runs a worker for all its jobs but `export-album` until
 * the test ends. Of 8 tasks of `thumbnail`, 2 have failed. Three tasks of `export-album` wait.
 */
export async function seedJobs({
  t,
  client,
}: Pick<DashboardFixture, 't' | 'client'>): Promise<void> {
  const media = {
    queue: 'media',
    retryPolicy: { maxAttempts: 2 },
    attemptTimeout: { seconds: 600 },
  }
  const input = { type: 'object', properties: { file: { type: 'string' } }, required: ['file'] }
  const scan = {
    scheduleId: 'photos:scan-library',
    spec: { cron: ['0 2 1 1 *'] },
    taskTemplate: { target: { worker: { handler: 'scan-library' } } },
  }
  await client.call('DeclareApplication', {
    application: 'photos',
    revision: 'first',
    resources: [
      { queue: { queueId: 'media', rateLimit: { maxConcurrentDispatches: 1 } } },
      { schedule: scan },
    ],
    jobs: [
      { jobId: 'export-album' },
      { jobId: 'scan-library' },
      { jobId: 'thumbnail', taskTemplate: media, inputSchema: JSON.stringify(input) },
    ],
  })
  const thumbnail = ({ payload: { file } }: WorkerTask<{ file: string }>): void => {
    if (file.endsWith('.heic')) throw new NonRetryableError(`unsupported format in /photos/${file}`)
  }
  const handlers = { thumbnail, 'scan-library': () => {} }
  const quiet = { onHandlerError() {}, onError() {} }
  const worker = new Worker({ client, queues: ['default', 'media'], handlers, ...quiet })
  await worker.start()
  t.after(() => worker.stop({ deadlineMs: 0 }))
  const files = ['beach.heic', 'party.heic', ...Array.from({ length: 6 }, (_, at) => `${at}.jpg`)]
  for (const file of files) {
    const { taskId } = await client.createTask({
      worker: { handler: 'thumbnail' },
      payload: { file },
    })
    await client.waitTask(taskId)
  }
  await client.batchCreateTasks([1, 2, 3].map(() => ({ worker: { handler: 'export-album' } })))
}

async function addSchedules(client: SchedulerClient, url: string): Promise<void> {
  const crons = {
    'nightly-backup': '0 2 * * *',
    'daily-digest': '30 7 * * 1-5',
    'refresh-exchange-rates': '*/15 * * * *',
    'monthly-statements': '0 6 1 * *',
    'expire-sessions': '5 * * * *',
  }
  for (const [scheduleId, cron] of Object.entries(crons)) {
    const task = { webhook: `${url}jobs/${scheduleId}` }
    await client.createSchedule({ scheduleId, cron: [cron], timeZone: 'Europe/Zurich', task })
  }
}
