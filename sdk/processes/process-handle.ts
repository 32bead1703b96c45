// The worker's side of one job process. It starts the process, passes it attempts and their aborts,
// copies their output, and kills the process when a job does not stop.
//   PROCESS-2. An attempt gets its outcome only when its handler has ended, or when its process is
//       dead and that process's group has been killed. A retry therefore cannot overlap it.
//   PROCESS-5. An attempt pays for the end of its process only if the process has accepted it.
//       Otherwise it is handed back: an earlier job may have left a timer that throws or blocks.
//       The process accepts before it reads the tasks, so a task that is too large to read pays,
//       and cannot go on crashing processes for ever. Nothing waits for the acceptance.
//
// Its states are `starting`, then `ready` with or without attempts, and then `ending`. A process
// that fails to start, or has other code than its worker, is never `ready`.

import { type ChildProcess, spawn } from 'node:child_process'
import type { Duplex } from 'node:stream'
import { monotonicMs } from '../base/clock.ts'
import type { ThrownDescription } from '../base/thrown-values.ts'
import { beginStep } from '../worker/running-steps.ts'
import type { Reporting, WorkerAttempt } from '../worker/worker-attempt.ts'
import {
  type AbortCause,
  AttemptAborted,
  errorToOutcome,
  type ReportedOutcome,
} from '../worker/worker-outcomes.ts'
import { cleanupMsMax } from './job-process.ts'
import type { OrphanGuard } from './orphan-guard.ts'
import {
  type AttemptMessage,
  fromWorkerFd,
  packMessage,
  type ProcessRole,
  roleVariable,
  startingEntryVariable,
  type ToProcess,
  type ToWorker,
  toWorkerFd,
  unpackMessages,
} from './process-messages.ts'
import { listNodeArguments, type ProcessSettings } from './process-options.ts'

const startMsMax = 300_000
const exitMsMax = cleanupMsMax + 2_000
/** Node fires a timer with a longer delay at once. */
const timerMsMax = 2 ** 31 - 1
const packedOffer = packMessage({ type: 'offer' })

/** An attempt that the worker has passed to its pool of processes. */
export interface PassedAttempt {
  readonly attempt: WorkerAttempt
  readonly report: Reporting
  readonly settle: (outcome: ReportedOutcome) => void
}

interface RunningAttempt extends PassedAttempt {
  /** When the attempt's timeout began to count, which it does anew at each step. */
  timedFromMs: number
  /** When the attempt no longer keeps its process from being killed. */
  killAtMs: number
  /** The abort that has set `killAtMs`. */
  killCause?: AbortCause
  /** The functions that end its running steps, by their names. */
  readonly steps: Map<string, () => void>
}

export interface ProcessOwner {
  readonly settings: ProcessSettings
  readonly role: ProcessRole
  readonly guard: OrphanGuard
  /** Returns whether a process with this code may run jobs. */
  readonly acceptCode: (code: string) => boolean
  readonly onIdle: () => void
  readonly warnOnce: (subject: string, text: string) => void
  readonly logInfo: (text: string) => void
}

export class ProcessHandle {
  /** Resolves with how the process has ended, in words that follow "the process". */
  readonly ended: Promise<string>
  readonly #ending = Promise.withResolvers<void>()
  /** Resolves once the process will run no further job. */
  readonly ending: Promise<void> = this.#ending.promise
  /** Whether the worker has asked the process to exit, or an attempt's error tells of its end. */
  isEndExplained = false
  wasReady = false
  jobCount = 0
  readonly #owner: ProcessOwner
  readonly #attempts = new Map<string, RunningAttempt>()
  #state: 'starting' | 'ready' | 'ending' = 'starting'
  #child: ChildProcess | undefined
  #killTimer: NodeJS.Timeout | undefined
  #killedFor: 'deadline' | 'shutdown' | undefined
  #uncaught: ThrownDescription | undefined
  #takenPort: string | undefined
  #hasForked = false
  /** Whether the process has accepted the attempts that it was last given. */
  #hasAccepted = false

