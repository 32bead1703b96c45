// Installs and loads the client libraries of the schedulers that schedd is compared with. They have
// their own lock file and are installed on first use, so that they do not slow down a normal
// install.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { MissingTool } from '../../test-cluster/servers/missing-tool.ts'

const folder = join(import.meta.dirname, 'packages')
const stamp = join(folder, 'node_modules', '.package-lock.json')

/**
 * Installs the libraries unless they are present. Rejects with {@link MissingTool} if that fails.
 */
export async function installPeerPackages(): Promise<void> {
  if (existsSync(stamp)) return
  console.log('installing the client libraries of the peers (npm ci) ...')
  const args = ['ci', '--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund']
  try {
    await promisify(execFile)('npm', args, { cwd: folder })
  } catch (error) {
    const { stderr, message } = error as { stderr?: string; message: string }
    throw new MissingTool('client libraries', `npm ci in ${folder} failed: ${stderr || message}`)
  }
}

/**
 * Imports one of the libraries. Its types are not installed at compile time, so the caller declares
 * them as T.
 */
export async function peerPackage<T>(name: string): Promise<T> {
  const file = createRequire(join(folder, 'package.json')).resolve(name)
  return (await import(pathToFileURL(file).href)) as T
}
