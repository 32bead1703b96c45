// Builds the Debian package. It puts the files that package.ts has gathered at their installed
// paths, and adds the control files.

import { hash } from 'node:crypto'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import {
  architectures,
  copy,
  dateSeconds,
  filesIn,
  nameAndSize,
  packages,
  runTool,
  type Target,
  version,
  write,
} from './package-files.ts'
import { publicUrl } from './public-url.ts'
import { root } from './steps.ts'

const sources = join(root, 'deploy/debian')
/** Debian sorts a prerelease before its release if it is written with a tilde. */
const debianVersion = version.replace('-', '~')

export async function makeDebianPackage(target: Target): Promise<string> {
  const machine = join(target.scratch, 'debian')
  const architecture = architectures[target.architecture].debian
  const control = readFileSync(join(sources, 'control'), 'utf8')
  await installProgram(target, machine)
  copy(join(target.home, 'share'), join(machine, 'usr/share'))
  for (const unit of ['schedd.service', 'schedd@.service', 'schedd.target']) {
    copy(join(target.home, 'deploy', unit), join(machine, 'usr/lib/systemd/system', unit))
  }
  copy(join(sources, 'lintian-overrides'), join(machine, 'usr/share/lintian/overrides/schedd'))
  write(join(machine, 'usr/share/doc/schedd/changelog.gz'), changelog(control))
  const files = filesIn(machine)
  const sums = files.map((file) => `${md5(join(machine, file))}  ${file}\n`)
  const sizes = files.map((file) => Math.ceil(statSync(join(machine, file)).size / 1024))
  write(join(machine, 'DEBIAN/md5sums'), sums.join(''))
  write(
    join(machine, 'DEBIAN/control'),
    control
      .replace('@VERSION@', debianVersion)
      .replace(/^(?=Description:)/m, publicUrl === undefined ? '' : `Homepage: ${publicUrl}\n`)
      .replace('@ARCHITECTURE@', architecture)
      .replace('@KIBIBYTES@', String(sizes.reduce((sum, size) => sum + size))),
  )
  for (const script of ['postinst', 'prerm', 'postrm']) {
    copy(join(sources, script), join(machine, 'DEBIAN', script))
    chmodSync(join(machine, 'DEBIAN', script), 0o755)
  }
  await runTool('chmod', ['-R', 'u=rwX,go=rX', machine])
  const file = join(packages, `schedd_${debianVersion}_${architecture}.deb`)
  const compression = target.isQuick ? '-Znone' : '-Zxz'
  const args = ['--root-owner-group', compression, '--build', machine, file]
  await runTool('dpkg-deb', args, 'dpkg')
  return nameAndSize(file)
}

/**
 * Installs `/usr/lib/schedd` and links to the two commands, but no manuals, under the root folder
 * `machine`.
 */
export async function installProgram({ home }: Target, machine: string): Promise<void> {
  const installed = join(machine, 'usr/lib/schedd')
  mkdirSync(installed, { recursive: true })
  const parts = readdirSync(home).filter((name) => name !== 'share')
  // Hard links save copying thousands of files.
  await runTool('cp', ['-al', ...parts.map((name) => join(home, name)), installed], 'coreutils')
  mkdirSync(join(machine, 'usr/bin'), { recursive: true })
  for (const name of ['schedctl', 'schedd']) {
    symlinkSync(`../lib/schedd/bin/${name}`, join(machine, 'usr/bin', name))
  }
}

function changelog(control: string): Uint8Array {
  const maintainer = /^Maintainer: (.*)$/m.exec(control)?.[1]
  const date = new Date(dateSeconds * 1_000).toUTCString().replace('GMT', '+0000')
  const lines = [
    `schedd (${debianVersion}) stable; urgency=medium`,
    '  * Read /usr/share/doc/schedd/docs/operate/upgrade.md before you upgrade.',
    ` -- ${maintainer}  ${date}\n`,
  ]
  return gzipSync(lines.join('\n\n'), { level: 9 })
}

function md5(file: string): string {
  return hash('md5', readFileSync(file))
}
