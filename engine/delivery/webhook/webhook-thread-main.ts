// Entry point of the webhook thread: runs the main thread's orders and posts the reports back.

import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { assert, defined } from '#base/assert'
import { clockSince } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { RunningAttempt } from '../attempt.ts'
import { type LeaseDeadline, SessionDeadline } from '../lease-deadline.ts'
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
import { ReceivedSecrets } from './thread-secrets.ts'
import { createWebhookExecutor } from './webhook.ts'

const port = defined(parentPort ?? undefined, 'this file is the first of a thread')
const { monotonicZeroMs, reportKey, ...settings } = workerData as ThreadOptions

lowerThreadPriority()

const secrets = new ReceivedSecrets()
const deadlines = new Map<number, SessionDeadline>()
const running = new SlotMap<number, RunningAttempt>()
// Lease deadlines are on the main thread's monotonic clock.
const clock = clockSince(monotonicZeroMs)
/** Offset of the node's quorum-bounded clock; updated with every message. */
let wallZeroMs = 0
/** Within this distance the machine's own clock is used, which its other processes also see. */
const nearMs = 100

/** Follows the quorum-bounded clock: receivers refuse signatures from a clock that jumped. */
function wallMs(): number {
  const ownMs = clock.wallMs()
  const boundedMs = clock.monotonicMs() + wallZeroMs
  return Math.abs(ownMs - boundedMs) < nearMs ? ownMs : Math.floor(boundedMs)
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
/** Reports wait this long for those of running attempts: each message wakes the main thread. */
const gatherMs = 2
let gathering: NodeJS.Timeout | undefined

port.on('message', (message: ToThread) => {
  const { orders, deadlines: newDeadlines, secrets: updates, stopWithinMs } = message
  wallZeroMs = message.wallZeroMs
  for (const [number, shared] of newDeadlines) deadlines.set(number, new SessionDeadline(shared))
  for (const update of updates) secrets.learn(update)
  for (const order of unpack<Order>(orders)) {
    if (order.length === 2) running.get(order[0])?.cut(order[1])
    else start(order)
  }
  if (message.limits !== undefined) executor.configure(message.limits)
  if (stopWithinMs !== undefined) void stop(stopWithinMs)
})

/**
 * Where cores are scarce, a client's call on the main thread should run before a burst of webhooks.
 * Five steps of niceness give this thread a third of the main thread's weight, and cost nothing
 * while a core is free. Only Linux has a priority for each thread.
 */
function lowerThreadPriority(): void {
  if (process.platform !== 'linux') return
  try {
    setPriority(Math.min(getPriority() + 5, 19))
  } catch {
    // A sandbox may refuse the call. Webhooks work at any priority.
  }
}

function start(fields: StartFields): void {
  const [run] = fields
  running.set(
    run,
    executor.start(attemptOfFields(fields, deadlineOf(fields)), (report) => {
      running.delete(run)
      reports.push(reportFieldsOf(run, report))
      if (running.size === 0) emitReports(false)
      else gathering ??= setTimeout(emitReports, gatherMs, false)
    }),
  )
}

function deadlineOf([, number, run]: StartFields): LeaseDeadline | undefined {
  if (number === 0) return undefined
  const session = deadlines.get(number)
  assert(session !== undefined, 'a session deadline is sent before its first use')
  return { session, run }
}

function emitReports(isStopped: boolean): void {
  clearTimeout(gathering)
  gathering = undefined
  const packed = pack(reports)
  reports = []
  const message: FromThread = { reports: packed, isStopped }
  port.postMessage(message, [packed.buffer])
}

async function stop(graceMs: number): Promise<void> {
  await executor.stop(graceMs)
  emitReports(true)
  port.close()
}
