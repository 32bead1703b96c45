// Installs and runs the tools that site/ lists. Only the site and a release need them.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runTool, write } from '../package-files.ts'
import { root } from '../steps.ts'

export const toolsFolder: string = join(root, 'site')
const modules = join(toolsFolder, 'node_modules')
const pythonEnvironment = join(root, 'node_modules/.cache/release-python')

export async function runNodeTool(name: string, args: readonly string[]): Promise<string> {
  await installOnce('package-lock.json', modules, async () => {
    await runTool('npm', ['ci', '--prefix', toolsFolder, '--include=dev', '--prefer-offline'])
  })
  return await runTool(join(modules, '.bin', name), args)
}

export async function runPython(args: readonly string[]): Promise<string> {
  const python = join(pythonEnvironment, 'bin/python')
  await installOnce('requirements.txt', pythonEnvironment, async (list) => {
    await runTool('python3', ['-m', 'venv', '--clear', pythonEnvironment])
    await runTool(python, ['-m', 'pip', 'install', '--quiet', '--no-compile', '-r', list])
  })
  return await runTool(python, ['-B', ...args])
}

/** A copy of the list in the folder shows that exactly its packages are installed. */
async function installOnce(
  name: string,
  folder: string,
  install: (list: string) => Promise<void>,
): Promise<void> {
  const list = join(toolsFolder, name)
  const stamp = join(folder, '.installed')
  const wanted = readFileSync(list)
  if (existsSync(stamp) && wanted.equals(readFileSync(stamp))) return
  await install(list)
  write(stamp, wanted)
}
