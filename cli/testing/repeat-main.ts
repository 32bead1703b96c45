// Runs one command line of schedctl after the other, each as a message from the parent asks.
// Starting a process and loading the protos takes thirty times as long as a command.
// A command is over when its process would have ended, so one that leaves a handle open hangs.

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
