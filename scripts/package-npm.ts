// Packs the npm tarballs of `schedd` and the libraries, in the format of `npm pack`. `schedd` has
// what npm would build from a git URL of this repository.

import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { libraries, type Library, readLibraryManifest } from './build-libraries.ts'
import {
  copy,
  dist,
  nameAndSize,
  packages,
  readJson,
  tar,
  tarGzip,
  version,
  write,
} from './package-files.ts'
import { manifestLinks, readPublicReadme } from './public-url.ts'
import { root } from './steps.ts'

/** The folders in dist/ that the server's packages leave out. */
export const packageFolders: readonly string[] = [
  'packages',
  'site',
  ...libraries.map((l) => l.folder),
]

/** The fields of package.json that only a checkout needs. */
const checkoutFields = new Set(['private', 'imports', 'scripts', 'devDependencies'])

export async function packServer(isQuick: boolean): Promise<string> {
  const scratch = join(packages, 'npm')
  const home = join(scratch, 'package')
  try {
    for (const name of readdirSync(dist).filter((each) => !packageFolders.includes(each))) {
      copy(join(dist, name), join(home, 'dist', name))
    }
    copy(join(root, 'LICENSE'), join(home, 'LICENSE'))
    write(join(home, 'README.md'), readPublicReadme('README.md'))
    write(join(home, 'package.json'), `${JSON.stringify(serverManifest(), null, 2)}\n`)
    const target = { architecture: 'x64', home, scratch, isQuick } as const
    const file = join(packages, `schedd-${version}.tgz`)
    await tarGzip(file, 'package', target)
    return nameAndSize(file)
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

function serverManifest(): object {
  const fields = Object.entries(readJson(join(root, 'package.json')) as object)
  const { dependencies } = readJson(join(dist, 'package.json')) as { readonly dependencies: object }
  const kept = fields.filter(([name]) => !checkoutFields.has(name))
  return { ...Object.fromEntries(kept), ...manifestLinks, dependencies }
}

export async function packLibrary(library: Library): Promise<string> {
  const name = readLibraryManifest(library).name.replace('@', '').replace('/', '-')
  const file = join(packages, `${name}-${version}.tgz`)
  const { folder } = library
  // arethetypeswrong cannot read long paths in GNU's format, which npm does not write either.
  await tar([
    '--format=ustar',
    '-czf',
    file,
    `--transform=s,^${folder},package,`,
    '-C',
    dist,
    folder,
  ])
  return nameAndSize(file)
}
