// Runs the programs of the client tests, and gives them temporary folders.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'

export const buildCache = join(import.meta.dirname, '../../../node_modules/.cache/clients')

export interface Place {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
}

/** The folder lasts until the process exits, so that several tests can use it. */
export function createScratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-scratch-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Resolves with all that the program printed, which is also in the error if it fails. */
export function run([file = '', ...args]: readonly string[], { cwd, env }: Place): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(file, args, { cwd, env }, (error, output, errors) => {
      if (error === null) resolve(output + errors)
      else reject(new Error(`${error.message}\n${output}`))
    })
  })
}

/** Starts a program that is killed when the test ends. If it fails, the test shows its errors. */
export function start(t: TestContext, command: readonly string[], place: Place): ChildProcess {
  const [file = '', ...args] = command
  const program = spawn(file, args, { ...place, stdio: ['ignore', 'ignore', 'pipe'] })
  let errors = ''
  program.stderr.on('data', (text: Buffer) => (errors += text.toString()))
  program.on('exit', (code) => code && t.diagnostic(`note: ${args.join(' ')}: ${errors}`))
  t.after(() => program.kill('SIGKILL'))
  return program
}
