// Writes the bill of materials for one architecture, in CycloneDX's format. `npm sbom` would list
// packages that we leave out, and would not know the Node.js that we add.

import { join } from 'node:path'
import { writeJson } from './build-libraries.ts'
import { parsePackageName, readLock, selectShippedPackages } from './package-dependencies.ts'
import { type Architecture, packages, version } from './package-files.ts'
import type { FetchedNode } from './package-node.ts'

export function writeBillOfMaterials(architecture: Architecture, node: FetchedNode): string {
  const ofNode = node.ingredients.map(({ sha256, ...rest }) => ({
    ...rest,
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
  const distinct = new Map([...ofNode, ...fromNpm].map((one) => [one.purl, one]))
  writeJson(join(packages, `schedd-${version}-linux-${architecture}.cdx.json`), {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name: 'schedd', version } },
    components: [...distinct.values()].map(({ license, ...rest }) => ({
      type: 'library',
      ...rest,
      licenses: license === undefined ? [] : [{ expression: license }],
    })),
  })
  return `${distinct.size} components`
}
