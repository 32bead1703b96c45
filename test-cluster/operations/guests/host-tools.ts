// Checks that this machine can build and run guests, and runs the programs that do so.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { findInstalled } from '#test-cluster/rig/servers/installed'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'

const debianPackageOf = {
  'qemu-system-x86_64': 'qemu-system-x86',
  'qemu-img': 'qemu-utils',
  mmdebstrap: 'mmdebstrap',
  mke2fs: 'e2fsprogs',
  setpriv: 'util-linux',
}

/** Throws a {@link MissingTool} that says what to install. */
export function checkHost(): void {
  if (process.arch !== 'x64' || findInstalled('apt-get') === undefined) {
    throw new MissingTool('Debian on x64', "the guests are built from this machine's apt sources")
  }
  if (process.getuid?.() !== 0) throw new MissingTool('root', "to build the guests' file system")
  const missing = Object.entries(debianPackageOf)
    .filter(([program]) => findInstalled(program) === undefined)
    .map(([, name]) => name)
  if (missing.length === 0) return
  const command = `apt install --no-install-recommends ${missing.join(' ')}`
  throw new MissingTool(missing.join(', '), `run "${command}"`)
}

/** Returns what the program printed, and rejects if it fails. */
export async function runOnHost(
  program: string,
  args: readonly string[],
  cwd?: string,
): Promise<string> {
  const options = { cwd, maxBuffer: 16 << 20 }
  return (await promisify(execFile)(program, args, options)).stdout
}
