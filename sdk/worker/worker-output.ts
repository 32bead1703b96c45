// Buffers the log lines and the progress of one attempt, and sends them to the cluster
// periodically.
//   CLIENT-21. A line stays buffered until a node has confirmed it, or until newer lines push it
//       out. Lines are numbered, so sending one twice is harmless.

import { AsyncLocalStorage } from 'node:async_hooks'
import { inspect } from 'node:util'
import type { MessageInputs } from '../../proto/index.ts'
import { monotonicMs, wallMs } from '../base/clock.ts'
import { cutText } from '../base/handler-result.ts'
import type { LogLevel } from '../generated/types.ts'
import { wireDuration, wireTime } from '../base/wire-values.ts'
import type { Log, LogFields, Progress } from './worker-types.ts'

type Report = MessageInputs['AttemptProgress']
type Line = MessageInputs['LogLine'] & { readonly lineNumber: number; readonly message: string }

/** The server keeps no more than this. */
const linesMax = 200
const logCharsMax = 16_384
const lineCharsMax = 2_048
const progressBytesMax = 1_024

/**
 * The delay before the first report. A handler that ends sooner sends its output with its outcome,
 * which saves a write.
 */
const firstReportMs = 200
const reportEveryMs = 1_000

/** The lines that the function of a job's step has logged. They are also stored with that step. */
export interface StepLog {
  /** This is the attempt's task while the function runs. A callback may outlive that. */
  owner: object | undefined
  readonly lines: Line[]
}

export const runningStepLog: AsyncLocalStorage<StepLog> = new AsyncLocalStorage()
const stepLinesMax = 20

/** Gets each change at once. In a job process, it repeats them in the worker's output. */
export interface OutputMirror {
  write(level: LogLevel, text: string): void
  setProgress(progress: Progress, isUrgent: boolean): void
  /** Returns the function to call when the step has ended. */
  beginStep(name: string): () => void
}

export class AttemptOutput {
  /** Sends a report. Returns false if the worker is not connected. */
  private readonly send: (report: Report) => boolean
  private readonly mirror: OutputMirror | undefined
  private lines: Line[] = []
  private lineCount = 0
  private chars = 0
  private progress = { progress: '', done: 0, total: 0 }
  /** When each running step began, on the monotonic clock (running-steps.ts). */
  private readonly stepStartsMs = new Map<string, number>()
  private hasUnsentChanges = false
  /**
   * The number of the last line in the report in flight, or undefined if no report is in flight.
   */
  private sentThrough: number | undefined
  private timer: NodeJS.Timeout | undefined
  private delayMs = firstReportMs
  private isUrgent = false
  private isClosed = false

  constructor(send: (report: Report) => boolean, mirror?: OutputMirror) {
    this.send = send
    this.mirror = mirror
  }

  write(level: LogLevel, text: string): void {
    if (this.isClosed) return
    this.lineCount += 1
    const message = text.slice(0, lineCharsMax).toWellFormed()
    const time = wireTime(new Date(wallMs()), 'time')
    const line: Line = { lineNumber: this.lineCount, time, level: `LOG_LEVEL_${level}`, message }
    this.lines.push(line)
    this.mirror?.write(level, message)
    const ofStep = runningStepLog.getStore()?.lines
    if (ofStep !== undefined && ofStep.push(line) > stepLinesMax) ofStep.shift()
    this.chars += message.length
    while (this.lines.length > linesMax || this.chars > logCharsMax) this.dropOldest()
    this.scheduleReport()
  }

  /**
   * Replaces the progress. If `isUrgent` is set, it is sent as soon as no other report is in
   * flight.
   */
  setProgress(given: Progress | undefined, isUrgent = false): void {
    if (this.isClosed) return
    const { done, total, message = '' } = given ?? {}
    const progress = cutText(formatLogValue(message), progressBytesMax)
    const counts = { done: numberOrZero(done), total: numberOrZero(total) }
    this.progress = { progress, ...counts }
    this.mirror?.setProgress({ message: progress, ...counts }, isUrgent)
    this.isUrgent ||= isUrgent
    this.scheduleReport()
  }

  addRunningStep(name: string, startedMs: number): void {
    if (this.isClosed) return
    this.stepStartsMs.set(name, startedMs)
    this.scheduleReport()
  }

  removeRunningStep(name: string): void {
    this.stepStartsMs.delete(name)
  }

