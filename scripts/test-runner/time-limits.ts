// Chooses the time limits of a test process, and watches its CPU time.
//   RUNNER-5. Unit tests and simulations are limited by CPU time, so a busy machine does not fail
//       them. Their limits on wall-clock time are longer, and only end a test that hangs.

import { readCpuTime } from './cpu-time.ts'

export interface TimeLimits {
  /** The wall-clock time of each test. */
  readonly testMsMax: number
  /** The wall-clock time of the process. */
  readonly msMax: number
  /** The CPU time of the process, without that of its children. */
  readonly cpuMsMax?: number
  /** The wall-clock time for which the process may use next to no CPU. */
  readonly idleMsMax?: number
}

const minute = 60_000
const checkEveryMs = 1_000
/** A process that uses less than this share of a core only runs its timers. */
const idleShareMax = 0.02
/** A process may get as little as this share of a core, and still use up its CPU time. */
const coreShareMin = 1 / 4
/** The check of a release sets these variables, which give the tests in a folder more work. */
const extendedFolders = { RELEASED_ALL: '/released/programs/', GIT_INSTALL: '/packages/' }
/** Such a test may take this many times its recorded duration. */
const extendedFactor = 8

export function isExtended(path: string, env: NodeJS.ProcessEnv): boolean {
  return Object.entries(extendedFolders).some(
    ([variable, folder]) => env[variable] === '1' && path.includes(folder),
  )
}

export function chooseTimeLimits(job: {
  readonly isShort: boolean
  /** A test of real servers mostly waits, so its CPU time would not show that it is stuck. */
  readonly startsServers: boolean
  /** The recorded duration. */
  readonly seconds: number
  readonly isExtended?: boolean
}): TimeLimits {
  // On a new machine, a slow test may first have to wait for a download or a compiler.
  const testMsMax = (job.isShort ? 3 : 9) * minute
  const seconds = job.seconds * (job.isExtended === true ? extendedFactor : 1)
  const msMax = Math.max((job.isShort ? 4 : 12) * minute, 3 * seconds * 1_000)
  return job.startsServers ? { testMsMax, msMax } : limitByCpuTime({ testMsMax, msMax })
}

/**
 * Makes the process's limit one of CPU time, and extends both limits on wall-clock time. A test that
 * hangs in a wait is idle, so it is still ended after the shorter time.
 */
export function limitByCpuTime({ testMsMax, msMax }: TimeLimits): TimeLimits {
  return {
    cpuMsMax: msMax,
    idleMsMax: testMsMax,
    testMsMax: testMsMax / coreShareMin,
    msMax: msMax / coreShareMin,
  }
}

/** Calls `end` if the process computes or idles for too long. Clear the timer when it has ended. */
export function watchCpuTime(
  pid: number,
  { cpuMsMax = Infinity, idleMsMax = Infinity }: TimeLimits,
  end: (reason: string) => void,
): NodeJS.Timeout {
  let lastBusy = { atMs: performance.now(), usedMs: 0 }
  const timer = setTimeout(() => {
    const used = readCpuTime(pid)
    if (used === undefined) return
    const [atMs, usedMs] = [performance.now(), used.ownMs + used.descendantsMs]
    if (usedMs - lastBusy.usedMs >= idleShareMax * idleMsMax) lastBusy = { atMs, usedMs }
    if (used.ownMs > cpuMsMax) end(`used more than ${cpuMsMax / 1000} s of CPU: a test may loop`)
    else if (atMs - lastBusy.atMs <= idleMsMax) timer.refresh()
    else end(`was idle for ${idleMsMax / 1000} s: a test hangs, or leaves a handle open`)
  }, checkEveryMs)
  return timer
}
