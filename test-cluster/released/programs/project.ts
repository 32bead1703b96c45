// A project is a temporary copy of the last release's examples and tests. It stands for the code of
// a user who has upgraded the client and changed nothing else.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { cpSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

export const checkout: string = join(import.meta.dirname, '../../..')

export interface Project {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** Ends the project's programs when its test ends. */
  readonly signal: AbortSignal
}

/** Copies the paths that match the patterns. Skips the test if the git history is missing. */
export async function projectFor(
  t: TestContext,
  patterns: readonly string[],
): Promise<Project | undefined> {
  const released = await orSkip(t, unpackReleased(lastRelease))
  if (released === undefined) return undefined
  const cwd = mkdtempSync(join(tmpdir(), `schedd-${lastRelease.version}-`))
  t.after(() => rmSync(cwd, { recursive: true, force: true }))
  for (const path of globSync(patterns, { cwd: released })) {
    cpSync(join(released, path), join(cwd, path), { recursive: true })
  }
  return { cwd, env: { ...compileCache, PATH: process.env['PATH'], HOME: cwd }, signal: t.signal }
}

export function withEnv(project: Project, env: NodeJS.ProcessEnv): Project {
  return { ...project, env: { ...project.env, ...env } }
}

/** Resolves with the program's output, which is also in the error if the program fails. */
export function run(project: Project, [file = '', ...args]: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(file, args, { ...project, maxBuffer: 64 << 20 }, (error, output) => {
      if (error === null) resolve(output)
      else reject(new Error(`${error.message}\n${output}`))
    })
  })
}

/** Runs an example worker until an example producer has printed that worker's greeting. */
export async function assertGreets(
  project: Project,
  [file = '', ...args]: readonly string[],
  producer: readonly string[],
): Promise<void> {
  const { cwd, env } = project
  const worker = spawn(file, args, { cwd, env, stdio: ['ignore', 'ignore', 'inherit'] })
  const ended = new Promise<string>((resolve) =>
    worker.on('exit', () => resolve('the worker died')),
  )
  try {
    assert.match(await Promise.race([run(project, producer), ended]), /hello,? Ada/i)
  } finally {
    worker.kill('SIGTERM')
    await ended
  }
}
