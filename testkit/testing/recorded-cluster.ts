// A test cluster that records the webhooks to one URL, and is closed with its test.

import type { TestContext } from 'node:test'
import { type TestCluster, testCluster, type TestClusterOptions } from '../index.ts'
import { shardsOption } from '../settings.ts'
import type { WebhookHandler } from '../types.ts'

export const app = 'https://app.example.com/hooks'
export const startMs: number = Date.UTC(2030, 0, 1)
export const hourMs = 3_600_000
export const dayMs: number = 24 * hourMs

interface Recorded extends Pick<TestCluster, 'client' | 'clock'> {
  readonly schedd: TestCluster
  readonly calls: readonly { readonly id: string; readonly time: Date }[]
  /** Returns the times of the calls, in milliseconds after `startMs`. */
  readonly times: () => number[]
}

interface RecordingOptions extends TestClusterOptions {
  readonly answer?: WebhookHandler
  readonly shards?: number
}

/** Starts sixteen shards, as an installed cluster has. Tests of jobs, workers and limits use it. */
export function startShardedCluster(
  t: TestContext,
  options: RecordingOptions = {},
): Promise<Recorded> {
  return startRecordingCluster(t, { shards: 16, ...options })
}

export async function startRecordingCluster(
  t: TestContext,
  { answer, shards, ...options }: RecordingOptions = {},
): Promise<Recorded> {
  // The long `attemptWait` makes the clock wait for every handler, however slow the machine is.
  const defaults = { startTime: startMs, attemptWait: '1h', [shardsOption]: shards } as const
  const schedd = await testCluster({ ...defaults, ...options })
  t.after(() => schedd.close())
  const { client, clock } = schedd
  const calls: { id: string; time: Date }[] = []
  await schedd.handle(app, (request) => {
    calls.push({ id: request.headers.get('idempotency-key') ?? '', time: clock.now() })
    return answer?.(request)
  })
  const times = (): number[] => calls.map(({ time }) => time.getTime() - startMs)
  return { schedd, client, clock, calls, times }
}
