// Provides the system tools that a chaos run needs: a C compiler, `ip`, and Linux namespaces.

import { execFile, spawnSync } from 'node:child_process'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import {
  debianPackages,
  debianProgram,
  type Program,
} from '#test-cluster/rig/servers/debian-packages'
import { findInstalled } from '#test-cluster/rig/servers/installed'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'

const run = promisify(execFile)

/**
 * This command prefix gives a program its own share of the CPUs. Linux may divide them by session,
 * and then ignores a program's niceness unless the session has it too.
 */
export const ownSession: readonly string[] = [
  'setsid',
  'sh',
  '-c',
  'nice 2>/dev/null >/proc/self/autogroup; exec "$@"',
  'sh',
]

export function ipProgram(): Promise<Program> {
  return debianProgram('ip', { package: 'iproute2' })
}

/** Compiles one C file into a program or, with suitable options, a shared library. */
export async function build(
  source: string,
  target: string,
  options: readonly string[] = [],
): Promise<void> {
  if (process.platform !== 'linux') {
    throw new MissingTool('linux', `${basename(source)} uses its system calls`)
  }
  const compiler = ['cc', 'gcc', 'clang'].map((name) => findInstalled(name)).find(hasHeaders)
  if (compiler !== undefined) {
    await run(compiler, ['-O2', ...options, '-o', target, source])
    return
  }
  const { root, libraries, env } = await debianPackages(['tcc', 'libc6-dev']).catch(
    (error: unknown) => {
      throw error instanceof MissingTool ? new MissingTool('cc', error.why) : error
    },
  )
  const include = join(root, 'usr/include')
  const where = libraries.flatMap((folder) => [
    `-I${join(include, basename(folder))}`,
    `-L${folder}`,
  ])
  const own = libraries.find((folder) => folder.startsWith(join(root, 'usr')))
  where.push(`-I${include}`, `-B${own}/tcc`)
  const all = [...where, ...options, '-o', target, source]
  await run(join(root, 'usr/bin/tcc'), all, { env: { ...process.env, ...env } })
}

function hasHeaders(compiler: string | undefined): boolean {
  if (compiler === undefined) return false
  return spawnSync(compiler, ['-E', '-'], { input: '#include <stdlib.h>\n' }).status === 0
}

/** As {@link ownNamespaces}, but without a tap device. Rejects with {@link MissingTool}. */
export async function offlineNamespaces(): Promise<readonly string[]> {
  const command = ownNamespaces(['true'])
  if (command !== undefined) return command
  throw new MissingTool('namespaces', 'unshare is missing, or may not make them here')
}

/**
 * Returns the command prefix that runs a program in new network, process and mount namespaces.
 * Everything that the program starts there ends with it. Returns undefined if namespaces are not
 * permitted or `probe` fails in them. The default probe checks for the tap devices that the network
 * switch needs.
 */
export function ownNamespaces(
  probe: readonly string[] = ['test', '-w', '/dev/net/tun'],
): readonly string[] | undefined {
  const options = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
  const all = process.getuid?.() === 0 ? options : ['--user', '--map-root-user', ...options]
  const command = ['unshare', ...all]
  const test = spawnSync('unshare', [...all, ...probe])
  return test.status === 0 ? command : undefined
}
