// Finds out, before the service starts, whether it will be able to write to a directory. Root's own
// view misleads: the service has another user, and its unit hides parts of the file system.

import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { setupTools } from '#engine'
import { errorMessage } from '../process/failure.ts'
import type { MachineFiles } from './machine-files.ts'

/** Whether systemd can run the nodes. Its units need the user `schedd` and /etc/schedd. */
export function hasServices({ directory, user }: MachineFiles): boolean {
  return directory === '/etc/schedd' && user !== undefined && fs.existsSync('/run/systemd/system')
}

/** Returns why the machine's nodes will be unable to write to the directory, or undefined. */
export function explainNoWrites(files: MachineFiles, path: string): string | undefined {
  try {
    const realPath = fs.existsSync(path) ? fs.realpathSync(path) : path
    const option = hasServices(files)
      ? findHidingOption([path, realPath], readUnitOption)
      : undefined
    if (option !== undefined) return `the unit's ${option}= hides it from the service`
    if (files.user !== undefined) return probeAsService(path, files.user)
    fs.accessSync(path, fs.constants.W_OK | fs.constants.X_OK)
    return undefined
  } catch (error) {
    return errorMessage(error)
  }
}

/** Returns the unit's option that hides one of the paths, unless the operator has turned it off. */
export function findHidingOption(
  paths: readonly string[],
  readOption: (name: string) => string,
): string | undefined {
  return paths
    .flatMap((path) => setupTools.findHidingOption(path) ?? [])
    .find((option) => !['no', 'read-only'].includes(readOption(option)))
}

function readUnitOption(name: string): string {
  const args = ['show', '--value', '--property', name, 'schedd.service']
  return spawnSync('systemctl', args, { encoding: 'utf8' }).stdout?.trim() ?? ''
}

/** Asks the kernel as the service's user, so that parents, groups and a share's rules all count. */
export function probeAsService(
  path: string,
  { uid, gid }: NonNullable<MachineFiles['user']>,
): string | undefined {
  const probe = `
    const { accessSync, constants } = require('node:fs')
    process.initgroups(${uid}, ${gid}); process.setgid(${gid}); process.setuid(${uid})
    try { accessSync(process.argv[1], constants.W_OK | constants.X_OK) }
    catch (error) { console.log(error.code) }`
  const code = spawnSync(process.execPath, ['-e', probe, path], { encoding: 'utf8' }).stdout?.trim()
  if (!code) return undefined
  if (code === 'ENOENT') return 'it does not exist, so mount or create it'
  if (code === 'EROFS') return 'its file system is read-only'
  const owner = fs.statSync(path).uid
  return owner === uid
    ? `the user schedd may not enter it or one of its parents (${code})`
    : `it belongs to uid ${owner}, and the user schedd has ${uid} here`
}
