// Says how to start each language's driver, the program through which tests use a client library.
// test-cluster/interfaces/conformance/README.md describes its protocol. A function returns
// undefined if the language's tools are missing. It has then skipped the test, and the caller has
// to return.

import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { DriverOptions } from '../conformance/driver-process.ts'
import { fetchGoModules, goFor, goVersion } from '#test-cluster/rig/servers/go'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { withFolderLock } from '#test-cluster/rig/servers/tool-cache'
import { buildCache, createScratchFolder } from './programs.ts'

export const goModule = join(import.meta.dirname, '../../../clients/go')

/** The variable LANGUAGES, such as `go,typescript`, limits a suite to those clients. */
export const isChosen = (client: string): boolean =>
  (process.env['LANGUAGES'] ?? '').split(',').some((language) => client.startsWith(language))

export const typescriptDriver: DriverOptions = {
  command: process.execPath,
  args: [join(import.meta.dirname, '../conformance/typescript-driver.ts')],
}

export async function findPythonDriver(
  t: TestContext,
  client: 'blocking' | 'asyncio' = 'blocking',
): Promise<DriverOptions | undefined> {
  const command = await pythonFor(t)
  if (command === undefined) return undefined
  const PYTHONPATH = [pythonEnv.PYTHONPATH, join(pythonClient, 'tests')].join(delimiter)
  const env = { ...pythonEnv, PYTHONPATH }
  return {
    command,
    args: ['-m', 'driver', client],
    env,
    lacks: client === 'blocking' ? ['abort'] : [],
  }
}

export async function buildGoDriver(
  t: TestContext,
  { withPostgres = false } = {},
): Promise<DriverOptions | undefined> {
  const go = await goFor(t)
  const workspace = go && (withPostgres ? await writePostgresWorkspace(t) : {})
  if (go === undefined || workspace === undefined) return undefined
  const command = join(buildCache, withPostgres ? 'go-driver-postgres' : 'go-driver')
  // A build of the package ignores link_postgres.go, and a build of the listed files includes it.
  const sources = withPostgres ? './internal/driver/*.go' : './internal/driver'
  // Go leaves a program alone that is up to date. Without the lock, test files that start together
  // would write the same program at once.
  await withFolderLock(goModule, async () => {
    await go.run(`go build -o '${command}' ${sources}`, goModule, workspace)
  })
  // A data race ends the driver, which fails the test.
  return { command, env: { ...go.env, GORACE: `${go.env['GORACE']} halt_on_error=1` } }
}

/** Returns the variables of a Go workspace that adds lib/pq, which the client must not depend on. */
export const writePostgresWorkspace = (t: TestContext): Promise<NodeJS.ProcessEnv | undefined> =>
  writeGoWorkspace(t, join(goModule, 'internal/pgtest'))

/** Returns the variables of a Go workspace with the client, a test's module and what that requires. */
export async function writeGoWorkspace(
  t: TestContext,
  module: string,
): Promise<NodeJS.ProcessEnv | undefined> {
  const GOMODCACHE = await orSkip(t, fetchGoModules(module))
  if (GOMODCACHE === undefined) return undefined
  const GOWORK = join(createScratchFolder(), 'go.work')
  writeFileSync(GOWORK, `go ${goVersion}\nuse ${goModule}\nuse ${module}\n`)
  return { GOWORK, GOMODCACHE }
}
