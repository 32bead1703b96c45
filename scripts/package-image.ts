// Builds the OCI image, which has the program and the few system files that it needs. It uses
// umoci, so it needs no container engine, base image or root, and any Debian machine can build it
// for either architecture.

import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { downloadDebianPackages } from './package-apt.ts'
import { installProgram } from './package-debian.ts'
import {
  architectures,
  copy,
  dateSeconds,
  nameAndSize,
  packages,
  runTool,
  tar,
  type Target,
  version,
  write,
} from './package-files.ts'
import { publicUrl } from './public-url.ts'

/** The id of the user and the group `schedd`; the Helm chart names it too. */
const userId = 65_532

/**
 * The image needs the libraries that Node.js links to, a shell for the start scripts, and OpenSSL
 * for `schedctl certificate`.
 */
export const systemPackages: readonly string[] = [
  'libatomic1',
  'libc6',
  'libgcc-s1',
  'libstdc++6',
  'busybox',
  'openssl',
]
const shellTools = 'sh cat cp df dirname du env grep kill ls mkdir mv ps readlink rm sleep timeout'
const notNeeded = /\/(gconv|usr\/share\/(man|gcc|gdb|lintian)|doc\/[^/]+\/(?!copyright$).*)$/

export async function makeImage(target: Target): Promise<string> {
  const { scratch } = target
  const architecture = architectures[target.architecture].debian
  const layout = join(scratch, 'oci')
  const image = ['--image', `${layout}:${version}`]
  const created = new Date(dateSeconds * 1_000).toISOString()
  await runTool('umoci', ['init', '--layout', layout])
  await runTool('umoci', ['new', ...image])
  for (const layer of [await systemLayer(target), await programLayer(target)]) {
    await runTool('umoci', ['raw', 'add-layer', ...image, `--history.created=${created}`, layer])
  }
  await runTool('umoci', [
    'config',
    ...image,
    '--no-history',
    `--created=${created}`,
    '--os=linux',
    `--architecture=${architecture}`,
    ...settings.map((setting) => `--config.${setting}`),
  ])
  await runTool('umoci', ['gc', '--layout', layout])
  const file = join(packages, `schedd-${version}-linux-${target.architecture}.oci.tar`)
  await tar(['-cf', file, '-C', layout, ...readdirSync(layout).sort()])
  return nameAndSize(file)
}

const settings = [
  `user=${userId}:${userId}`,
  // The image has no entry point, so that users can replace this command by `schedctl …`.
  ...['schedd', '--config', '/etc/schedd/schedd.yaml'].map((word) => `cmd=${word}`),
  'env=PATH=/usr/bin:/bin',
  // The cache would be written to the user's home. That is the data directory, which must hold
  // nothing else.
  'env=NODE_DISABLE_COMPILE_CACHE=1',
  'volume=/var/lib/schedd',
  ...[7400, 7401, 7402].map((port) => `exposedports=${port}/tcp`),
  'label=org.opencontainers.image.title=schedd',
  `label=org.opencontainers.image.version=${version}`,
  'label=org.opencontainers.image.licenses=MIT',
  ...(publicUrl === undefined ? [] : [`label=org.opencontainers.image.source=${publicUrl}`]),
]

async function programLayer(target: Target): Promise<string> {
  const folder = join(target.scratch, 'program')
  const licence = 'share/doc/schedd/copyright'
  await installProgram(target, folder)
  copy(join(target.home, licence), join(folder, 'usr', licence))
  await tar(['-cf', `${folder}.tar`, '-C', folder, 'usr'])
  return `${folder}.tar`
}

async function systemLayer(target: Target): Promise<string> {
  const unpacked = join(target.scratch, 'unpacked')
  const folder = join(target.scratch, 'system')
  for (const file of await downloadDebianPackages(systemPackages, target.architecture)) {
    await runTool('dpkg-deb', ['-x', file, unpacked], 'dpkg')
    const control = await runTool('dpkg-deb', ['-f', file], 'dpkg')
    // Vulnerability scanners look in status.d if an image has no package manager.
    const name = /^Package: (.*)$/m.exec(control)?.[1] ?? ''
    write(join(unpacked, 'var/lib/dpkg/status.d', name), control)
  }
  copy(unpacked, folder, (file) => !notNeeded.test(file))
  // Debian 13 moved /bin and /lib into /usr; its packages expect links in their place.
  for (const name of ['bin', 'lib', 'lib64']) {
    const hasMoved = !existsSync(join(folder, name)) && existsSync(join(folder, 'usr', name))
    if (hasMoved) symlinkSync(`usr/${name}`, join(folder, name))
  }
  for (const tool of shellTools.split(' ')) symlinkSync('busybox', join(folder, 'bin', tool))
  const user = `schedd:x:${userId}:${userId}::/var/lib/schedd:/bin/sh`
  write(join(folder, 'etc/passwd'), `root:x:0:0::/:/bin/sh\n${user}\n`)
  write(join(folder, 'etc/group'), `root:x:0:\nschedd:x:${userId}:\n`)
  write(join(folder, 'etc/nsswitch.conf'), 'hosts: files dns\n')
  copy('/usr/lib/os-release', join(folder, 'etc/os-release'))
  for (const empty of ['dev', 'etc/schedd', 'proc']) mkdirSync(join(folder, empty))
  const layer = `${folder}.tar`
  await tar(['-cf', layer, '-C', folder, ...readdirSync(folder).sort()])
  for (const writable of ['tmp', 'var/lib/schedd']) mkdirSync(join(folder, writable))
  await tar(['-rf', layer, '-C', folder, '--mode=1777', 'tmp'])
  await tar(['-rf', layer, '-C', folder, '--mode=700', 'var/lib/schedd'], userId)
  rmSync(unpacked, { recursive: true })
  return layer
}
