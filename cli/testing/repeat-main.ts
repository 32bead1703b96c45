// A child process for tests, which runs the schedctl command lines that its parent sends, one after
// another. Starting a new process and loading the protos would take thirty times as long as a
// command. A command counts as finished when the event loop is empty, so one that leaks a handle
// hangs, as it would for a user.

import { once } from 'node:events'
import { runProgram } from '../program.ts'
import type { Ran } from './schedctl-process.ts'

let printed = { stdout: '', stderr: '' }

for (const name of ['stdout', 'stderr'] as const) {
  process[name].write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    printed[name] += Buffer.from(chunk).toString()
    const written = rest.at(-1)
    if (typeof written === 'function') queueMicrotask(() => written())
    return true
  }
}

process.on('message', (args: string[]) => void run(args))

async function run(args: readonly string[]): Promise<void> {
  printed = { stdout: '', stderr: '' }
  process.exitCode = 0
  process.argv.splice(2, Infinity, ...args)
  process.channel?.unref()
  await Promise.all([runProgram(), once(process, 'beforeExit')])
  process.channel?.ref()
  process.removeAllListeners('SIGINT')
  process.send?.({ code: Number(process.exitCode), ...printed } satisfies Ran)
}
