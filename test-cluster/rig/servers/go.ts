// Provides the Go toolchain, in an environment that forbids downloads. It has the race detector if a
// C compiler is available.

import { execFile, spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { condaPackages } from './conda-packages.ts'
import { findInstalled } from './installed.ts'
import { MissingTool, orSkip } from './missing-tool.ts'
import { fetchIntoCache, withFolderLock } from './tool-cache.ts'

/** The language version, for the `go` line of a workspace or module. */
export const goVersion = '1.27'
const fetchedRelease = `go${goVersion}.5`
const fetchTimeoutMs = 300_000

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

/** Returns the GOROOT of Go, installed or fetched. Rejects with {@link MissingTool}. */
export async function findLatestGo(): Promise<string> {
  const own = findInstalled('go', { versionMin: goVersion, versionArgs: ['version'] })
  if (own !== undefined) return (await promisify(execFile)(own, ['env', 'GOROOT'])).stdout.trim()
  // conda-forge gets a new Go months late, but an older Go can download it as a module.
  const bootstrap = join(await condaPackages('go', ['go-nocgo']), '../go')
  const folder = await fetchIntoCache({
    tool: 'go',
    key: [fetchedRelease, process.arch],
    fetch: async (GOMODCACHE) => {
      const own = { GOROOT: bootstrap, GOTOOLCHAIN: fetchedRelease, GOFLAGS: '-modcacherw' }
      await promisify(execFile)(join(bootstrap, 'bin/go'), ['version'], {
        env: { ...process.env, ...own, GOMODCACHE },
        timeout: fetchTimeoutMs,
      })
    },
    checkFetcher: () => {},
  })
  const [root = ''] = globSync(join(folder, 'golang.org/toolchain@*'))
  return root
}

/**
 * Downloads what the module in this folder requires, and returns the GOMODCACHE for its builds.
 * Rejects with {@link MissingTool}.
 */
export async function fetchGoModules(cwd: string): Promise<string> {
  const GOROOT = await findLatestGo()
  return await fetchIntoCache({
    tool: 'go-modules',
    key: [readFileSync(join(cwd, 'go.sum'), 'utf8')],
    fetch: async (GOMODCACHE) => {
      const own = { GOROOT, GOTOOLCHAIN: 'local', GOWORK: 'off', GOFLAGS: '-modcacherw' }
      await promisify(execFile)(join(GOROOT, 'bin/go'), ['mod', 'download'], {
        cwd,
        env: { ...process.env, ...own, GOMODCACHE },
        timeout: fetchTimeoutMs,
      })
    },
    checkFetcher: () => {},
  })
}

/** The race detector needs a C compiler and the C library's headers. */
async function canDetectRaces(t: TestContext): Promise<boolean> {
  if (spawnSync('gcc', ['-E', '-'], { input: '#include <stdlib.h>\n' }).status === 0) return true
  const missing = new MissingTool('gcc', "not on PATH, or without the C library's headers")
  await t.test('the race detector is on', (sub) => orSkip(sub, Promise.reject(missing)))
  return false
}

/** Skips the test and returns undefined if Go is not available. */
export async function goFor(t: TestContext): Promise<Go | undefined> {
  const root = await orSkip(t, findLatestGo())
  if (root === undefined) return undefined
  const detectsRaces = await canDetectRaces(t)
  const env = {
    ...process.env,
    PATH: `${join(root, 'bin')}:${process.env['PATH']}`,
    GOROOT: root,
    GOENV: 'off',
    GOTOOLCHAIN: 'local',
    GOPROXY: 'off',
    GOSUMDB: 'off',
    GOWORK: 'off',
    GOFLAGS: [...buildFlags, ...(detectsRaces ? ['-race'] : [])].join(' '),
    // The compiler is faster if it collects garbage less often.
    GOGC: '400',
    CGO_ENABLED: detectsRaces ? '1' : '0',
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
  await withFolderLock(root, async () => void (await run('go build net/http testing', root)))
  return { env, run }
}
