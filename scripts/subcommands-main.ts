// `subcommands-main.ts SCRIPT NAME ARGUMENT...` starts the program that subcommands.ts lists under
// this npm script and name. The program replaces this process, so its signals and its exit code
// need no forwarding.

import { writeSync } from 'node:fs'
import { formatUsage, type Program, scripts } from './subcommands.ts'

const [scriptName = '', ...words] = process.argv.slice(2)
const script = scripts[scriptName]
if (script === undefined) throw new Error(`subcommands.ts has no script "${scriptName}"`)

const [name = '', ...rest] = words
const subcommand = new Map(Object.entries(script.subcommands)).get(name)
if (subcommand !== undefined) execute(subcommand, rest)

const usage = formatUsage(scriptName, script)
const wantsHelp = name === '--help'
// The other program then adds its own usage.
if (wantsHelp) writeSync(1, usage)
if (script.otherwise !== undefined) execute(script.otherwise, words)
if (!wantsHelp) {
  console.error(name === '' ? usage : `There is no "${name}".\n${usage}`)
  process.exitCode = 2
}

function execute({ args, env }: Program, own: readonly string[]): void {
  const node = process.execPath
  process.execve?.(node, [node, ...args, ...own], { ...process.env, ...env })
  throw new Error(`npm run ${scriptName} needs Linux or macOS`)
}