  constructor(owner: ProcessOwner) {
    this.#owner = owner
    this.ended = this.#live()
      .catch((error: Error) => `could not be created (${error.message})`)
      .then((how) => this.#handleEnd(how))
  }

  get isReady(): boolean {
    return this.#state === 'ready'
  }

  get isIdle(): boolean {
    return this.isReady && this.#attempts.size === 0
  }

  /** Runs one attempt, or the attempts of one batch. */
  run(passed: readonly PassedAttempt[]): void {
    const timedFromMs = monotonicMs()
    // The program has done without that port, so it does not explain a crash of these jobs.
    this.#takenPort = undefined
    this.#hasAccepted = false
    const assignments = passed.map(({ attempt }) => attempt.assignment)
    this.#write(Buffer.concat([packedOffer, packMessage({ type: 'run', assignments })]))
    for (const one of passed) {
      const running = { ...one, timedFromMs, killAtMs: Infinity, steps: new Map() }
      this.#attempts.set(one.attempt.name, running)
      const abort = (cause?: AbortCause): void => this.#abort(running, cause)
      one.attempt.watch.signal.addEventListener('abort', () =>
        abort(one.attempt.abortReason?.cause),
      )
      one.attempt.onLaterAbort = abort
    }
  }

  announceStop(): void {
    this.#send({ type: 'stopping' })
  }

  /** Lets an idle process exit, and kills any other. */
  close(): void {
    if (this.isIdle) this.#retire()
    else if (this.#state !== 'ending') this.#kill('shutdown')
  }

  #live(): Promise<string> {
    return new Promise((resolve, reject) => {
      const { settings, role, guard } = this.#owner
      const child = spawn(process.execPath, listNodeArguments(settings.entry), {
        // In a process group of its own, a kill also reaches the programs that a job has started,
        // and Ctrl-C reaches only the worker.
        detached: true,
        stdio: ['ignore', 'inherit', 'inherit', 'pipe', 'pipe'],
        env: {
          ...process.env,
          [roleVariable]: JSON.stringify(role),
          [startingEntryVariable]: settings.entry,
        },
      })
      child.on('error', reject)
      const { pid } = child
      if (pid === undefined) return
      this.#child = child
      guard.add(pid)
      this.#killAt(monotonicMs() + startMsMax)
      // A broken pipe means that the process has ended, which the events below handle.
      for (const pipe of child.stdio) pipe?.on('error', () => {})
      const receive = (message: ToWorker): void => this.#receive(message)
      child.stdio[toWorkerFd]?.on('data', unpackMessages(receive))
      child.on('exit', () => {
        // Programs that a job has left behind would go on working beside its retry.
        this.#killGroup()
        this.#child = undefined
        this.#state = 'ending'
        guard.remove(pid)
      })
      // This event follows the last message, which may be an outcome.
      child.on('close', (code, signal) => resolve(this.#describeExit(code, signal)))
    })
  }

  #send(message: ToProcess): void {
    this.#write(packMessage(message))
  }

  #write(packed: Buffer): void {
    ;(this.#child?.stdio[fromWorkerFd] as Duplex | undefined)?.write(packed)
  }

  #receive(message: ToWorker): void {
    if ('attempt' in message) {
      const running = this.#attempts.get(message.attempt)
      if (running !== undefined) this.#receiveAbout(running, message)
    } else if (message.type === 'accepted') this.#hasAccepted = true
    else if (message.type === 'ready') this.#handleReady(message.code)
    else if (message.type === 'forked') this.#hasForked = true
    else if (message.type === 'warning') this.#owner.warnOnce(message.subject, message.text)
    else if (message.type === 'uncaught') this.#uncaught = message.error
    else if (this.jobCount === 0 && this.#attempts.size === 0) this.#takenPort = message.text
  }

  #receiveAbout(running: RunningAttempt, message: AttemptMessage): void {
    const { attempt, report, steps } = running
    switch (message.type) {
      case 'log':
        return attempt.openOutput(report).write(message.level, message.text)
      case 'progress':
        return attempt.openOutput(report).setProgress(message.progress, message.isUrgent)
      case 'stepBegan':
        steps.set(message.step, beginStep(attempt.watch, message.step))
        return
      case 'stepEnded':
        running.timedFromMs = monotonicMs()
        steps.get(message.step)?.()
        steps.delete(message.step)
        return
      case 'error':
        return report.failed(Object.assign(new Error(), message.error), message.of)
      case 'outcome':
        return this.#finish(running, message.outcome, message.memoryBytes)
    }
  }

  #handleReady(code: string): void {
    if (this.#state !== 'starting') return
    if (!this.#owner.acceptCode(code)) return this.#retire()
    this.#state = 'ready'
    this.wasReady = true
    this.#killAt(Infinity)
    this.#owner.onIdle()
  }

  #finish(running: RunningAttempt, outcome: ReportedOutcome, memoryBytes: number): void {
    const { settings, logInfo, onIdle } = this.#owner
    this.#attempts.delete(running.attempt.name)
    this.jobCount += 1
    this.#settle(running, outcome)
    if (!this.isReady) return
    this.#scheduleKill()
    if (!this.isIdle) return
    if (memoryBytes > settings.memoryBytesMax) {
      const used = `${Math.round(memoryBytes / 2 ** 20)} MiB`
      logInfo(`job process ${this.#child?.pid} uses ${used}, more than maxMemory, and is replaced`)
      this.#retire()
    } else if (this.jobCount >= settings.jobsMax) this.#retire()
    else onIdle()
  }

  #settle({ steps, settle }: RunningAttempt, outcome: ReportedOutcome): void {
    for (const endStep of steps.values()) endStep()
    settle(outcome)
  }

