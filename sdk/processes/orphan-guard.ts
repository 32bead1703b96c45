// Kills a worker's job processes when the worker has died. A job process cannot notice that itself
// while a handler or its start-up code blocks, and a killed worker runs no cleanup.
//   PROCESS-3. No job process, and no program in its process group, outlives its worker.
//
// The guard is one small process that reads the current process groups from a pipe. The kernel
// closes that pipe however the worker ends. The guard's source is a string, so that it needs no
// file beside a bundle.

import { type ChildProcess, spawn } from 'node:child_process'
import { startingEntryVariable } from './process-messages.ts'

const guardSource = `
process.title = 'schedd-orphan-guard'
for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(name, () => {})
let lines = ['', '']
process.stdin.on('data', (text) => (lines = (lines.join('\\n') + text).split('\\n').slice(-2)))
process.stdin.on('close', () => {
  for (const group of lines[0].split(' ').filter(Boolean)) {
    try { process.kill(-group, 'SIGKILL') } catch {}
  }
})`
const restartPauseMs = 1_000

export class OrphanGuard {
  readonly #groups = new Set<number>()
  readonly #entry: string
  #guard: ChildProcess | undefined

  constructor(entry: string) {
    this.#entry = entry
  }

  add(group: number): void {
    this.#groups.add(group)
    this.#update()
  }

  /** Call this as soon as the group is gone, since the system may then reuse its id. */
  remove(group: number): void {
    this.#groups.delete(group)
    this.#update()
  }

  #update(): void {
    if (this.#groups.size > 0) this.#guard ??= this.#start()
    this.#guard?.stdin?.write(`${[...this.#groups].join(' ')}\n`)
  }

  /** Lets the guard exit. The job processes must have ended. */
  close(): void {
    this.#guard?.stdin?.end()
  }

  #start(): ChildProcess | undefined {
    const restart = (): void => {
      this.#guard = undefined
      setTimeout(() => this.#update(), restartPauseMs).unref()
    }
    try {
      const guard = spawn(process.execPath, ['-e', guardSource], {
        // A kill of the worker's process group must not reach the guard.
        detached: true,
        stdio: ['pipe', 'ignore', 'ignore'],
        // A packager's executable may ignore `-e`, and run the worker again (PROCESS-6).
        env: { ...process.env, NODE_OPTIONS: '', [startingEntryVariable]: this.#entry },
      })
      guard.on('error', () => {}).on('close', restart)
      guard.stdin?.on('error', () => {})
      guard.unref()
      return guard
    } catch {
      // The system has no room for a process at present.
      restart()
      return undefined
    }
  }
}
