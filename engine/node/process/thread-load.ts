// Measures how busy the main thread is. Load control paces the node by this (kernel/load/).

import { systemClock } from '#base/clock'

/** Returns the CPU time that the thread has used since its start. */
export function readThreadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

/**
 * Returns a function that gives the thread's utilization since its previous call. That includes the
 * time in which the thread waited for a core or for the disk, because calls wait then too.
 */
export function watchEventLoop(): () => number {
  // Node counts a sleep as work if a signal interrupts it, and V8's profiler sends one every
  // millisecond. An idle thread then seems saturated, and would start only a few tasks.
  const isProfiled = process.execArgv.includes('--cpu-prof')
  const readBusyMs = isProfiled ? readThreadCpuMs : () => performance.eventLoopUtilization().active
  let last = { atMs: systemClock.monotonicMs(), busyMs: readBusyMs() }
  return () => {
    const before = last
    last = { atMs: systemClock.monotonicMs(), busyMs: readBusyMs() }
    return Math.min(1, (last.busyMs - before.busyMs) / (last.atMs - before.atMs || 1))
  }
}