  /**
   * Called when the report in flight has been answered, or has been lost because the stream ended.
   */
  settle(isStored: boolean): void {
    const { sentThrough } = this
    if (sentThrough === undefined) return
    this.sentThrough = undefined
    while (isStored && (this.lines[0]?.lineNumber ?? Infinity) <= sentThrough) this.dropOldest()
    if (!this.isClosed && (this.hasUnsentChanges || !isStored)) this.scheduleReport()
  }

  /** Called when the handler has ended. Any remaining output is sent with its outcome. */
  close(): void {
    this.isClosed = true
    clearTimeout(this.timer)
  }

  get unconfirmed(): Report {
    const report = { ...this.progress, log: [...this.lines] }
    if (this.stepStartsMs.size === 0) return report
    const runningSteps = [...this.stepStartsMs].map(([name, startedMs]) => {
      return { name, runTime: wireDuration(Math.round(monotonicMs() - startedMs), 'runTime') }
    })
    return { ...report, runningSteps }
  }

  private dropOldest(): void {
    this.chars -= this.lines.shift()?.message.length ?? 0
  }

  private scheduleReport(): void {
    this.hasUnsentChanges = true
    if (this.sentThrough !== undefined) return
    if (this.isUrgent) this.flush()
    else this.timer ??= setTimeout(() => this.flush(), this.delayMs).unref()
  }

  private flush(): void {
    clearTimeout(this.timer)
    this.timer = undefined
    this.delayMs = reportEveryMs
    this.hasUnsentChanges = false
    this.isUrgent = false
    this.sentThrough = this.lineCount
    if (!this.send(this.unconfirmed)) this.settle(false)
  }
}

const numberOrZero = (value: unknown): number => (typeof value === 'number' ? value : 0)

/**
 * Creates a handler's logger. `output` is called only when a line is written, so that a handler
 * that does not log allocates no buffer.
 */
export function createLog(output: () => AttemptOutput): Log {
  return {
    debug: (message, fields) => output().write('DEBUG', formatLine(message, fields)),
    info: (message, fields) => output().write('INFO', formatLine(message, fields)),
    warning: (message, fields) => output().write('WARNING', formatLine(message, fields)),
    error: (message, fields) => output().write('ERROR', formatLine(message, fields)),
  }
}

function formatLine(message: unknown, fields: LogFields | undefined): string {
  const text = formatLogValue(message)
  if (fields === undefined) return text
  // Support calls such as `log.error('failed', error)`.
  if (typeof fields !== 'object' || fields instanceof Error)
    return `${text} ${formatLogValue(fields)}`
  try {
    const pairs = Object.entries(fields).map(([key, value]) => `${key}=${fieldText(value)}`)
    return [text, ...pairs].join(' ')
  } catch {
    return `${text} ${inspect(fields)}`
  }
}

function fieldText(value: unknown): string {
  if (typeof value !== 'string' && !(value instanceof Error)) return formatLogValue(value)
  const text = formatLogValue(value)
  return /^[^\s"=]+$/.test(text) ? text : JSON.stringify(text)
}

/** Formats any value as text. It never throws, because logging must not fail the handler. */
export function formatLogValue(value: unknown): string {
  try {
    if (typeof value === 'string') return value
    if (value instanceof Error) return formatError(value)
    return JSON.stringify(value, keepContents) ?? ''
  } catch {
    return inspect(value)
  }
}

/** Replaces the values that JSON would write as `{}`. */
function keepContents(_key: string, value: unknown): unknown {
  if (value instanceof Error) return formatError(value)
  return value instanceof Map || value instanceof Set ? [...value] : value
}

/** Limits the chain of causes, because it may be circular. */
const causesMax = 5
const aggregatedErrorsMax = 3

function formatError(error: unknown, causesLeft: number = causesMax): string {
  if (!(error instanceof Error)) return typeof error === 'string' ? error : inspect(error)
  // An AggregateError, such as that of a refused connection, often has no message of its own.
  const inner = error instanceof AggregateError ? error.errors.slice(0, aggregatedErrorsMax) : []
  const causes = error.cause === undefined ? inner : [error.cause, ...inner]
  if (causes.length === 0 || causesLeft === 0) return String(error)
  const texts = causes.map((cause) => formatError(cause, causesLeft - 1))
  return `${String(error)} (caused by ${texts.join('; ')})`
}
