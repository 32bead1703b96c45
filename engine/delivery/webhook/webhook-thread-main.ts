// The entry point of the webhook thread. It starts and aborts attempts as the main thread orders,
// and posts their reports back.

import { flushCompileCache } from 'node:module'
import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { assert, defined } from '#base/assert'
import { clockSince } from '#base/clock'
import { SlotMap } from '#base/slot-map'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { RunningAttempt } from '../attempt.ts'
import { type LeaseDeadline, SessionDeadline } from '../lease-deadline.ts'
import {
  fromStartFields,
  type FromThread,
  type Order,
  pack,
  type ReportFields,
  toReportFields,
  type StartFields,
  type ThreadOptions,
  type ToThread,
  unpack,
} from './thread-messages.ts'
import { ReceivedSecrets } from './thread-secrets.ts'
import { WebhookExecutor } from './webhook.ts'

const port = defined(parentPort ?? undefined, 'this file is the first of a thread')
const { monotonicZeroMs, reportKey, ...settings } = workerData as ThreadOptions

// A thread that is terminated would never save its compiled code.
flushCompileCache()
lowerThreadPriority()

const secrets = new ReceivedSecrets()
const deadlines = new Map<number, SessionDeadline>()
const running = new SlotMap<number, RunningAttempt>()
// Lease deadlines are on the main thread's monotonic clock.
const clock = clockSince(monotonicZeroMs)
/**
 * The offset from the monotonic clock to the node's quorum-bounded clock, which stays close to the
 * time of a majority of nodes. Every message updates it.
 */
let wallZeroMs = 0
/**
 * While the machine's own clock is this close to the quorum-bounded clock, it is used instead, so
 * that times agree with other processes on the machine.
 */
const nearMs = 100

/**
 * Returns the wall time. It follows the quorum-bounded clock if the machine's clock has jumped,
 * because receivers reject signatures with a wrong timestamp.
 */
function wallMs(): number {
  const ownMs = clock.wallMs()
  const boundedMs = clock.monotonicMs() + wallZeroMs
  return Math.abs(ownMs - boundedMs) < nearMs ? ownMs : Math.floor(boundedMs)
}

const executor = new WebhookExecutor({
  ...settings,
  clock: { ...clock, wallMs },
  secrets,
  onPoolChange: emitSoon,
  reportTokens: new ReportTokens({
    derive: () => reportKey,
    deriveAll: () => (reportKey === undefined ? [] : [reportKey]),
  }),
})
let reports: ReportFields[] = []
let lastRun = 0
/**
 * While other attempts are running, reports are batched for this long, because each message wakes
 * the main thread.
 */
const gatherMs = 2
let gathering: NodeJS.Timeout | undefined

// Reports that were gathered before a crash are still passed on, to avoid duplicates.
process.on('uncaughtExceptionMonitor', () => emitReports(false))

port.on('message', (message: ToThread) => {
  const { orders, deadlines: newDeadlines, secrets: updates, stopWithinMs } = message
  wallZeroMs = message.wallZeroMs
  for (const [number, shared] of newDeadlines) deadlines.set(number, new SessionDeadline(shared))
  for (const update of updates) secrets.applyUpdate(update)
  for (const order of unpack<Order>(orders)) {
    if (order.length === 2) running.get(order[0])?.cut(order[1])
    else start(order)
  }
  if (message.wantsPoolReport) emitSoon()
  if (message.limits !== undefined) executor.configure(message.limits)
  if (message.expected !== undefined) executor.connectAhead(message.expected)
  if (message.abandoned !== undefined) executor.closeUnused(message.abandoned)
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
  const run = fields[0]
  lastRun = run
  running.set(
    run,
    executor.start(fromStartFields(fields, deadlineOf(fields[1], fields[2])), (report) => {
      running.delete(run)
      reports.push(toReportFields(run, report))
      if (running.size === 0) emitReports(false)
      else emitSoon()
    }),
  )
}

function deadlineOf(number: number, run: number): LeaseDeadline | undefined {
  if (number === 0) return undefined
  const session = deadlines.get(number)
  assert(session !== undefined, 'a session deadline is sent before its first use')
  return session.lease(run)
}

function emitSoon(): void {
  gathering ??= setTimeout(emitReports, gatherMs, false)
}

function emitReports(isStopped: boolean): void {
  clearTimeout(gathering)
  gathering = undefined
  const packed = pack(reports)
  reports = []
  const message: FromThread = {
    reports: packed,
    pool: executor.connections.takeReport(),
    lastRun,
    isStopped,
  }
  port.postMessage(message, [packed.buffer])
}

async function stop(graceMs: number): Promise<void> {
  await executor.stop(graceMs)
  emitReports(true)
  port.close()
}
