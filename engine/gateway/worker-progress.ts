// Converts a worker's progress report and log lines to an update of its lease, called a touch.
// Oversized or malformed parts are truncated or dropped, because rejecting the report would cost
// the worker its lease.

import { durationMs } from '#engine/kernel/wire-time'
import type { HeldTask, TouchedTask } from '#engine/dispatch/workers/work-calls'
import { type AttemptOutput, cutText, limits, type LogLine, keepNewestLines } from '#machine'
import type { MessageOutputs } from '#proto'
import type { WorkerGateway } from './gateway.ts'
import { parseLogLine } from '#engine/api/request/log-input'

type WireProgress = Partial<MessageOutputs['AttemptProgress']>

const progressBytesMax = 1_024
const runningStepsMax = 10
const stepNameCharsMax = 256
/** If more unnumbered lines of one report are dropped, the gap in the log shows only this many. */
const countedLinesMax = 10_000

export function buildProgressTouch(
  { key, token, byReceiver }: HeldTask,
  report: WireProgress | null | undefined,
  nowMs: number,
): TouchedTask {
  const touch = { key, token, started: true, ...(byReceiver && { byReceiver }) }
  if (!report) return touch
  const [done, total] = [sanitizeAmount(report.done), sanitizeAmount(report.total)]
  // Keep one line more than fits. The state machine then sees the overflow and drops the older
  // stored lines too, which avoids a gap in the middle of the log.
  const sent = report.log ?? []
  const lines = sent.slice(-limits.logLinesMax).map((line) => parseLogLine(line, nowMs))
  const kept = keepNewestLines(lines, limits.logCharsMax + limits.logLineCharsMax)
  const log = withDroppedLines(kept, sent.length - kept.length)
  const progress = truncateProgress(report.progress ?? '')
  const steps = parseRunningSteps(report, nowMs)
  if (done === 0 && total === 0 && log.length === 0 && !steps) return { ...touch, progress }
  const hasProgress = progress !== '' || done !== 0 || total !== 0
  const output = { done, total, log, ...(steps && { steps }) }
  return { ...touch, ...(hasProgress && { progress }), output }
}

function parseRunningSteps(
  { runningSteps = [] }: WireProgress,
  nowMs: number,
): AttemptOutput['steps'] {
  if (runningSteps.length === 0) return undefined
  return runningSteps.slice(0, runningStepsMax).map(({ name, runTime }) => {
    const runMs = durationMs(runTime) ?? 0
    const startedAtMs = runMs > 0 && runMs < nowMs ? nowMs - runMs : nowMs
    return { name: cutText(name, stepNameCharsMax).toWellFormed(), startedAtMs }
  })
}

/**
 * Sends an attempt's final progress. Call it right before reporting the outcome, so that both go
 * into the same Raft log entry in this order.
 */
export function recordLastProgress(
  gateway: WorkerGateway,
  held: HeldTask,
  report: WireProgress | null | undefined,
): void {
  if (!report) return
  const touch = {
    ...buildProgressTouch(held, report, gateway.options.clock.wallMs()),
    started: false,
  }
  // Errors can be ignored: the outcome's report fails with them, and the worker resends both.
  gateway
    .link(gateway.shardOf(held.key))
    .touch({ type: 'touch', touch })
    .catch(() => {})
}

/**
 * Puts an empty line in the place of each dropped one, if the worker does not number its lines.
 * The state machine numbers these too before it drops them, so the log shows how many are missing.
 */
function withDroppedLines(kept: readonly LogLine[], count: number): readonly LogLine[] {
  const [first] = kept
  if (count === 0 || first === undefined || kept.some(({ number }) => number !== 0)) return kept
  const empty = { ...first, message: '' }
  return [...Array.from({ length: Math.min(count, countedLinesMax) }, () => empty), ...kept]
}

function sanitizeAmount(value = 0): number {
  return Number.isFinite(value) && value > 0 ? value : 0
}

function truncateProgress(progress: string): string {
  if (Buffer.byteLength(progress) <= progressBytesMax) return progress
  const bytes = Buffer.from(progress).subarray(0, progressBytesMax)
  // In stream mode, the decoder drops a multi-byte character that was cut in the middle.
  return new TextDecoder().decode(bytes, { stream: true })
}
