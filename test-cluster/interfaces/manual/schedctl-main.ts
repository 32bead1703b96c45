// Runs the schedctl commands of the manual's examples one after another, because loading the
// program costs far more than most commands. The argument is a named pipe. The script `schedctl`
// (steps.ts) writes a command to it, and reads back shell code that prints its output and exits.

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const [pipe = ''] = process.argv.slice(2)
const bundle = process.env['SCHEDD_TEST_BUNDLE']
const { runProgram }: { runProgram: () => Promise<void> } = bundle
  ? await import(pathToFileURL(bundle).href)
  : await import('../../../cli/program.ts')

let answer = ''
for (const stream of [process.stdout, process.stderr]) {
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    const quoted = Buffer.from(chunk).toString().replaceAll("'", `'\\''`)
    answer += `printf %s '${quoted}' >&${stream.fd}\n`
    const written = rest.at(-1)
    if (typeof written === 'function') queueMicrotask(() => written())
    return true
  }
}

for (;;) {
  const [count, ...words] = readFileSync(pipe, 'utf8').split('\0').slice(0, -1)
  process.argv.splice(2, Infinity, ...words.splice(0, Number(count)))
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name)
  Object.assign(process.env, Object.fromEntries(words.map((word) => word.split(/=(.*)/s))))
  process.chdir(process.env['PWD'] ?? '')
  answer = ''
  process.exitCode = 0
  // As for a user, a command ends when the event loop is empty. The immediate restarts the loop.
  await Promise.all([runProgram(), setImmediate(), once(process, 'beforeExit')])
  process.removeAllListeners('SIGINT')
  writeFileSync(pipe, `${answer}exit ${process.exitCode}\n`)
}