  #abort(running: RunningAttempt, cause: AbortCause | undefined): void {
    const { attempt, timedFromMs } = running
    if (cause === undefined || !this.isReady || !this.#attempts.has(attempt.name)) return
    this.#send({ type: 'abort', attempt: attempt.name, cause })
    // A stopping worker decides itself how long it waits, and then calls `close`.
    if (cause === 'WORKER_STOPPED') return
    // A lost lease is no reason to kill. The cluster may only be unreachable, and then still
    // accepts the job's success. But it cannot announce the timeout either, so we time that, and
    // the worker asks whether the task has been cancelled (worker-leases.ts).
    const timeoutAtMs = cause === 'LEASE_LOST' ? timedFromMs + attempt.timeoutMs : 0
    const killAtMs = Math.max(monotonicMs(), timeoutAtMs) + this.#owner.settings.killAfterMs
    // A later abort can only bring the kill forward, as a cancel after an outage does.
    if (killAtMs >= running.killAtMs) return
    running.killAtMs = killAtMs
    running.killCause = cause
    this.#scheduleKill()
  }

  /** A batch goes on for as long as one of its attempts needs it. */
  #scheduleKill(): void {
    const times = [...this.#attempts.values()].map(({ killAtMs }) => killAtMs)
    this.#killAt(times.length === 0 ? Infinity : Math.max(...times))
  }

  #killAt(timeMs: number): void {
    clearTimeout(this.#killTimer)
    if (timeMs === Infinity) return
    const check = (): void =>
      monotonicMs() < timeMs ? this.#killAt(timeMs) : this.#kill('deadline')
    this.#killTimer = setTimeout(check, Math.min(Math.max(0, timeMs - monotonicMs()), timerMsMax))
  }

