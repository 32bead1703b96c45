// Injects a mutant (a deliberate bug) into a process that is started with `node --import
// .../hook.ts`. The variable MUTANT holds the mutant as JSON. The hook changes one file's source as
// it is loaded, and never on disk.
//
// The file MUTANT_LOG records that the bug was loaded, and any uncaught exception, because a test
// may hide the output of its child processes.
//   MUTANT-1. Production code has no switch for bugs. A bug exists only in a process that loads
//       this hook.

import { appendFileSync, readFileSync } from 'node:fs'
import { registerHooks, syncBuiltinESMExports } from 'node:module'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import threads, { type WorkerOptions } from 'node:worker_threads'
import type { Mutant } from './mutant.ts'
import { plant } from './plant.ts'

const { MUTANT: json, MUTANT_LOG: log } = process.env

if (json !== undefined) {
  const mutant = JSON.parse(json) as Mutant
  const path = resolve(import.meta.dirname, '../../..', mutant.file)
  const target = pathToFileURL(path).href
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context)
      if (url !== target) return loaded
      note('loaded')
      return { ...loaded, source: plant(mutant, readFileSync(path, 'utf8')) }
    },
  })
  process.on('uncaughtExceptionMonitor', (error) => note(String(error)))
  passHookToThreads()
}

/** The test kit starts its nodes in a thread without the process's hooks. This one must follow. */
function passHookToThreads(): void {
  threads.Worker = class extends threads.Worker {
    constructor(file: string | URL, options: WorkerOptions = {}) {
      const execArgv = options.execArgv && [...options.execArgv, '--import', import.meta.url]
      super(file, execArgv ? { ...options, execArgv } : options)
    }
  }
  syncBuiltinESMExports()
}

function note(line: string): void {
  if (log !== undefined) appendFileSync(log, `${line}\n`)
}
