// Tests the exports and versions in the package.json files. A failure means that the package that
// npm builds from a git URL lacks a module that a library has, or the packages of one release name
// different versions.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { libraries, readLibraryManifest } from './build-libraries.ts'
import { entryFields } from './npm-exports.ts'
import { readJson, version } from './package-files.ts'
import { root } from './steps.ts'

const server = readJson(join(root, 'package.json')) as Readonly<Record<string, unknown>>

test("the repository's package.json exports the client, and each other library by its name", () => {
  const entries = libraries.map(readLibraryManifest).flatMap(({ name, exports }) => {
    const prefix = name === '@schedd/client' ? '.' : name.replace('@schedd', '.')
    return Object.entries(exports).map(([subpath, file]) => [prefix + subpath.slice(1), file])
  })
  const { main, exports, typesVersions } = server
  assert.deepEqual({ main, exports, typesVersions }, entryFields(Object.fromEntries(entries)))
})

test('the libraries have the version and the dependencies of the server', () => {
  for (const library of libraries) {
    const manifest = readLibraryManifest(library)
    assert.partialDeepStrictEqual(manifest, { version })
    const { '@schedd/client': _, ...others } = { '@schedd/client': '', ...manifest.dependencies }
    assert.partialDeepStrictEqual(server['dependencies'], others)
  }
})
