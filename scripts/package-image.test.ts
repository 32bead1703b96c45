// Checks that the image and the Debian package have the libraries that Node's own build links to.
// A failure means that a release would not start on a minimal system. The packages that the other
// tests build have conda-forge's Node, which brings its own libraries.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemPackages } from './package-image.ts'
import { root } from './steps.ts'

const debianPackages: Readonly<Record<string, string>> = {
  libatomic: 'libatomic1',
  libc: 'libc6',
  libdl: 'libc6',
  libgcc_s: 'libgcc-s1',
  libm: 'libc6',
  libpthread: 'libc6',
  'libstdc++': 'libstdc++6',
}

test('the image and the Debian package have every library that Node links to', (t) => {
  if (process.config.variables.node_shared_openssl) return t.skip("needs Node's own build")
  const env = { LD_TRACE_LOADED_OBJECTS: '1' }
  const { stdout, status } = spawnSync(process.execPath, ['--version'], { env, encoding: 'utf8' })
  if (status !== 0 || !stdout.includes('=>')) return t.skip('needs Linux with glibc')
  const control = readFileSync(join(root, 'deploy/debian/control'), 'utf8')
  const readField = (field: string): string[] =>
    new RegExp(`^${field}: (.*)`, 'm').exec(control)?.[1]?.split(/[ ,]+/) ?? []
  const libraries = stdout.match(/(?<=^\t)lib\S+(?=\.so\S* =>)/gm) ?? []
  assert.ok(libraries.length > 0, stdout)
  for (const library of libraries) {
    const name = debianPackages[library]
    assert.ok(name !== undefined, `Node now needs ${library}: see package-libatomic.ts`)
    assert.ok(systemPackages.includes(name), `the image lacks ${name}`)
    // The package has a spare libatomic, so that a machine without apt sources can still upgrade.
    const field = name === 'libatomic1' ? 'Recommends' : 'Depends'
    assert.ok(readField(field).includes(name), `the Debian package's ${field} lacks ${name}`)
  }
})
