// Says how to start each language's driver, the program through which tests use a client library.
// test-cluster/interfaces/conformance/README.md describes its protocol. A function returns
// undefined if the language's tools are missing. It has then skipped the test, and the caller has
// to return.

import { writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { DriverOptions } from '../conformance/driver-process.ts'
import { debianPackages } from '#test-cluster/rig/servers/debian-packages'
import { goFor, goVersion } from '#test-cluster/rig/servers/go'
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
  version: 'oldest' | 'recent',
  client: 'blocking' | 'asyncio' = 'blocking',
): Promise<DriverOptions | undefined> {
  const command = await pythonFor(t, version)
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
  const GOWORK = go && (withPostgres ? await writePostgresWorkspace(t) : 'off')
  if (go === undefined || GOWORK === undefined) return undefined
  const command = join(buildCache, withPostgres ? 'go-driver-postgres' : 'go-driver')
  // A build of the package ignores link_postgres.go, and a build of the listed files includes it.
  const sources = withPostgres ? './internal/driver/*.go' : './internal/driver'
  // Go leaves a program alone that is up to date. Without the lock, test files that start together
  // would write the same program at once.
  await withFolderLock(goModule, async () => {
    await go.run(`go build -o '${command}' ${sources}`, goModule, { GOWORK })
  })
  // A data race ends the driver, which fails the test.
  return { command, env: { ...go.env, GORACE: `${go.env['GORACE']} halt_on_error=1` } }
}

/** Returns the path of a Go workspace that adds lib/pq, which the client must not depend on. */
export async function writePostgresWorkspace(t: TestContext): Promise<string | undefined> {
  const packages = await orSkip(t, debianPackages(['golang-github-lib-pq-dev']))
  if (packages === undefined) return undefined
  const sources = join(packages.root, 'usr/share/gocode/src/github.com/lib/pq')
  const path = join(createScratchFolder(), 'go.work')
  const modules = `use ${goModule}\nuse ${join(goModule, 'internal/pgtest')}`
  writeFileSync(path, `go ${goVersion}\n${modules}\nreplace github.com/lib/pq => ${sources}\n`)
  return path
}