  #retire(): void {
    this.#state = 'ending'
    this.isEndExplained = true
    this.#send({ type: 'exit' })
    this.#killAt(monotonicMs() + exitMsMax)
    this.#ending.resolve()
  }

  #kill(reason: 'deadline' | 'shutdown'): void {
    this.#state = 'ending'
    this.#killedFor ??= reason
    this.#killGroup()
  }

  #killGroup(): void {
    const pid = this.#child?.pid
    try {
      if (pid !== undefined) process.kill(-pid, 'SIGKILL')
    } catch {
      // The group has no members left.
    }
  }

  #describeExit(code: number | null, signal: NodeJS.Signals | null): string {
    if (this.#hasForked) {
      return (
        "called cluster.fork(). Each job process repeats the program's start-up code, so fork " +
        'only if (!isJobProcess()), or give an entry that only calls work()'
      )
    }
    if (this.#takenPort !== undefined) {
      return (
        `could not listen (${this.#takenPort}). Each job process repeats the program's start-up ` +
        'code, so start the server only if (!isJobProcess())'
      )
    }
    if (this.#uncaught !== undefined)
      return `ended with an uncaught ${this.#uncaught.name}: ${this.#uncaught.message}`
    if (this.#killedFor === 'deadline' && !this.wasReady)
      return `did not call work() within ${startMsMax / 1_000} s`
    if (this.#killedFor !== undefined && !this.#hasAccepted)
      return 'was killed, because it was too busy with other work to begin its job'
    if (signal === 'SIGKILL') return 'was ended by SIGKILL, perhaps for lack of memory'
    if (signal === 'SIGABRT') return 'was ended by SIGABRT, as when its heap is out of memory'
    if (signal !== null) return `was ended by ${signal}`
    // Node exits with 13 if nothing is left that could settle a top-level await.
    if (this.wasReady || (code !== 0 && code !== 13)) return `exited with code ${code}`
    const { entry, application } = this.#owner.role
    return `ran ${entry} to its end: it has to call work() for these jobs of ${application}`
  }

  #handleEnd(how: string): string {
    this.#state = 'ending'
    this.#killAt(Infinity)
    this.isEndExplained ||= this.#hasAccepted && this.#attempts.size > 0
    for (const running of this.#attempts.values())
      this.#settle(running, this.#hasAccepted ? this.#buildFailure(running, how) : { released: {} })
    this.#attempts.clear()
    this.#ending.resolve()
    return how
  }

  #buildFailure({ attempt, report, killCause }: RunningAttempt, how: string): ReportedOutcome {
    const aborted = killCause ?? attempt.abortReason?.cause
    if (this.#killedFor === undefined) {
      const error = createError('ProcessCrashed', `the job's process ${how}`, this.#uncaught?.stack)
      attempt.notifyHandlerError(report.failed, error)
      // The work may have been done. Only an interruption ends such a task as OUTCOME_UNKNOWN.
      if (attempt.isAtMostOnce) return errorToOutcome(error, 'WORKER_STOPPED')
      return attempt.convertError(error)
    }
    // After a lost lease, it is the timeout that gets the process killed.
    const ownCause: AbortCause = aborted === 'LEASE_LOST' ? 'TIMED_OUT' : (aborted ?? 'TIMED_OUT')
    const isInterrupted = this.#killedFor === 'shutdown' && aborted !== 'TIMED_OUT'
    const reason = new AttemptAborted(isInterrupted ? 'WORKER_STOPPED' : ownCause)
    const message = `${reason.message}, and the job did not stop, so its process was killed`
    const error = Object.assign(createError('ProcessKilled', message), { cause: reason })
    if (reason.cause === 'TIMED_OUT') attempt.notifyHandlerError(report.failed, error)
    else this.#owner.logInfo(`task ${attempt.taskId}: ${message}`)
    return errorToOutcome(error, reason.cause)
  }
}

/** The worker's own stack would only mislead, so the error has that of the process, or none. */
function createError(name: string, message: string, causeStack = ''): Error {
  const stack = `${name}: ${message}${causeStack && `\nCaused by: ${causeStack}`}`
  return Object.assign(new Error(message), { name, stack })
}
