// Starts a real PostgreSQL for tests, with a temporary data folder.

import { execFile, execFileSync } from 'node:child_process'
import { chmodSync, chownSync, globSync, mkdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { debianPackages } from './debian-packages.ts'
import { findInstalled } from './installed.ts'
import { serverFolder, ServerProcess } from './server-process.ts'

/** The id of the user `nobody`, which every machine has. */
const otherUser = 65_534
/** PostgreSQL refuses to run as root. */
const isRoot = process.getuid?.() === 0

/**
 * Starts a server with the user and database `postgres`, and no password. Each setting has the form
 * `name=value`.
 */
export async function startPostgres(settings: readonly string[] = []): Promise<ServerProcess> {
  const { folder: programs, env } = await findPrograms()
  const [port = 0] = await freePorts(1)
  const folder = serverFolder('postgresql')
  const data = join(folder, 'data')
  mkdirSync(data, { mode: 0o700 })
  if (isRoot) {
    chmodSync(folder, 0o755)
    chownSync(data, otherUser, otherUser)
  }
  const initial = ['-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C']
  const [initdb, initdbArgs] = dropRootPrivileges(join(programs, 'initdb'), [
    ...initial,
    '--no-sync',
  ])
  execFileSync(initdb, initdbArgs, { cwd: data, env: { ...process.env, ...env }, stdio: 'pipe' })
  const where = ['-D', data, '-p', `${port}`, '-h', '127.0.0.1', '-k', data]
  const options = [...where, ...settings.flatMap((setting) => ['-c', setting])]
  const [file, args] = dropRootPrivileges(join(programs, 'postgres'), options)
  // The server accepts connections before it allows logins, so ask pg_isready.
  const asks = ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'postgres', '-q']
  const isUp = (): Promise<boolean> =>
    new Promise((resolve) => {
      const options = { env: { ...process.env, ...env } }
      execFile(join(programs, 'pg_isready'), asks, options, (error) => resolve(error === null))
    })
  const server = new ServerProcess({ port, folder, command: { file, args, env }, isUp })
  await server.start()
  return server
}

/**
 * Uses the installed PostgreSQL if the server's user can run it, and Debian's package otherwise.
 */
async function findPrograms(): Promise<{ folder: string; env: Readonly<Record<string, string>> }> {
  const onPath = findInstalled('initdb')
  const linked = onPath === undefined ? [] : [dirname(realpathSync(onPath))]
  const own = [...linked, ...programsBelow('/')].find((folder) => {
    const [file, versionArgs] = dropRootPrivileges(join(folder, 'postgres'), ['--version'])
    return findInstalled(file, { versionMin: '14.0', versionArgs }) !== undefined
  })
  if (own !== undefined) return { folder: own, env: {} }
  const { root, env } = await debianPackages(['postgresql'])
  return { folder: programsBelow(root)[0] ?? root, env }
}

/** Debian keeps PostgreSQL's programs off PATH, in a folder for each version. */
function programsBelow(root: string): string[] {
  return globSync('usr/lib/postgresql/*/bin', { cwd: root }).map((folder) => join(root, folder))
}

function dropRootPrivileges(file: string, args: readonly string[]): [string, string[]] {
  const asOther = ['--reuid', `${otherUser}`, '--regid', `${otherUser}`, '--clear-groups']
  return isRoot ? ['setpriv', [...asOther, file, ...args]] : [file, [...args]]
}
