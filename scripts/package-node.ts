// Fetches the Node.js that the tarball, the wheel, the Debian package and the image carry, from
// Node's own archive or from conda-forge.

import { hash } from 'node:crypto'
import { globSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import {
  type Architecture,
  copy,
  PackageFailure,
  readJson,
  runTool,
  write,
} from './package-files.ts'
import { root } from './steps.ts'

export const nodeSources = ['nodejs.org', 'conda-forge'] as const
export type NodeSource = (typeof nodeSources)[number]

/** An archive from which files were taken, for the bill of materials. */
export interface Ingredient {
  readonly name: string
  readonly version: string
  readonly license: string
  readonly purl: string
  readonly sha256: string
}

export interface FetchedNode {
  /** The folder with `bin/node`, its shared libraries and their licences. It has no links. */
  readonly folder: string
  /** The first is Node.js itself. */
  readonly ingredients: readonly Ingredient[]
}

export const nodeVersion: string = readFileSync(join(root, '.nvmrc'), 'utf8').trim()

/** Version managers and node-gyp read the same variable. */
const defaultSite = process.env['NODEJS_ORG_MIRROR'] || 'https://nodejs.org/dist'
const downloadMsMax = 600_000

/** Downloads the version in .nvmrc, and checks it against the checksums that Node publishes. */
export async function fetchOfficialNode(
  architecture: Architecture,
  scratch: string,
  site: string = defaultSite,
): Promise<FetchedNode> {
  const release = `${site.replace(/\/$/, '')}/v${nodeVersion}`
  const stem = `node-v${nodeVersion}-linux-${architecture}`
  const name = `${stem}.tar.gz`
  const published = (await download(`${release}/SHASUMS256.txt`)).toString().split('\n')
  const archive = await download(`${release}/${name}`)
  const sha256 = hash('sha256', archive)
  if (!published.includes(`${sha256}  ${name}`)) {
    throw new PackageFailure(`${name} has the hash ${sha256}, which is not in SHASUMS256.txt`)
  }
  const folder = join(scratch, 'node')
  write(join(scratch, name), archive)
  mkdirSync(folder)
  const wanted = ['--strip-components=1', `${stem}/bin/node`, `${stem}/LICENSE`]
  await runTool('tar', ['-xzf', join(scratch, name), '-C', folder, ...wanted])
  const purl = `pkg:generic/node@${nodeVersion}?file_name=${name}`
  const node = { name: 'node', version: nodeVersion, license: 'MIT', purl, sha256 }
  return { folder, ingredients: [node] }
}

async function download(url: string): Promise<Buffer> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(downloadMsMax) })
    const body = Buffer.from(await response.arrayBuffer())
    if (!response.ok) throw new Error(`status ${response.status}`)
    return body
  } catch (error) {
    const { message, cause } = error as Error
    throw new PackageFailure(
      `${url} could not be downloaded (${cause instanceof Error ? cause.message : message}).\n` +
        'Name a mirror in NODEJS_ORG_MIRROR, or install micromamba and add "--node conda-forge".',
    )
  }
}

/** What micromamba records about a package that it has verified and installed. */
interface CondaRecord extends Omit<Ingredient, 'purl'> {
  readonly build: string
  readonly extracted_package_dir: string
}

/** Installs the builds in node-conda.json, and keeps Node.js with the libraries that it loads. */
export async function fetchCondaNode(
  architecture: Architecture,
  scratch: string,
): Promise<FetchedNode> {
  if (architecture !== 'x64' || process.arch !== 'x64' || process.platform !== 'linux') {
    throw new PackageFailure("conda-forge's Node can be packed only for and on Linux x64")
  }
  const pins = readJson(join(root, 'scripts/node-conda.json')) as Record<string, string>
  const prefix = join(scratch, 'conda')
  const folder = join(scratch, 'node')
  const create = ['create', '-y', '-q', '--no-deps', '--override-channels', '-c', 'conda-forge']
  // The installation writes its prefix into OpenSSL, which loads its configuration and modules from
  // there. On a user's machine, anybody might be able to create our scratch folder.
  const places = ['-p', prefix, '--relocate-prefix', '/usr/lib/schedd/node']
  await runTool('micromamba', [...create, ...places, ...Object.keys(pins)])
  const ingredients = Object.entries(pins).map(([spec, pinned]): Ingredient => {
    const file = join(prefix, 'conda-meta', `${spec.replaceAll('=', '-')}.json`)
    const record = readJson(file) as CondaRecord
    const { name, version, build, license, sha256 } = record
    if (sha256 !== pinned) {
      throw new PackageFailure(`${spec} has the hash ${sha256}, not the pinned ${pinned}`)
    }
    for (const notices of globSync(join(record.extracted_package_dir, '{info,share}/licenses'))) {
      copy(notices, join(folder, 'licenses', name))
    }
    const purl = `pkg:conda/${name}@${version}?build=${build}&channel=conda-forge&subdir=linux-64`
    return { name, version, license, purl, sha256 }
  })
  copy(join(prefix, 'bin/node'), join(folder, 'bin/node'))
  const loaded = await runTool('ldd', [join(prefix, 'bin/node')], 'libc-bin')
  for (const [, library = ''] of loaded.matchAll(/=> (.*\/conda\/bin\/.*) \(/g)) {
    copy(realpathSync(library), join(folder, 'lib', basename(library)))
  }
  return { folder, ingredients }
}
