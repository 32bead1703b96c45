// Runs one shell command for `schedctl worker exec` in its own POSIX session, and keeps the end of
// its output. allowed-commands.ts decides which commands may run.
//   EXEC-2. When a run that was stopped returns, all its processes have ended or were killed.

import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CommandProcesses } from './command-processes.ts'

export interface ShellCommand {
  readonly shell: string
  readonly text: string
  readonly directory: string
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The command's stdin. If it is undefined, the command gets the task's payload. */
  readonly input: string | undefined
}

export interface RunOptions {
  readonly input: string | Uint8Array
  readonly signal: AbortSignal
  /** The time between SIGTERM and SIGKILL when the command is stopped. */
  readonly graceMs: number
  readonly onOutput?: (output: string) => void
}

export interface CommandResult {
  readonly exitCode: number | null
  readonly signal: string | null
  readonly wasStopped: boolean
  /** The end of stdout and stderr, in the order of arrival. */
  readonly output: string
  readonly outputBytes: number
}

/** This much output fits into a task's result, even if JSON needs six characters for each byte. */
export const outputBytesMax = 10 * 1024
/**
 * How long to wait for more output after the shell exits. The wait is limited because a background
 * process may keep the pipe open forever.
 */
const lastOutputWaitMs = 500
/**
 * The script of a relay process, which copies the command's output to the worker and discards it
 * once the worker has exited. Without the relay, the command, or a service that it has started,
 * would then die of SIGPIPE.
 */
const relayScript = 'cat || exec cat > /dev/null'

const running = new Set<CommandProcesses>()

/** Kills all running commands without a grace period. The worker calls it as it exits. */
export function killRunningCommands(): void {
  for (const processes of running) processes.kill()
}

/** Rejects if the shell cannot be started. */
export async function runShellCommand(
  command: ShellCommand,
  options: RunOptions,
): Promise<CommandResult> {
  const { signal, graceMs } = options
  signal.throwIfAborted()
  const { child, output } = await start(command)
  const processes = new CommandProcesses(child.pid as number)
  running.add(processes)
  let tail = Buffer.alloc(0)
  let outputBytes = 0
  let { onOutput } = options
  output.on('data', (chunk: Buffer) => {
    outputBytes += chunk.length
    tail = Buffer.concat([tail, chunk]).subarray(-outputBytesMax)
    onOutput?.(tail.toString())
  })
  output.resume()
  // A command need not read its input.
  child.stdin?.on('error', () => {}).end(options.input)
  const closed = new Promise((resolve) => output.once('close', resolve))
  let stopping: Promise<void> | undefined
  const stop = (): void => {
    // If this process was stalled, the timeout can fire before the command's exit is delivered.
    // Wait one turn of the event loop, so that a finished command is not reported as stopped.
    setImmediate(() => {
      if (child.exitCode === null && child.signalCode === null) stopping = processes.stop(graceMs)
    })
  }
  if (signal.aborted) stop()
  else signal.addEventListener('abort', stop, { once: true })
  await once(child, 'exit')
  signal.removeEventListener('abort', stop)
  await stopping
  running.delete(processes)
  await Promise.race([closed, sleep(lastOutputWaitMs)])
  onOutput = undefined
  output.unref()
  const { exitCode, signalCode } = child
  const wasStopped = stopping !== undefined
  return { exitCode, signal: signalCode, wasStopped, output: tail.toString(), outputBytes }
}

async function start(command: ShellCommand): Promise<{ child: ChildProcess; output: Socket }> {
  const { shell, text, directory: cwd, environment: env } = command
  const { PATH } = process.env
  const relay = spawn('/bin/sh', ['-c', relayScript], {
    cwd: '/',
    env: { PATH: `/usr/bin:/bin:${PATH ?? ''}` },
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  try {
    await waitForRelay(relay)
    const stdio: StdioOptions = ['pipe', relay.stdin, relay.stdin]
    // When its input is a socket, as ours is, bash takes the caller for a remote login and reads
    // ~/.bashrc. It does not do so under cron.
    const flags = basename(shell) === 'bash' ? ['--norc'] : []
    const child = spawn(shell, [...flags, '-c', text], { cwd, env, detached: true, stdio })
    await once(child, 'spawn')
    relay.unref()
    return { child, output: relay.stdout as Socket }
  } catch (cause) {
    throw new Error(`${shell} cannot be started in ${cwd}: ${(cause as Error).message}`, { cause })
  } finally {
    // Closes only our copy; `end` would shut the socket down for the command too.
    relay.stdin?.destroy()
  }
}

/**
 * Waits until the relay has echoed a newline, which proves that it is running. On a busy machine, a
 * short command could otherwise finish long before its output is read.
 */
function waitForRelay(relay: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    relay.on('error', reject).once('exit', () => reject(new Error('"cat" cannot be run')))
    relay.stdin?.on('error', () => {}).write('\n')
    relay.stdout?.once('data', () => {
      relay.stdout?.pause()
      resolve()
    })
  })
}
