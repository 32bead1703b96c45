// Reads how much CPU time a process has used. Only Linux tells us that.

import { readFileSync } from 'node:fs'

export interface CpuTime {
  /** The time of all the process's threads. */
  readonly ownMs: number
  /** The time of the descendants that have ended, and for which it has waited. */
  readonly descendantsMs: number
}

const msPerTick = 10

/** Returns undefined on other systems, and for a process that has ended. */
export function readCpuTime(pid: number | 'self'): CpuTime | undefined {
  let stat: string
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  } catch {
    return undefined
  }
  // These four fields come eleven after the program's name, which may itself contain spaces.
  const [user = 0, system = 0, childUser = 0, childSystem = 0] = stat
    .slice(stat.lastIndexOf(') ') + 2)
    .split(' ')
    .slice(11, 15)
    .map((ticks) => Number(ticks) * msPerTick)
  return { ownMs: user + system, descendantsMs: childUser + childSystem }
}
