// Chooses the time limits of a test process.
//   RUNNER-5. Unit tests and simulations are limited by CPU time, so a busy machine does not fail
//       them. Their limits on wall-clock time are longer, and only end a test that hangs.

export interface TimeLimits {
  /** The wall-clock time of each test. */
  readonly testMsMax: number
  /** The wall-clock time of the process. */
  readonly msMax: number
  /** The CPU time of the process, without that of its children. */
  readonly cpuMsMax?: number
}

const minute = 60_000
/** A process may get as little as this share of a core, and still use up its CPU time. */
const coreShareMin = 1 / 4

export function chooseTimeLimits(job: {
  readonly isShort: boolean
  /** A test of real servers mostly waits, so its CPU time would not show that it is stuck. */
  readonly startsServers: boolean
  readonly seconds: number
}): TimeLimits {
  // On a new machine, a slow test may first have to wait for a download or a compiler.
  const testMsMax = (job.isShort ? 3 : 9) * minute
  const msMax = Math.max((job.isShort ? 4 : 12) * minute, 3 * job.seconds * 1_000)
  return job.startsServers ? { testMsMax, msMax } : limitByCpuTime({ testMsMax, msMax })
}

/** Makes the process's limit one of CPU time, and extends both limits on wall-clock time. */
export function limitByCpuTime({ testMsMax, msMax }: TimeLimits): TimeLimits {
  return { cpuMsMax: msMax, testMsMax: testMsMax / coreShareMin, msMax: msMax / coreShareMin }
}
