// Downloads Debian packages from this machine's apt sources, whose signatures apt checks. It uses a
// private apt state, so that it needs no root and can fetch another architecture.

import { existsSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Architecture, architectures, packages, runTool, write } from './package-files.ts'

export const aptScratch: string = join(packages, 'apt')

/** Returns the files of these packages and of all their dependencies. */
export async function downloadDebianPackages(
  names: readonly string[],
  architecture: Architecture,
): Promise<string[]> {
  const apt = join(aptScratch, architecture)
  mkdirSync(join(apt, 'lists/partial'), { recursive: true })
  write(join(apt, 'status'), '')
  const archives = mkdtempSync(join(apt, 'archives-'))
  mkdirSync(join(archives, 'partial'))
  const { debian } = architectures[architecture]
  const options = [
    `APT::Architecture=${debian}`,
    `APT::Architectures=${debian}`,
    `Dir::State::lists=${join(apt, 'lists')}`,
    `Dir::State::status=${join(apt, 'status')}`,
    `Dir::Cache=${apt}`,
    `Dir::Cache::archives=${archives}`,
    'Debug::NoLocking=1',
    'Acquire::Retries=3',
    'Acquire::Languages=none',
    ...(process.getuid?.() === 0 ? ['APT::Sandbox::User=root'] : []),
  ].flatMap((option) => ['-o', option])
  const updated = join(apt, 'updated')
  if (!existsSync(updated)) await runTool('apt-get', [...options, 'update'], 'apt')
  const install = ['install', '--download-only', '--no-install-recommends', '--yes']
  await runTool('apt-get', [...options, ...install, ...names], 'apt')
  write(updated, '')
  const files = readdirSync(archives).filter((name) => name.endsWith('.deb'))
  return files.sort().map((name) => join(archives, name))
}
