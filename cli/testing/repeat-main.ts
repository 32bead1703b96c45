// A child process for tests, which runs the schedctl command lines that its parent sends, one after
// another. Starting a new process and loading the protos would take thirty times as long as a
// command. A command counts as finished when the event loop is empty, so one that leaks a handle
// hangs, as it would for a user.

import { once } from 'node:events'
import { flushCompileCache } from 'node:module'
import { pathToFileURL } from 'node:url'
import type { Ran } from './schedctl-process.ts'

const bundle = process.env['SCHEDD_TEST_BUNDLE']
const { runProgram }: { runProgram: () => Promise<void> } = bundle
  ? await import(pathToFileURL(bundle).href)
  : await import('../program.ts')

let printed = { stdout: '', stderr: '' }

for (const name of ['stdout', 'stderr'] as const) {
  process[name].write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    printed[name] += Buffer.from(chunk).toString()
    const written = rest.at(-1)
    if (typeof written === 'function') queueMicrotask(() => written())
    return true
  }
}

// A message is a command line, or else variables for the commands that follow.
process.on('message', (message: string[] | NodeJS.ProcessEnv) => {
  if (Array.isArray(message)) void run(message)
  else Object.assign(process.env, message)
})

async function run(args: readonly string[]): Promise<void> {
  printed = { stdout: '', stderr: '' }
  process.exitCode = 0
  process.argv.splice(2, Infinity, ...args)
  process.channel?.unref()
  await Promise.all([runProgram(), once(process, 'beforeExit')])
  process.channel?.ref()
  process.removeAllListeners('SIGINT')
  // The parent kills this process, so it cannot save the cache when it exits.
  flushCompileCache()
  process.send?.({ code: Number(process.exitCode), ...printed } satisfies Ran)
}
