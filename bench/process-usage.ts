// Reads the resource usage of processes from Linux's /proc: CPU time by kind of thread, dirtied
// pages and memory. A process that has exited counts as zero.

import { readdirSync, readFileSync } from 'node:fs'

/** Milliseconds of CPU, user and system. */
export interface CpuUsage {
  /** The main JavaScript thread. */
  readonly mainMs: number
  /** V8's background threads for garbage collection and compilation. */
  readonly v8Ms: number
  /** libuv's pool: files, LevelDB, name resolution. */
  readonly poolMs: number
  /** The thread that sends webhooks, and any threads that libraries start. */
  readonly otherMs: number
}

export interface ProcessUsage extends CpuUsage {
  /**
   * Pages dirtied, by the kernel's account. It counts whole folios: a small write into a large one
   * counts for up to 256 KiB, so this may be ten times what reaches the disk.
   */
  readonly bytesDirtied: number
}

/**
 * The kernel reports the CPU time of exited children in USER_HZ, which is hundredths of a second.
 */
const tickMs = 10

export const nothingUsed: ProcessUsage = {
  mainMs: 0,
  v8Ms: 0,
  poolMs: 0,
  otherMs: 0,
  bytesDirtied: 0,
}

/** Returns the usage of a process and all its descendants, including those that have exited. */
export function readTreeUsage(pid: number): ProcessUsage {
  const stat = readTextOrEmpty(`/proc/${pid}/stat`)
  // Skip past the process name, which may contain spaces. `fields[0]` is then field 3 of proc(5).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const endedMs = (Number(fields[13] ?? 0) + Number(fields[14] ?? 0)) * tickMs
  const own = readUsage(pid)
  return listChildProcesses(pid)
    .map(readTreeUsage)
    .reduce(addUsage, { ...own, otherMs: own.otherMs + endedMs })
}

export function listChildProcesses(pid: number): number[] {
  return listDirectoryOrEmpty(`/proc/${pid}/task`).flatMap((thread) =>
    readTextOrEmpty(`/proc/${pid}/task/${thread}/children`).split(' ').filter(Boolean).map(Number),
  )
}

export function readUsage(pid: number): ProcessUsage {
  const used = { mainMs: 0, v8Ms: 0, poolMs: 0, otherMs: 0 }
  for (const thread of listDirectoryOrEmpty(`/proc/${pid}/task`)) {
    const base = `/proc/${pid}/task/${thread}`
    // `schedstat` has nanoseconds, while `stat` has a resolution of only 10 ms.
    const ms = Number(readTextOrEmpty(`${base}/schedstat`).split(' ')[0] ?? 0) / 1e6
    used[classifyThread(thread === String(pid), readTextOrEmpty(`${base}/comm`).trim())] += ms
  }
  const written = /^write_bytes: (\d+)$/m.exec(readTextOrEmpty(`/proc/${pid}/io`))
  return { ...used, bytesDirtied: Number(written?.[1] ?? 0) }
}

/** Returns how long the main thread has run, and how long it has waited for a core. */
export function readMainThreadTimes(pid: number): { runningMs: number; queuedMs: number } {
  const [runningNs, queuedNs] = readTextOrEmpty(`/proc/${pid}/schedstat`).split(' ')
  return { runningMs: Number(runningNs) / 1e6, queuedMs: Number(queuedNs ?? 0) / 1e6 }
}

function classifyThread(isMain: boolean, name: string): keyof CpuUsage {
  if (isMain) return 'mainMs'
  if (name === 'node-V8Worker' || name.startsWith('DelayedTask')) return 'v8Ms'
  return name === 'libuv-worker' ? 'poolMs' : 'otherMs'
}

export function addUsage(a: ProcessUsage, b: ProcessUsage): ProcessUsage {
  return combineUsage(a, b, 1)
}

export function usageSince(before: ProcessUsage, now: ProcessUsage): ProcessUsage {
  return combineUsage(now, before, -1)
}

function combineUsage(a: ProcessUsage, b: ProcessUsage, sign: 1 | -1): ProcessUsage {
  return {
    mainMs: a.mainMs + sign * b.mainMs,
    v8Ms: a.v8Ms + sign * b.v8Ms,
    poolMs: a.poolMs + sign * b.poolMs,
    otherMs: a.otherMs + sign * b.otherMs,
    bytesDirtied: a.bytesDirtied + sign * b.bytesDirtied,
  }
}

export function totalMs(usage: CpuUsage): number {
  return usage.mainMs + usage.v8Ms + usage.poolMs + usage.otherMs
}

/** Proportional set size: shared pages count once over all processes. */
export function pssBytes(pid: number): number {
  const pss = /^Pss:\s+(\d+) kB$/m.exec(readTextOrEmpty(`/proc/${pid}/smaps_rollup`))
  return Number(pss?.[1] ?? 0) * 1024
}

/**
 * Returns the process's anonymous memory. That excludes the state store's memory-mapped files,
 * whose pages the kernel can reclaim at any time.
 */
export function ownBytes(pid: number): number {
  const own = /^Pss_Anon:\s+(\d+) kB$/m.exec(readTextOrEmpty(`/proc/${pid}/smaps_rollup`))
  return Number(own?.[1] ?? 0) * 1024
}

/** The most memory that the process ever had in use. */
export function peakBytes(pid: number): number {
  return readStatusBytes(pid, 'VmHWM')
}

/** The memory that the process has in use, including the pages of files that it has mapped. */
export function residentBytes(pid: number): number {
  return readStatusBytes(pid, 'VmRSS')
}

function readStatusBytes(pid: number, field: string): number {
  const status = readTextOrEmpty(`/proc/${pid}/status`)
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1] ?? 0) * 1024
}

function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function listDirectoryOrEmpty(path: string): string[] {
  try {
    return readdirSync(path)
  } catch {
    return []
  }
}
