// The inside of a job process. It runs the tasks that its worker sends with the same WorkerAttempt
// as a worker without processes, so a job behaves the same in both.

import { subscribe } from 'node:diagnostics_channel'
import { setMaxListeners } from 'node:events'
import { writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { guardCallback } from '../base/callbacks.ts'
import { getSharedValue } from '../base/class-brands.ts'
import { surviveBrokenOutput } from '../base/process-log.ts'
import { describeThrown, readProperty } from '../base/thrown-values.ts'
import {
  type Handlers,
  logFailure,
  type Reporting,
  WorkerAttempt,
} from '../worker/worker-attempt.ts'
import { AttemptAborted } from '../worker/worker-outcomes.ts'
import type { OutputMirror } from '../worker/worker-output.ts'
import type { Assignment } from '../worker/worker-stream.ts'
import {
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

/** How long the program's own cleanup may take after `work()` has returned. */
export const cleanupMsMax = 3_000

export interface Served {
  /** Identifies the code that this process has loaded. */
  readonly code: string
  readonly handlers: Handlers
  readonly onHandlerError: Reporting['failed'] | undefined
}

/**
 * Returns whether this process runs jobs for a worker with the option `processes`. Such a process
 * repeats the program's start-up code, so use this to skip what must happen only once, such as
 * listening on a port.
 */
export const isJobProcess = (): boolean => thisJobProcess !== undefined

export class JobProcess {
  readonly role: ProcessRole
  readonly #dismissal = Promise.withResolvers<void>()
  /** Resolves when the worker has asked this process to exit. */
  readonly dismissed: Promise<void> = this.#dismissal.promise
  readonly #attempts = new Map<string, WorkerAttempt>()
  readonly #stopping = new AbortController()
  #isServing = false
  #isReady = false

  constructor(role: ProcessRole) {
    this.role = role
    setMaxListeners(0, this.#stopping.signal)
    // The worker sees only an exit code, so it is told the likely cause beforehand.
    const reportIfPortTaken = (error: unknown): void => {
      if (readProperty(error, 'code') !== 'EADDRINUSE') return
      send({ type: 'portTaken', text: describeThrown(error).message })
    }
    process.on('uncaughtExceptionMonitor', (error) => {
      reportIfPortTaken(error)
      if (process.listenerCount('uncaughtException') === 0)
        send({ type: 'uncaught', error: describeThrown(error) })
    })
    // Web frameworks catch this error, after which the program usually exits by itself.
    subscribe('tracing:net.server.listen:error', (event) =>
      reportIfPortTaken(readProperty(event, 'error')),
    )
    // To node:cluster this process is a primary, which would fork all its workers again (PROCESS-6).
    const cluster = process.getBuiltinModule('node:cluster')
    cluster.on('fork', () => {
      // A job may fork another script. A fork of this one is start-up code that has been slow.
      if (this.#isReady && cluster.settings.exec !== process.argv[1]) return
      send({ type: 'forked' })
      killOwnGroup()
    })
  }

  /** Begins to run the worker's tasks. Only the first call counts. */
  serve(served: Served): void {
    if (this.#isServing) return
    this.#isServing = true
    surviveBrokenOutput()
    // systemd signals every process of a service, but only the worker decides when a job stops.
    // The program's own listeners are meant for the worker too. Here they would close the database
    // under a running job.
    for (const name of ['SIGTERM', 'SIGINT']) process.removeAllListeners(name).on(name, () => {})
    const pipe = new Socket({ fd: fromWorkerFd, readable: true, writable: false })
    const receive = (message: ToProcess): void => {
      if (message.type === 'offer') send({ type: 'accepted' })
      else if (message.type === 'run')
        for (const one of message.assignments) void this.#run(one, served)
      else if (message.type === 'abort') this.#attempts.get(message.attempt)?.abort(message.cause)
      else if (message.type === 'stopping')
        this.#stopping.abort(new AttemptAborted('WORKER_STOPPED'))
      else {
        pipe.unref()
        setTimeout(() => process.exit(), cleanupMsMax).unref()
        this.#dismissal.resolve()
      }
    }
    pipe.on('data', unpackMessages(receive)).on('error', killOwnGroup).on('end', killOwnGroup)
    // Start-up code that follows an unawaited `work()` gets a turn to fail before any job comes.
    setImmediate(() => {
      this.#isReady = true
      // A job may start any program, even this one, as a job that deploys does.
      delete process.env[startingEntryVariable]
      send({ type: 'ready', code: served.code })
    })
  }

  /** Lets the worker log a warning, so that it appears once and not once for each process. */
  warnOnce(subject: string, text: string): void {
    send({ type: 'warning', subject, text })
  }

  async #run(assignment: Assignment, { handlers, onHandlerError }: Served): Promise<void> {
    const attempt = new WorkerAttempt(assignment, this.#stopping.signal)
    const { name } = attempt
    const forward: Reporting['failed'] = (error, of) =>
      send({ type: 'error', attempt: name, error: describeThrown(error), of })
    const failed = onHandlerError ?? (this.role.wantsErrors ? forward : logFailure)
    this.#attempts.set(name, attempt)
    // The worker's own copy of the attempt makes the reports to the cluster.
    const outcome = await attempt.run(handlers, {
      started() {},
      progress: () => true,
      overdue() {},
      failed: guardCallback('onHandlerError', failed),
      mirror: createMirror(name),
    })
    attempt.outcome = outcome
    // A job with `once` gives up at an abort while its handler goes on, and must still be killed.
    await attempt.watch.handlerEnd
    this.#attempts.delete(name)
    const memoryBytes = this.role.wantsMemory ? process.memoryUsage.rss() : 0
    send({ type: 'outcome', attempt: name, outcome, memoryBytes })
  }
}

function createMirror(attempt: string): OutputMirror {
  return {
    write: (level, text) => send({ type: 'log', attempt, level, text }),
    setProgress: (progress, isUrgent) => send({ type: 'progress', attempt, progress, isUrgent }),
    beginStep(step) {
      send({ type: 'stepBegan', attempt, step })
      return () => send({ type: 'stepEnded', attempt, step })
    },
  }
}

/** The write blocks, so the worker gets the message even if the handler then hangs or crashes. */
function send(message: ToWorker): void {
  const packed = packMessage(message)
  try {
    for (let at = 0; at < packed.length;) at += writeSync(toWorkerFd, packed, at)
  } catch {
    killOwnGroup()
  }
}

/**
 * Ends this process and the programs that it has started. If the worker has died, its tasks will go
 * to other workers, so they must not go on here.
 */
function killOwnGroup(): void {
  process.kill(-process.pid, 'SIGKILL')
}

function adoptRole(): { readonly value: JobProcess | undefined } {
  const role = process.env[roleVariable]
  if (role === undefined) return { value: undefined }
  // A program that a job starts must not take itself for a job process.
  delete process.env[roleVariable]
  return { value: new JobProcess(JSON.parse(role) as ProcessRole) }
}

/** It is created on import, so that it sees the failures of start-up code. */
export const thisJobProcess: JobProcess | undefined = getSharedValue('jobProcess', adoptRole).value
