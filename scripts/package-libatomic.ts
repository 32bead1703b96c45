// Adds a spare libatomic to the Node.js of the packages. Node's own build of version 26 links to
// that library, and minimal systems such as python:slim lack it. A tarball or wheel cannot
// depend on a system package, so it carries Debian's copy.
//
// The launchers put the copy on LD_LIBRARY_PATH only if the loader finds no other. The variable is
// inherited, so it still holds when a node re-executes itself. conda-forge's Node does not need the
// copy, but gets it too, so that the tests' packages are built like a release's.

import { hash } from 'node:crypto'
import { readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { downloadDebianPackages } from './package-apt.ts'
import {
  type Architecture,
  architectures,
  copy,
  PackageFailure,
  runTool,
  write,
} from './package-files.ts'
import type { FetchedNode } from './package-node.ts'

/** This folder is beside Node's `bin/`, and holds no other library. */
export const libatomicFolder = 'libatomic'
/** What glibc's loader prints under LD_TRACE_LOADED_OBJECTS if the system lacks the library. */
export const libatomicMissing = 'libatomic.so.1 => not found'

/** A machine without a working apt can still build packages, so there this only warns. */
export async function addLibatomic(
  node: FetchedNode,
  architecture: Architecture,
): Promise<FetchedNode> {
  let files: string[]
  try {
    files = await downloadDebianPackages(['libatomic1'], architecture)
  } catch (error) {
    if (!(error instanceof PackageFailure)) throw error
    console.warn(`warning: the packages will run only on systems with libatomic: ${error.message}`)
    return node
  }
  const unpacked = join(dirname(node.folder), 'debian')
  // The licence is in one of the dependencies.
  for (const file of files) await runTool('dpkg-deb', ['-x', file, unpacked], 'dpkg')
  const folder = join(node.folder, libatomicFolder)
  const library = join(unpacked, 'usr/lib', architectures[architecture].triplet, 'libatomic.so.1')
  copy(realpathSync(library), join(folder, 'libatomic.so.1'))
  copy(join(unpacked, 'usr/share/doc/libatomic1/copyright'), join(folder, 'copyright'))
  copy('/usr/share/common-licenses/GPL-3', join(folder, 'GPL-3'))
  const archive = files.find((file) => basename(file).startsWith('libatomic1_')) ?? ''
  // The control file names the source package, which the licence entitles users to.
  const control = await runTool('dpkg-deb', ['-f', archive], 'dpkg')
  write(join(folder, 'control'), control)
  const version = /^Version: (.*)$/m.exec(control)?.[1] ?? ''
  const vendor = /^ID=(\w+)/m.exec(readFileSync('/usr/lib/os-release', 'utf8'))?.[1] ?? 'debian'
  const { debian } = architectures[architecture]
  const ingredient = {
    name: 'libatomic1',
    version,
    license: 'GPL-3.0-or-later WITH GCC-exception-3.1',
    purl: `pkg:deb/${vendor}/libatomic1@${encodeURIComponent(version)}?arch=${debian}`,
    sha256: hash('sha256', readFileSync(archive)),
  }
  return { ...node, ingredients: [...node.ingredients, ingredient] }
}
