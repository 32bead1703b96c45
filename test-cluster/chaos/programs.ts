// Programs that a run needs and a machine may lack: from here, from Debian's packages, or built.
// Owns: finding them, by name where they can not be had.  Does not: start them.

import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { debianPackages } from '../servers/debian-packages.ts'

const run = promisify(execFile)

export interface Program {
  readonly path: string
  /** To be added to its environment. */
  readonly env: Readonly<Record<string, string>>
}

const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin']

function here(name: string): Program | undefined {
  const folder = folders.find((each) => existsSync(join(each, name)))
  return folder === undefined ? undefined : { path: join(folder, name), env: {} }
}

/** A program of this machine, or else one unpacked from a package of Debian. */
export async function programNamed(name: string, packageName: string): Promise<Program> {
  const found = here(name)
  if (found !== undefined) return found
  const { root, env } = await debianPackages([packageName])
  const places = ['usr/bin', 'usr/sbin', 'bin', 'sbin'].map((folder) => join(root, folder, name))
  const path = places.find((place) => existsSync(place))
  if (path === undefined) throw new Error(`the package ${packageName} has no program ${name}`)
  return { path, env }
}

/** Builds a program, or a library that is loaded before others, of one file of C. */
export async function build(
  source: string,
  target: string,
  options: readonly string[] = [],
): Promise<void> {
  const name = ['cc', 'gcc', 'clang'].find((each) => here(each) !== undefined)
  if (name !== undefined) {
    await run(name, ['-O2', ...options, '-o', target, source])
    return
  }
  const { root, env } = await debianPackages(['tcc', 'libc6-dev'])
  const include = ['usr/include', 'usr/include/x86_64-linux-gnu'].map((each) => join(root, each))
  const library = join(root, 'usr/lib/x86_64-linux-gnu')
  const where = [...include.map((each) => `-I${each}`), `-L${library}`, `-B${library}/tcc`]
  const all = [...where, ...options, '-o', target, source]
  await run(join(root, 'usr/bin/tcc'), all, { env: { ...process.env, ...env } })
}

/**
 * What puts a command into namespaces of its own: network, processes, mounts. All that it starts
 * and makes there ends with it, however it ends. Undefined: this is not permitted here, or
 * the probe fails in them. By default it asks for the tap devices that the network switch needs.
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
