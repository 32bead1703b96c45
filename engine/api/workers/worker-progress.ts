// Turns a worker's report of progress and log lines into a touch of its lease. Whatever is too
// large or malformed is cut or dropped: refusing the report would cost the worker its lease.

import { timestampMs } from '#engine/kernel/wire-time'
import type { HeldTask, TouchedTask } from '#engine/scheduler/work-calls'
import { cutText, limits, logLevels, type LogLine, newestLines } from '#machine'
import type { MessageOutputs } from '#proto'
import type { WorkerGateway } from './gateway.ts'

type WireProgress = Partial<MessageOutputs['AttemptProgress']>

const progressBytesMax = 1_024

export function touchOf(
  { key, token, byReceiver }: HeldTask,
  report: WireProgress | null | undefined,
  nowMs: number,
): TouchedTask {
  const touch = { key, token, started: true, ...(byReceiver && { byReceiver }) }
  if (!report) return touch
  const [done, total] = [amountOf(report.done), amountOf(report.total)]
  // One line beyond the bound, so that the machine sees the overflow and drops all before it too.
  const lines = (report.log ?? []).slice(-limits.logLinesMax).map((line) => lineOf(line, nowMs))
  const log = newestLines(lines, limits.logCharsMax + limits.logLineCharsMax)
  const progress = truncated(report.progress ?? '')
  if (done === 0 && total === 0 && log.length === 0) return { ...touch, progress }
  const isOnlyLog = progress === '' && done === 0 && total === 0
  return { ...touch, ...(!isOnlyLog && { progress }), output: { done, total, log } }
}

/** Call it just before the report of the outcome: both then share a log entry, in this order. */
export function recordLastProgress(
  gateway: WorkerGateway,
  held: HeldTask,
  report: WireProgress | null | undefined,
): void {
  if (!report) return
  const touch = { ...touchOf(held, report, gateway.options.clock.wallMs()), started: false }
  // The outcome's report meets the same failure, and the worker repeats both.
  gateway
    .link(gateway.shardOf(held.key))
    .touch({ type: 'touch', touch })
    .catch(() => {})
}

function amountOf(value = 0): number {
  return Number.isFinite(value) && value > 0 ? value : 0
}

function lineOf(line: MessageOutputs['LogLine'], nowMs: number): LogLine {
  const atMs = timestampMs(line.time) ?? nowMs
  return {
    number: line.lineNumber,
    atMs: atMs > 0 && atMs < 2 * nowMs ? atMs : nowMs,
    level: logLevels.find((level) => line.level === `LOG_LEVEL_${level}`) ?? 'INFO',
    message: cutText(line.message, limits.logLineCharsMax).toWellFormed(),
  }
}

function truncated(progress: string): string {
  if (Buffer.byteLength(progress) <= progressBytesMax) return progress
  const bytes = Buffer.from(progress).subarray(0, progressBytesMax)
  // Stream mode drops a character that was cut in the middle.
  return new TextDecoder().decode(bytes, { stream: true })
}
