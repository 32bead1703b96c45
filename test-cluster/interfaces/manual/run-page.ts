// Runs the examples of some pages of the manual in new Linux namespaces, without network access.
// This file first fetches the tools and starts the servers that the pages need, and then starts
// page-main.ts inside the namespaces.

import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { ipProgram, offlineNamespaces } from '#test-cluster/search/chaos/programs'
import { keepLogFilesOnFailure } from '#test-cluster/rig/node-logs'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { redisProgram } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { cacheFolder } from '#test-cluster/rig/servers/tool-cache'
import { parsePage } from './page.ts'

export interface PageResult {
  /** Empty if every example passed. */
  readonly failure: string
  readonly transcript: string
}

/** Runs the pages on one cluster. Skips the test and returns undefined if a tool is missing. */
export async function runPages(
  t: TestContext,
  paths: readonly string[],
  scratch: string,
): Promise<PageResult | undefined> {
  const [unshare, ...options] = (await orSkip(t, offlineNamespaces())) ?? []
  if (unshare === undefined) return undefined
  const needs = paths.flatMap((path) => parsePage(readFileSync(path, 'utf8')).needs)
  const folder = mkdtempSync(join(scratch, 'page-'))
  keepLogFilesOnFailure(t, join(folder, 'cluster'))
  // A developer's own endpoints, keys and proxies must not reach the examples.
  const { PATH, HOME } = process.env
  const env: NodeJS.ProcessEnv = { PATH, HOME, TMPDIR: folder, ...pythonEnv, ...compileCache }
  // Inside the namespaces the user is root and offline, so point it to the tools fetched here.
  env['SCHEDD_TOOL_CACHE'] = cacheFolder()
  if ((await orSkip(t, ipProgram())) === undefined) return undefined
  if (needs.includes('redis') && (await orSkip(t, redisProgram())) === undefined) return undefined
  if (needs.includes('python')) {
    const python = await pythonFor(t)
    if (python === undefined) return undefined
    // The other programs in the interpreter's folder would hide the system's. A link would not do,
    // because Python finds its virtual environment by the path through which it was started.
    writeFileSync(join(folder, 'python3'), `#!/bin/sh\nexec '${python}' "$@"\n`, { mode: 0o755 })
    env['PATH'] = `${folder}:${PATH}`
  }
  if (needs.includes('postgres')) {
    // PostgreSQL refuses to run as root, so it runs outside the user namespace. The examples reach
    // it through its Unix socket.
    const server = await serverFor(t, startPostgres)
    if (server === undefined) return undefined
    Object.assign(env, {
      PGHOST: join(server.folder, 'data'),
      PGPORT: `${server.port}`,
      PGUSER: 'postgres',
    })
  }
  const main = [process.execPath, join(import.meta.dirname, 'page-main.ts'), folder, ...paths]
  const how = { env, signal: t.signal, killSignal: 'SIGKILL' } as const
  return await new Promise((resolve) => {
    execFile(unshare, [...options, ...main], how, (error, transcript, errors) => {
      resolve({ failure: error === null ? '' : errors || error.message, transcript })
    })
  })
}
