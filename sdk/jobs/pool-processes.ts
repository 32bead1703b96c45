// Gives each pool of an application's worker its job processes, and handles what concerns them all:
// a failure at the start, and newly deployed code. It also turns `work()` in a job process into
// the service of its worker.

import { SchedulerError } from '../base/errors.ts'
import type { JobProcess } from '../processes/job-process.ts'
import { OrphanGuard } from '../processes/orphan-guard.ts'
import { identifyCode, type ProcessSettings } from '../processes/process-options.ts'
import { ProcessPool } from '../processes/process-pool.ts'
import type { Handlers, Reporting } from '../worker/worker-attempt.ts'
import type { ApplicationLog } from './declarer.ts'
import { buildJobHandlers, type ServedJob } from './job-handlers.ts'
import type { Pool } from './pools.ts'

export interface LoadedApplication {
  readonly name: string
  readonly revision: string
  readonly version: string | undefined
  readonly onHandlerError: Reporting['failed'] | undefined
}

const unstableCodeText =
  'the first job processes have other code than their worker, so this worker cannot notice a ' +
  'deploy: restart it if you have just deployed, or make the options of jobs equal in each import'
const outdatedText = 'a new job process has found newly deployed code'

export class PoolProcesses {
  readonly #outdated = Promise.withResolvers<void>()
  readonly #settings: ProcessSettings
  readonly #application: LoadedApplication
  readonly #log: ApplicationLog
  readonly #code: string
  readonly #guard: OrphanGuard
  readonly #pools: ProcessPool[] = []
  readonly #warnedSubjects = new Set<string>()
  /** It is set until all the first processes are ready. */
  #failStart: ((error: unknown) => void) | undefined
  #comparesCode = true
  #isOutdated = false

  constructor(settings: ProcessSettings, application: LoadedApplication, log: ApplicationLog) {
    this.#settings = settings
    this.#application = application
    this.#log = log
    this.#guard = new OrphanGuard(settings.entry)
    this.#code = identifyCode(settings.entry, application.revision, application.version)
  }

  get isOutdated(): boolean {
    return this.#isOutdated
  }

  addPool({ handlers, concurrency, batch = { size: 1, waitMs: 0 } }: Pool): ProcessPool {
    const role = {
      application: this.#application.name,
      entry: this.#settings.entry,
      code: this.#code,
      handlers: Object.keys(handlers),
      needsName: Object.values(handlers as Handlers).some(({ needsName }) => needsName),
      wantsErrors: this.#application.onHandlerError !== undefined,
      wantsMemory: this.#settings.memoryBytesMax !== Infinity,
    }
    const pool = new ProcessPool(
      {
        settings: this.#settings,
        role,
        guard: this.#guard,
        acceptCode: (code) => this.#acceptCode(code),
        isOutdated: () => this.#isOutdated,
        onFailure: (text) => this.#handleFailure(text),
        warnOnce: (subject, text) => this.#warnOnce(subject, text),
        logInfo: (text) => this.#log('INFO', text),
      },
      { processCount: Math.ceil(concurrency / batch.size), batch },
    )
    this.#pools.push(pool)
    return pool
  }

  /** Resolves once all processes are ready, and rejects if one fails or `signal` is aborted. */
  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    await new Promise((resolve, reject) => {
      this.#failStart = reject
      signal.addEventListener('abort', () => reject(signal.reason))
      void Promise.all(this.#pools.map((pool) => pool.start())).then(resolve)
    })
    this.#failStart = undefined
  }

  /** Resolves once new code has been found, and the jobs that were running then have ended. */
  async whenDrainedForDeploy(): Promise<void> {
    await this.#outdated.promise
    await Promise.all(this.#pools.map((pool) => pool.whenEmpty()))
  }

  async close(): Promise<void> {
    await Promise.all(this.#pools.map((pool) => pool.close()))
    this.#guard.close()
  }

  #acceptCode(code: string): boolean {
    if (code === this.#code || !this.#comparesCode) return true
    // If the revision differs in every import, as with the present time in a schedule, the worker
    // would be restarted for ever.
    if (this.#failStart !== undefined) {
      this.#comparesCode = false
      this.#log('WARNING', unstableCodeText)
      return true
    }
    if (!this.#isOutdated)
      this.#log('WARNING', `${outdatedText}, so the worker finishes its jobs and then stops`)
    this.#isOutdated = true
    this.#outdated.resolve()
    return false
  }

  #handleFailure(text: string): void {
    // A failed start is logged too. If a program exits in its own `exit` listener, as some do, Node
    // never prints the rejection.
    this.#log('ERROR', text)
    this.#failStart?.(new SchedulerError('FAILED_PRECONDITION', text, { tryAgain: 'no' }))
  }

  #warnOnce(subject: string, text: string): void {
    if (!this.#warnedSubjects.has(subject)) this.#log('WARNING', text)
    this.#warnedSubjects.add(subject)
  }
}

export function createOutdatedError(): SchedulerError {
  const message = `${outdatedText}, so the worker has stopped: start it again to run that code`
  return new SchedulerError('WORKER_OUTDATED', message, { tryAgain: 'no' })
}

/**
 * Serves the worker of this job process, and returns true, if it wants these jobs. A program may
 * start several workers, for different applications or queues.
 */
export function serveWorker(
  jobProcess: JobProcess,
  { revision, version, onHandlerError }: LoadedApplication,
  jobs: readonly ServedJob[],
): boolean {
  const { role } = jobProcess
  const all: Record<string, Handlers[string]> = {}
  for (const job of jobs) {
    const warnOnce: ServedJob['warnOnce'] = (subject, text) =>
      jobProcess.warnOnce(`${job.name} ${subject}`, text)
    // The worker has collected each batch already.
    Object.assign(all, buildJobHandlers({ ...job, warnOnce, batchWaitMsMax: 0 }))
  }
  const wanted = Object.entries(all).filter(([name]) => role.handlers.includes(name))
  for (const [, handler] of wanted) Object.assign(handler, { needsName: role.needsName })
  const code = identifyCode(role.entry, revision, version)
  // New code may lack a job, and the worker must still hear of that code.
  if (wanted.length < role.handlers.length && code === role.code) return false
  jobProcess.serve({ code, handlers: Object.fromEntries(wanted), onHandlerError })
  return true
}
