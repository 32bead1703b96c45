// Runs one shell command in a process group of its own, and keeps the end of its output.
// Does not: decide what may run (allowed-commands.ts).
//   EXEC-2. When a run that was stopped returns, its whole process group has ended or was killed.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

export interface ShellCommand {
  readonly shell: string
  readonly text: string
  readonly directory: string
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Undefined: the task's payload. */
  readonly input: string | undefined
}

export interface RunOptions {
  readonly input: string | Uint8Array
  readonly signal: AbortSignal
  /** Between SIGTERM and SIGKILL. */
  readonly graceMs: number
  readonly onOutput?: (output: string) => void
}

export interface Ran {
  readonly exitCode: number | null
  readonly signal: string | null
  readonly wasStopped: boolean
  /** The end of stdout and stderr, in the order of arrival. */
  readonly output: string
  readonly outputBytes: number
}

/** Fits into a task's result even if JSON needs six characters for each byte. */
export const outputBytesMax = 10 * 1024
/** A process left in the background may hold the pipes open for ever. */
const lastOutputWaitMs = 500
const groupPollMs = 25

const runningGroups = new Set<number>()

/** For a worker that has to exit at once. */
export function killRunningCommands(): void {
  for (const group of runningGroups) signalGroup(group, 'SIGKILL')
}

/** Rejects if the shell cannot be started. */
export async function runShellCommand(command: ShellCommand, options: RunOptions): Promise<Ran> {
  const { signal, graceMs } = options
  signal.throwIfAborted()
  const { shell, text, directory: cwd, environment: env } = command
  const child = spawn(shell, ['-c', text], { cwd, env, detached: true })
  await once(child, 'spawn').catch((cause: Error) => {
    throw new Error(`${shell} cannot be started in ${cwd}: ${cause.message}`, { cause })
  })
  const group = child.pid as number
  runningGroups.add(group)
  let tail = Buffer.alloc(0)
  let outputBytes = 0
  let { onOutput } = options
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      outputBytes += chunk.length
      tail = Buffer.concat([tail, chunk]).subarray(-outputBytesMax)
      onOutput?.(tail.toString())
    })
  }
  // A command need not read its input.
  child.stdin.on('error', () => {}).end(options.input)
  const closed = new Promise((resolve) => child.once('close', resolve))
  let stopping: Promise<void> | undefined
  const stop = (): void => {
    stopping = stopGroup(group, graceMs)
  }
  if (signal.aborted) stop()
  else signal.addEventListener('abort', stop, { once: true })
  await once(child, 'exit')
  signal.removeEventListener('abort', stop)
  await stopping
  runningGroups.delete(group)
  await Promise.race([closed, sleep(lastOutputWaitMs)])
  onOutput = undefined
  // The pipes stay open, so that what runs in the background is not ended by SIGPIPE.
  for (const stream of [child.stdout, child.stderr]) (stream as { unref?: () => void }).unref?.()
  const { exitCode, signalCode } = child
  const wasStopped = stopping !== undefined
  return { exitCode, signal: signalCode, wasStopped, output: tail.toString(), outputBytes }
}

async function stopGroup(group: number, graceMs: number): Promise<void> {
  const untilMs = performance.now() + graceMs
  signalGroup(group, 'SIGTERM')
  while (signalGroup(group, 0) && performance.now() < untilMs) await sleep(groupPollMs)
  signalGroup(group, 'SIGKILL')
}

/** False if no process is left that we may signal. */
function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal)
  } catch {
    return false
  }
}
