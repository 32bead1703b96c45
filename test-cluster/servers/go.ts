// Provides the oldest Go toolchain that the Go client supports. Its environment forbids downloads,
// and enables the race detector if a C compiler is available.

import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { condaPackages } from './conda-packages.ts'
import { MissingTool, orSkip } from './missing-tool.ts'
import { withFolderLock } from './tool-cache.ts'

/**
 * All commands have the same flags, so that they share Go's build cache. With -trimpath, so do
 * copies of the client in other folders. Inlining and debug information would only cost time.
 */
const buildFlags = [
  ...['-buildvcs=false', '-modcacherw', '-trimpath'],
  ...["'-gcflags=all=-l -dwarf=false'", '-ldflags=-w'],
]

export interface Go {
  readonly env: NodeJS.ProcessEnv
  /** Runs a shell script and returns its output. Rejects with the output if it fails. */
  run(script: string, cwd: string, env?: NodeJS.ProcessEnv): Promise<string>
}

/** Returns the folder with Go's programs. Rejects with {@link MissingTool}. */
export function fetchGoToolchain(): Promise<string> {
  return condaPackages('go', ['go-nocgo=1.24'])
}

/** Skips the test and returns undefined if Go is not available. */
export async function goFor(t: TestContext): Promise<Go | undefined> {
  const programs = await orSkip(t, fetchGoToolchain())
  if (programs === undefined) return undefined
  // The race detector needs a C compiler and the C library's headers.
  const probe = spawnSync('gcc', ['-E', '-'], { input: '#include <stdlib.h>\n' })
  const hasCompiler = probe.status === 0
  if (!hasCompiler) {
    const missing = new MissingTool('gcc', "not on PATH, or without the C library's headers")
    await t.test('the race detector is on', (sub) => orSkip(sub, Promise.reject(missing)))
  }
  const env = {
    ...process.env,
    PATH: `${programs}:${process.env['PATH']}`,
    GOROOT: join(programs, '../go'),
    GOENV: 'off',
    GOTOOLCHAIN: 'local',
    GOPROXY: 'off',
    GOSUMDB: 'off',
    GOWORK: 'off',
    GOFLAGS: [...buildFlags, ...(hasCompiler ? ['-race'] : [])].join(' '),
    // The compiler is faster if it collects garbage less often.
    GOGC: '400',
    CGO_ENABLED: hasCompiler ? '1' : '0',
    CC: 'gcc',
    GORACE: 'atexit_sleep_ms=0',
  }
  const run: Go['run'] = (script, cwd, more) =>
    new Promise((resolve, reject) => {
      // Bash takes a socket on its stdin for a remote login, and ~/.bashrc may select another Go.
      const args = ['--norc', '-e', '-o', 'pipefail', '-c', script]
      execFile('bash', args, { cwd, env: { ...env, ...more } }, (error, stdout) => {
        if (error === null) resolve(stdout)
        else reject(new Error(`${error.message}\n${stdout}`))
      })
    })
  // Jobs that begin together with an empty cache would each compile the same packages.
  await withFolderLock(
    programs,
    async () => void (await run('go build net/http testing', programs)),
  )
  return { env, run }
}
