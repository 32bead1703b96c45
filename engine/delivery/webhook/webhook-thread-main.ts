// The thread that sends a node's webhooks.
// Owns: receiving orders, and telling what came of them.  Does not: know tasks, shards or leases.

import { parentPort, workerData } from 'node:worker_threads'
import { assert, defined } from '#base/assert'
import { clockSince } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { RunningAttempt, WebhookAttempt } from '../attempt.ts'
import { SessionDeadline } from '../lease-deadline.ts'
import {
  attemptOfFields,
  type FromThread,
  type Order,
  pack,
  type ReportFields,
  reportFieldsOf,
  type StartFields,
  type ThreadOptions,
  type ToThread,
  unpack,
} from './thread-messages.ts'
import { ToldSecrets } from './thread-secrets.ts'
import { createWebhookExecutor } from './webhook.ts'

const port = defined(parentPort ?? undefined, 'this file is the first of a thread')
const { monotonicZeroMs, reportKey, ...settings } = workerData as ThreadOptions

const secrets = new ToldSecrets()
const trusts = new Map<number, SessionDeadline>()
const running = new SlotMap<number, RunningAttempt>()
// The main thread's time: trust is counted by it.
const clock = clockSince(monotonicZeroMs)
/** By the clock that the node keeps; told with every order. */
let wallZeroMs = 0
/** Who is so near to it shows the time to the millisecond, as all processes of the machine do. */
const nearMs = 100

/**
 * Signatures and moments are by the clock that the node keeps near to the majority's: receivers
 * refuse what is signed by one that has jumped.
 */
function wallMs(): number {
  const ownMs = clock.wallMs()
  const keptMs = clock.monotonicMs() + wallZeroMs
  return Math.abs(ownMs - keptMs) < nearMs ? ownMs : Math.floor(keptMs)
}

const executor = createWebhookExecutor({
  ...settings,
  clock: { ...clock, wallMs },
  secrets,
  reportTokens: new ReportTokens({
    derive: () => reportKey,
    deriveAll: () => (reportKey === undefined ? [] : [reportKey]),
  }),
})
let reports: ReportFields[] = []

port.on('message', (message: ToThread) => {
  const { orders, trusts: newTrusts, secrets: facts, stopWithinMs } = message
  wallZeroMs = message.wallZeroMs
  for (const [number, shared] of newTrusts) trusts.set(number, new SessionDeadline(shared))
  for (const fact of facts) secrets.learn(fact)
  for (const order of unpack<Order>(orders)) {
    if (order.length === 2) running.get(order[0])?.cut(order[1])
    else start(order)
  }
  if (stopWithinMs !== undefined) void stop(stopWithinMs)
})

function start(fields: StartFields): void {
  const [run] = fields
  running.set(
    run,
    executor.start(trusted(attemptOfFields(fields), fields), (report) => {
      running.delete(run)
      // What ends in one turn of the loop is told together.
      if (reports.push(reportFieldsOf(run, report)) === 1) setImmediate(flush)
    }),
  )
}

function trusted(attempt: WebhookAttempt, [, number, run]: StartFields): WebhookAttempt {
  if (number === 0) return attempt
  const session = trusts.get(number)
  assert(session !== undefined, 'a trust is known before it is referred to')
  return { ...attempt, trust: { session, run } }
}

function flush(): void {
  if (reports.length > 0) tell(false)
}

function tell(isStopped: boolean): void {
  const packed = pack(reports)
  reports = []
  const message: FromThread = { reports: packed, isStopped }
  port.postMessage(message, [packed.buffer])
}

async function stop(graceMs: number): Promise<void> {
  await executor.stop(graceMs)
  tell(true)
  port.close()
}
