// Builds the context for a test that calls a job's handler directly, without a cluster. Unlike an
// object literal, such a test keeps working when the context gains a member.

import { systemClock } from '#base/clock'
import { parseExactJson, stringifyExactJson } from '#proto/read'
import type { AwaitedJobs, JobContext, Steps, WorkerContext, WorkerTask } from '#sdk'
import { testWorkerContext } from './worker-context.ts'

/** Replaces members of a job's context. `task`, `step` and `awaited` may be given in part. */
export interface JobContextOverrides<Transaction = undefined>
  extends Partial<Omit<JobContext<Transaction>, 'task' | 'step' | 'awaited'>> {
  readonly task?: Partial<WorkerTask>
  readonly step?: Partial<Steps>
  readonly awaited?: Partial<AwaitedJobs>
}

/**
 * Returns the context of a job's first attempt, as {@link testWorkerContext} does for a worker.
 * Its steps store nothing: `step.run` calls its function once and passes on its error, a sleep ends
 * at once, and a wait times out. Whatever creates another job rejects, unless it is overridden.
 */
export function testJobContext<Transaction = undefined>(
  overrides: JobContextOverrides<Transaction> = {},
): JobContext<Transaction> {
  const { task, step, awaited, transaction, start = refuse('start'), ...others } = overrides
  const worker = testWorkerContext(others)
  return {
    ...worker,
    task: { ...buildTask(worker), ...task },
    transaction: transaction as Transaction,
    start,
    // The class has a private member, so no other object has its type.
    awaited: { ...nothingAwaited, ...awaited } as AwaitedJobs,
    step: { ...buildSteps(worker), ...step },
  }
}

function refuse(member: string): () => Promise<never> {
  const fix = 'give it to testJobContext, or run the job in a testCluster'
  return () => Promise.reject(new Error(`${member} needs a cluster: ${fix}`))
}

async function* listNothing(): AsyncGenerator<never, void, undefined> {}

const nothingAwaited: Pick<AwaitedJobs, keyof AwaitedJobs> = {
  total: 0,
  completed: 0,
  failed: 0,
  cancelled: 0,
  unfinished: 0,
  results: listNothing,
  failures: listNothing,
  result: refuse('awaited.result'),
}

function buildSteps({ idempotencyKey, lastAttempt }: WorkerContext): Steps {
  let count = 0
  return {
    async run(_name, work) {
      const step = { idempotencyKey: `${idempotencyKey}-${++count}`, attemptNumber: 1, lastAttempt }
      // A real step answers with what it has stored, so a Date comes back as a string here too.
      const json = stringifyExactJson(await work(step))
      return json === undefined ? (undefined as never) : (parseExactJson(json) as never)
    },
    sleep: () => Promise.resolve(),
    waitFor: () => Promise.resolve(undefined),
    call: refuse('step.call'),
    enqueue: refuse('step.enqueue'),
  }
}

function buildTask({ idempotencyKey, attemptNumber }: WorkerContext): WorkerTask {
  const now = new Date(systemClock.wallMs())
  return {
    namespace: 'default',
    taskId: idempotencyKey,
    queue: 'default',
    state: 'RUNNING',
    deliveryGuarantee: 'AT_LEAST_ONCE',
    contentType: 'application/json',
    payload: undefined,
    payloadBytes: new Uint8Array(0),
    createTime: now,
    updateTime: now,
    scheduleTime: now,
    startTime: now,
    lastStartTime: now,
    attemptCount: attemptNumber,
    version: 1,
    shard: 1,
    priority: 0,
    missedCount: 0,
    snoozeCount: 0,
    redriveCount: 0,
    eventCount: 0,
    etag: '',
    orderingKey: '',
    concurrencyKey: '',
    triggerSource: '',
    labels: {},
    metadata: {},
    callbacks: [],
    blockedBy: [],
    retry: undefined,
    startDeadlineMs: undefined,
    attemptTimeoutMs: undefined,
    retentionMs: undefined,
    dedupe: undefined,
    jitter: undefined,
    fairness: undefined,
    traceContext: undefined,
    nextAttemptTime: undefined,
    inFlightAttempt: undefined,
    lastError: undefined,
    endTime: undefined,
    endReason: undefined,
    scheduleId: undefined,
    nominalTime: undefined,
    skipReason: undefined,
    deadLetterReason: undefined,
    firstMissedTime: undefined,
    result: undefined,
    expireTime: undefined,
    parent: undefined,
    awaited: undefined,
    started: undefined,
    webhook: undefined,
    message: undefined,
    worker: undefined,
  }
}
