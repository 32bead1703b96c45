// The basic fixtures of the cluster tests: real node processes, a client and a webhook receiver,
// which are all stopped when the test ends. It also has helpers for waiting.

import { rmSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { SchedulerClient, type SchedulerClientOptions } from '#sdk'
import { type ClusterOptions, ProcessCluster } from '#cli/local-cluster'
import { type Receiver, type ReceiverOptions, startReceiver } from './receiver/receiver.ts'
import { hasPassed, keepLogsOnFailure } from './node-logs.ts'

/** With `SCHEDD_TEST_KEEP=1`, the files of a failed test are kept. */
const keepFiles = process.env['SCHEDD_TEST_KEEP'] === '1'

export interface FixtureOptions {
  readonly cluster?: ClusterOptions
  readonly client?: Partial<SchedulerClientOptions>
  readonly receiver?: ReceiverOptions
}

export interface Fixture {
  readonly cluster: ProcessCluster
  readonly client: SchedulerClient
  readonly receiver: Receiver
}

/** Starts a cluster, a connected client and a receiver. */
export async function startFixture(t: TestContext, options: FixtureOptions = {}): Promise<Fixture> {
  const cluster = await clusterFor(t, options.cluster)
  const receiver = await startReceiver(options.receiver)
  t.after(() => receiver.close())
  await cluster.start()
  const client = clientFor(t, cluster, options.client)
  await client.connect()
  return { cluster, client, receiver }
}

/** Creates a cluster without starting it. It is killed when the test ends. */
export async function clusterFor(
  t: TestContext,
  options?: ClusterOptions,
): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.create(options)
  keepLogsOnFailure(t, cluster.processes)
  t.after(async () => {
    const keeps = keepFiles && !hasPassed(t)
    for (const process of cluster.processes) process.signal('SIGCONT')
    // Simply kill the nodes. Graceful shutdown has its own test.
    await cluster.killAll()
    if (!keeps) rmSync(cluster.directory, { recursive: true, force: true })
  })
  return cluster
}

export function clientFor(
  t: TestContext,
  cluster: ProcessCluster,
  options: Partial<SchedulerClientOptions> = {},
): SchedulerClient {
  const client = new SchedulerClient({ endpoints: cluster.endpoints, ...options })
  t.after(() => client.close())
  return client
}

/**
 * Polls `ask` until it returns something other than a string. A string explains why the condition
 * does not hold yet, and the last one appears in the timeout error.
 */
export async function eventually<T>(
  what: string,
  ask: () => Promise<T | string>,
  options: { readonly timeoutMs?: number; readonly everyMs?: number } = {},
): Promise<T> {
  const { timeoutMs = 30_000, everyMs = 50 } = options
  const untilMs = performance.now() + timeoutMs
  for (;;) {
    const answer = await ask()
    if (typeof answer !== 'string') return answer
    if (performance.now() > untilMs) throw new Error(`${what}: ${answer} after ${timeoutMs} ms`)
    await new Promise((resolve) => setTimeout(resolve, everyMs))
  }
}

/** Retries while the error matches `refusal`, because a node may learn of a change late. */
export function retryWhileRefused<T>(refusal: RegExp, ask: () => Promise<T>): Promise<T> {
  return eventually(`an answer other than ${refusal}`, () =>
    ask().catch((error: Error) => {
      if (refusal.test(error.message)) return error.message
      throw error
    }),
  )
}

/** Rejects if `promise` takes longer than `ms`. Use it for events that a bug could prevent. */
export async function within<T>(ms: number, what: string, promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} did not happen within ${ms} ms`)), ms)
  })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}
