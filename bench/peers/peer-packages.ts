// Installs and loads the client libraries of the schedulers that schedd is compared with. They have
// their own lock file and are installed on first use, so that they do not slow down a normal
// install.

import { execFile } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { MissingTool } from '../../test-cluster/rig/servers/missing-tool.ts'

const folder = join(import.meta.dirname, 'packages')
const stamp = join(folder, 'node_modules', '.package-lock.json')
/** Celery is installed inside node_modules, which Git and all our checks already ignore. */
export const pythonPackages = join(folder, 'node_modules', '.python')

/**
 * Installs the libraries if they are missing or older than their lock file. Rejects with
 * {@link MissingTool} if that fails.
 */
export async function installPeerPackages(): Promise<void> {
  const lockedMs = statSync(join(folder, 'package-lock.json')).mtimeMs
  if (existsSync(stamp) && statSync(stamp).mtimeMs >= lockedMs) return
  await install('npm', ['ci', '--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund'])
}

/** Does the same for Celery. */
export async function installPythonPackages(): Promise<void> {
  if (existsSync(join(pythonPackages, 'celery'))) return
  await install('python3', ['-m', 'pip', 'install', '-r', 'requirements.txt', '-t', pythonPackages])
}

async function install(program: string, args: readonly string[]): Promise<void> {
  console.log(`installing the client libraries of the peers with ${program} ...`)
  try {
    await promisify(execFile)(program, args, { cwd: folder })
  } catch (error) {
    const { stderr, message } = error as { stderr?: string; message: string }
    throw new MissingTool(
      'client libraries',
      `${program} in ${folder} failed: ${stderr || message}`,
    )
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
