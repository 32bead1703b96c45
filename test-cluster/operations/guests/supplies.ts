// Builds the read-only disk that brings files into the guests, which have no way out: the packages
// of this checkout and of the last release, the Compose file, and the programs in guest-files/.

import { hash } from 'node:crypto'
import fs from 'node:fs'
import { join } from 'node:path'
import { version } from '#engine/kernel/version'
import { allPackages, root } from '../packages/built.ts'
import { lastRelease } from '#test-cluster/released/released-program'
import { condaPackages } from '#test-cluster/rig/servers/conda-packages'
import { createFolderOnce } from '#test-cluster/rig/servers/made-once'
import { cacheFolder } from '#test-cluster/rig/servers/tool-cache'
import { runOnHost } from './host-tools.ts'

/** Debian 12 has only Compose 1, which has neither `docker compose` nor `--wait`. */
const composePackage = 'docker-compose=2.26.1'

/** The version from which the guests upgrade. */
export const releasedVersion: string = lastRelease.version

export interface Supplies {
  readonly disk: string
  /** Changes whenever one of schedd's packages does. */
  readonly packagesHash: string
}

export async function buildSupplies(folder: string): Promise<Supplies> {
  const current = await allPackages()
  const released = await buildLastRelease()
  const compose = await condaPackages('docker-compose', [composePackage])
  const tarball = `schedd-${version}-linux-x64.tar.gz`
  const image = `schedd-${version}-linux-x64.oci.tar`
  // The guest's /root links to everything in home/, under the names that the manual uses.
  const sources = {
    [`home/${debianFile(version)}`]: join(current, debianFile(version)),
    [`home/${debianFile(releasedVersion)}`]: released,
    [`home/${tarball}`]: join(current, tarball),
    [`home/dist/packages/${image}`]: join(current, image),
    'home/deploy/compose': join(root, 'deploy/compose'),
    'docker-compose': fs.realpathSync(join(compose, 'docker-compose')),
    'guest-files': join(import.meta.dirname, 'guest-files'),
  }
  const tree = join(folder, 'supplies')
  const disk = join(folder, 'supplies.img')
  for (const path of [tree, disk]) fs.rmSync(path, { recursive: true, force: true })
  for (const [path, source] of Object.entries(sources)) {
    fs.cpSync(source, join(tree, path), { recursive: true })
  }
  await runOnHost('mke2fs', ['-q', '-t', 'ext4', '-L', 'supplies', '-d', tree, disk, '1G'])
  fs.rmSync(tree, { recursive: true })
  const sums = fs.readFileSync(join(current, 'SHA256SUMS'), 'utf8')
  return { disk, packagesHash: hash('sha256', sums + lastRelease.commit) }
}

const debianFile = (release: string): string => `schedd_${release}_amd64.deb`

/** Returns the last release's Debian package, built with that release's scripts and lock file. */
async function buildLastRelease(): Promise<string> {
  const { commit } = lastRelease
  const name = debianFile(releasedVersion)
  const cached = join(cacheFolder(), `released-package-${commit}`)
  await createFolderOnce(cached, async (folder) => {
    const checkout = join(folder, 'checkout')
    fs.mkdirSync(checkout)
    await runOnHost('git', ['archive', '--output', join(checkout, 'sources.tar'), commit], root)
    await runOnHost('tar', ['-xf', 'sources.tar'], checkout)
    await runOnHost('npm', ['run', 'package', '--', '--node=conda-forge', '--quick'], checkout)
    fs.renameSync(join(checkout, 'dist/packages', name), join(folder, name))
    fs.rmSync(checkout, { recursive: true })
  })
  return join(cached, name)
}
