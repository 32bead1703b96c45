// The options with which a worker runs its jobs in processes, and their validation.
//   PROCESS-6. Job processes never multiply. Each one runs the program again, so a program that
//       would then start further workers with processes is refused.

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { quoteInput } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import { clientVersion } from '../worker/worker.ts'
import { startingEntryVariable } from './process-messages.ts'

export interface ProcessOptions {
  /**
   * Runs each job in one of this many child processes, up to 256, instead of `concurrency` jobs in
   * this one. Use it for jobs that compute, hang, crash or leak memory. Each process runs the
   * program again, up to its call of `work()`: see `isJobProcess`. It needs Unix.
   */
  readonly processes?: number
  /**
   * How long a job may go on after its timeout or cancellation before its process is killed, as
   * milliseconds or a text such as `30s`. Defaults to 10 seconds, and is at most 4 minutes.
   */
  readonly killAfter?: string | number
  /** Replaces a process after this many jobs. By default there is no limit. */
  readonly maxJobs?: number
  /**
   * Replaces a process whose resident memory exceeds this size after a job, as in `500MiB`. By
   * default there is no limit.
   */
  readonly maxMemory?: string
  /**
   * The path or file URL of the script that job processes run, which has to call `work()` on this
   * application. `start()` requires it, and so does a worker of `node:cluster`. Otherwise it
   * defaults to the program's own script.
   */
  readonly entry?: string | URL
}

export interface ProcessSettings {
  readonly entry: string
  readonly killAfterMs: number
  readonly jobsMax: number
  readonly memoryBytesMax: number
}

export const processesMax = 256
const killAfterMsDefault = 10_000
/** The cluster may hold back a retry for only five minutes, so the process must be dead by then. */
const killAfterMsMax = 240_000

type GivenOptions = ProcessOptions & { readonly concurrency?: number }

/** Returns undefined if the worker runs its jobs in its own process. */
export function readProcessSettings(
  options: GivenOptions,
  killAfterMs: number = killAfterMsDefault,
): ProcessSettings | undefined {
  const { processes, maxJobs = Infinity, maxMemory } = options
  if (processes === undefined) {
    for (const name of ['killAfter', 'maxJobs', 'maxMemory', 'entry'] as const) {
      if (options[name] !== undefined) throw invalidArgument(name, 'needs the option processes')
    }
    return undefined
  }
  if (process.platform === 'win32')
    throw invalidArgument('processes', 'needs Linux, macOS or another Unix')
  if (process.getBuiltinModule('node:sea').isSea()) {
    const why = 'does not work in a single executable, which can run no other script'
    throw invalidArgument('processes', `${why}: run the bundle with node, or use concurrency`)
  }
  if (options.concurrency !== undefined) {
    const why = 'does not apply with processes, where each runs one job at a time: leave it out'
    throw invalidArgument('concurrency', why)
  }
  if (maxJobs < 1) throw invalidArgument('maxJobs', 'must be 1 or more')
  if (!(killAfterMs >= 0 && killAfterMs <= killAfterMsMax))
    throw invalidArgument('killAfter', 'must be 0 to 4 minutes')
  const memoryBytesMax = maxMemory === undefined ? Infinity : parseSize(maxMemory)
  const entry = findEntry(options)
  if (process.env[startingEntryVariable] === entry) {
    const why = `would multiply, because a process that was to run ${entry} has started this worker`
    const fix = 'give an entry that only calls work(), or start workers only if (!isJobProcess())'
    throw invalidArgument('processes', `${why}: ${fix}`)
  }
  return { entry, killAfterMs, jobsMax: maxJobs, memoryBytesMax }
}

/** A unit is required, because other tools read a bare number as bytes, kilobytes or megabytes. */
function parseSize(given: string): number {
  const [, number, prefix = '', binary] = /^(\d+(?:\.\d+)?) ?([KMG])(I?)B?$/i.exec(given) ?? []
  const bytes =
    Number(number) * (binary ? 1_024 : 1_000) ** ('KMG'.indexOf(prefix.toUpperCase()) + 1)
  if (bytes > 0) return bytes
  throw invalidArgument('maxMemory', `${quoteInput(given)} is not a size: write it as '500MiB'`)
}

const evalFlag = /^(-e|-p|-pe|--eval|--print|--input-type)(=|$)/

function findEntry({ entry }: ProcessOptions): string {
  if (entry === undefined) {
    const [, script = '-'] = process.argv
    if (process.getBuiltinModule('node:cluster').isWorker) {
      const why = 'is required under node:cluster, or each job process would act as a primary'
      throw invalidArgument('entry', `${why}: give a script that calls work(), and never forks`)
    }
    if (script !== '-' && !process.execArgv.some((one) => evalFlag.test(one))) return script
    throw invalidArgument('entry', 'is required, because this program has no script to run again')
  }
  if (String(entry).startsWith('file:')) return fileURLToPath(entry)
  if (typeof entry === 'string') return resolve(entry)
  throw invalidArgument('entry', `${quoteInput(entry)} is neither a path nor a file URL`)
}

/**
 * Lists the arguments of a job process. It keeps Node's flags, such as loaders and the heap's
 * size, except those that replace the script or wait for a debugger.
 */
export function listNodeArguments(entry: string): string[] {
  const isOwn = (flag = ''): boolean => evalFlag.test(flag) || flag.startsWith('--inspect')
  const flags = process.execArgv.filter(
    (one, at, all) => !isOwn(one) && (one.startsWith('-') || !isOwn(all[at - 1])),
  )
  return [...flags, entry, ...process.argv.slice(2)]
}

/**
 * Identifies the code that a process has loaded. The revision covers only the declarations of
 * jobs, so the entry script counts too: in a bundle, it holds all the code.
 */
export function identifyCode(entry: string, revision: string, version = ''): string {
  const hash = createHash('sha256').update([clientVersion, revision, version].join('\n'))
  try {
    hash.update(readFileSync(entry))
  } catch {
    // Node also accepts a script's folder, or its name without the extension.
  }
  return hash.digest('hex')
}
