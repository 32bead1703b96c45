// Stops all processes that a shell command has started. The shell is the leader of its own POSIX
// session. Signalling its process group is not enough, because `timeout` and shells with job
// control create further process groups.

import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const pollMs = 25

export class CommandProcesses {
  private readonly sessions: Set<number>
  private groups: ReadonlySet<number>

  constructor(shellPid: number) {
    this.sessions = new Set([shellPid])
    this.groups = new Set([shellPid])
  }

  /** Sends SIGTERM, and then SIGKILL to the processes that are still running after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    const untilMs = performance.now() + graceMs
    this.findGroups()
    this.signal('SIGTERM')
    while (this.isRunning() && performance.now() < untilMs) await sleep(pollMs)
    this.kill()
  }

  kill(): void {
    this.findGroups()
    this.signal('SIGKILL')
  }

  private isRunning(): boolean {
    if (this.signal(0)) return true
    // A SIGTERM handler may have started new processes to clean up. They get the rest of the grace
    // period too.
    this.findGroups()
    return this.signal(0)
  }

  /** Signals all known process groups. Returns false if no process is left that we may signal. */
  private signal(signal: NodeJS.Signals | 0): boolean {
    return [...this.groups].filter((group) => signalGroup(group, signal)).length > 0
  }

  private findGroups(): void {
    const all = listProcesses()
    if (all.length === 0) return
    // A child may begin a session of its own, as under `su` or `setsid -w`.
    const sessionOf = new Map(all.map(({ pid, session }) => [pid, session]))
    for (let count = 0; count < this.sessions.size;) {
      count = this.sessions.size
      for (const { parent, session } of all) {
        if (this.sessions.has(sessionOf.get(parent) ?? -1)) this.sessions.add(session)
      }
    }
    const own = all.filter(({ session }) => this.sessions.has(session))
    this.groups = new Set(own.map(({ group }) => group))
  }
}

function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal)
  } catch {
    return false
  }
}

interface ProcessIds {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly session: number
}

/**
 * Lists all processes from Linux's /proc. On other systems the list is empty, and only the shell's
 * own process group gets signalled.
 */
function listProcesses(): ProcessIds[] {
  const pids = tryRead(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? []
  return pids.flatMap((pid) => {
    const stat = tryRead(() => readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? ''
    // These fields follow the program's name, which is in parentheses and may contain any
    // character.
    const [, parent, group, session] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ', 4)
      .map(Number)
    // A process group of 0 is outside our PID namespace. Skip it, because kill(2) would take 0 to
    // mean our own process group.
    return parent === undefined || !group || !session
      ? []
      : { pid: Number(pid), parent, group, session }
  })
}

function tryRead<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
