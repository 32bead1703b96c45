// Writes the bill of materials for one architecture, in CycloneDX's format. `npm sbom` would list
// packages that we leave out, and would not know the Node.js that we add.

import { hash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeJson } from './build-libraries.ts'
import { parsePackageName, readLock, selectShippedPackages } from './package-dependencies.ts'
import { type Architecture, PackageFailure, packages, version } from './package-files.ts'
import type { FetchedNode } from './package-node.ts'
import { root } from './steps.ts'

/** Scanners find native code by its vendor and product in the NVD, and not by its package URL. */
const cpeProducts: Readonly<Record<string, string>> = {
  node: 'nodejs:node.js',
  nodejs: 'nodejs:node.js',
  'c-ares': 'c-ares:c-ares',
  leveldb: 'google:leveldb',
  libbrotlidec: 'google:brotli',
  libnghttp2: 'nghttp2:nghttp2',
  libsqlite: 'sqlite:sqlite',
  libuv: 'libuv:libuv',
  libzlib: 'zlib:zlib',
  openssl: 'openssl:openssl',
  snappy: 'google:snappy',
  zstd: 'facebook:zstandard',
}

export function writeBillOfMaterials(architecture: Architecture, node: FetchedNode): string {
  const ofNode = node.ingredients.map(({ sha256, ...rest }) => ({
    ...rest,
    cpe: buildCpe(rest.name, rest.version),
    hashes: [{ alg: 'SHA-256', content: sha256 }],
  }))
  const shipped = Object.entries(selectShippedPackages(readLock(), architecture))
  const fromNpm = shipped.map(([path, { version, license, integrity = '' }]) => {
    const name = parsePackageName(path)
    const content = Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex')
    const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
    return { name, version, license, purl, hashes: [{ alg: 'SHA-512', content }] }
  })
  // npm can install the same version in several folders.
  const distinct = new Map(
    [...ofNode, ...fromNpm, ...listCompiledIn()].map((one) => [one.purl, one]),
  )
  const components = [...distinct.values()].map(({ license, ...rest }) => ({
    type: 'library',
    ...rest,
    licenses: license === undefined ? [] : [{ expression: license }],
  }))
  const name = `schedd-${version}-linux-${architecture}.cdx.json`
  writeJson(join(packages, name), {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    serialNumber: `urn:uuid:${deriveUuid(JSON.stringify([name, components]))}`,
    version: 1,
    metadata: { component: { type: 'application', name: 'schedd', version } },
    components,
  })
  return `${distinct.size} components`
}

function buildCpe(name: string, itsVersion: string): string | undefined {
  return cpeProducts[name] && `cpe:2.3:a:${cpeProducts[name]}:${itsVersion}:*:*:*:*:*:*:*`
}

/** Lists the libraries that are compiled into the LevelDB binding, with their headers' versions. */
function listCompiledIn() {
  const headers = {
    leveldb: ['*/include/leveldb/db.h', /kM(?:aj|in)orVersion = (\d+)/g],
    snappy: ['linux/snappy-stubs-public.h', /define SNAPPY_(?:MAJOR|MINOR|PATCHLEVEL) (\d+)/g],
  } as const
  return Object.entries(headers).map(([name, [pattern, numbers]]) => {
    const [path] = globSync(join(root, 'node_modules/classic-level/deps', name, pattern))
    const text = path === undefined ? '' : readFileSync(path, 'utf8')
    const version = [...text.matchAll(numbers)].map(([, number]) => number).join('.')
    if (version === '') throw new PackageFailure(`the version of ${name} is not in ${pattern}`)
    const purl = `pkg:generic/${name}@${version}`
    return { name, version, license: 'BSD-3-Clause', purl, cpe: buildCpe(name, version) }
  })
}

/** Derives a name-based UUID. A random one would make two builds of one commit differ. */
function deriveUuid(text: string): string {
  return hash('sha1', text).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-5$3-8$4-$5')
}
